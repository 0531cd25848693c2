import { afterEach, describe, expect, test } from "vitest";

import { EventStep, scanRecordedEvents } from "./event-scan.ts";
import { addressHex } from "../rpc/hex.ts";
import { isRecord, type RpcCall, RpcFailure } from "../rpc/json-rpc.ts";
import { LOGS_MAX } from "../rpc/rpc-shapes.ts";
import {
  CONTRACT,
  chainOf,
  closeEndpoints,
  failure,
  log,
  serve,
} from "../testing/scripted-chain.ts";
import type { Scripted } from "../testing/test-world.ts";

afterEach(closeEndpoints);

const ADDRESS = addressHex(CONTRACT);

interface Asked {
  readonly from: number;
  readonly to: number;
}

/** An endpoint with one event in each block, which answers a range as `answer` wants. */
function endpoint(answer: (asked: Asked, honest: readonly unknown[]) => unknown): {
  readonly call: RpcCall;
  readonly asked: Asked[];
} {
  const asked: Asked[] = [];
  const call: RpcCall = async (_method, [filter]) => {
    const { fromBlock, toBlock } = isRecord(filter) ? filter : {};
    const range = { from: Number(fromBlock), to: Number(toBlock) };
    asked.push(range);
    return answer(range, eventsOf(range));
  };
  return { call, asked };
}

const eventsOf = ({ from, to }: Asked): readonly unknown[] =>
  Array.from({ length: to - from + 1 }, (_, index) =>
    log({ blockNumber: `0x${(from + index).toString(16)}` }),
  );

const scan = async (call: RpcCall, to: bigint, step: number | EventStep) =>
  (
    await scanRecordedEvents(
      call,
      { address: ADDRESS, from: 1n, to },
      typeof step === "number" ? new EventStep(step) : step,
      {},
    )
  ).map(({ blockNumber }) => Number(blockNumber));

const upTo = (last: number): readonly number[] => Array.from({ length: last }, (_, i) => i + 1);

describe("a scan for events", () => {
  test.each([
    [
      "has too many logs",
      (honest: readonly unknown[]) => [...honest, ...Array(LOGS_MAX).fill(log())],
    ],
    [
      "is longer than is read",
      () => {
        throw new RpcFailure("malformed", "too long", { tooLong: true });
      },
    ],
    [
      "is refused as too wide a range",
      () => {
        throw new RpcFailure("error", "block range too wide");
      },
    ],
  ])(
    "asks in halves when the answer %s, down to one block, and misses none",
    async (_, tooMuch) => {
      // Only single blocks pass in the middle.
      const { call, asked } = endpoint(({ from, to }, honest) =>
        to > from && from <= 9 && to >= 8 ? tooMuch(honest) : honest,
      );
      expect(await scan(call, 16n, 16)).toEqual(upTo(16));
      expect(asked.slice(0, 3)).toEqual([
        { from: 1, to: 16 },
        { from: 1, to: 8 },
        { from: 1, to: 4 },
      ]);
    },
  );

  test("asks for more again after a crowded stretch, and never for more than at first", async () => {
    const { call, asked } = endpoint(({ from, to }, honest) => {
      if (from < 10 && to > from) throw new RpcFailure("error", "range too wide");
      return honest;
    });
    expect(await scan(call, 1_000n, 100)).toEqual(upTo(1_000));
    const widths = asked.map(({ from, to }) => to - from + 1);
    expect(widths.slice(-3, -1)).toEqual([100, 100]);
    expect(Math.max(...widths)).toBe(100);
    expect(asked.length).toBeLessThan(70);
  });

  test("asks for what the refusal proposes, and remembers it for the next scan", async () => {
    const { call, asked } = endpoint(({ from, to }, honest) => {
      if (to - from >= 300)
        throw new RpcFailure(
          "error",
          `try [0x${from.toString(16)}, 0x${(from + 299).toString(16)}]`,
        );
      return honest;
    });
    const step = new EventStep(2_000);
    expect(await scan(call, 900n, step)).toEqual(upTo(900));
    expect(asked.map(({ from, to }) => to - from + 1)).toEqual([900, 300, 300, 300]);
    asked.length = 0;
    expect(await scan(call, 300n, step)).toEqual(upTo(300));
    expect(asked).toHaveLength(1);
  });

  test("costs one refusal in many answers where the limit is fixed", async () => {
    const { call, asked } = endpoint(({ from, to }, honest) => {
      if (to - from >= 10) throw new RpcFailure("error", "no");
      return honest;
    });
    expect(await scan(call, 5_000n, 10)).toEqual(upTo(5_000));
    expect(asked).toHaveLength(500);
    asked.length = 0;
    expect(await scan(call, 5_000n, 20)).toEqual(upTo(5_000));
    expect(asked.length).toBeLessThan(515);
  });

  test("that an endpoint never answers is narrower the next time", async () => {
    const { call, asked } = endpoint(({ from, to }, honest) => {
      if (to - from >= 50) throw new RpcFailure("unreachable", "no answer within 5000 ms");
      return honest;
    });
    const step = new EventStep(100);
    await expect(scan(call, 100n, step)).rejects.toMatchObject({ kind: "unreachable" });
    expect(asked).toHaveLength(1);
    expect(await scan(call, 100n, step)).toEqual(upTo(100));
  });

  test("is not narrowed by what fails for any range", async () => {
    const { call, asked } = endpoint(() => {
      throw new RpcFailure("error", "method not found", { rpcCode: -32_601 });
    });
    await expect(scan(call, 16n, 16)).rejects.toMatchObject({ kind: "error" });
    expect(asked).toHaveLength(1);
  });

  test("fails and names the block when one block alone is too much", async () => {
    const { call } = endpoint(({ from, to }, honest) => {
      if (from <= 5 && to >= 5) throw new RpcFailure("malformed", "too long", { tooLong: true });
      return honest;
    });
    await expect(scan(call, 16n, 16)).rejects.toMatchObject({
      kind: "malformed",
      text: "events of block 5, which can't be asked for in smaller steps: too long",
    });
  });

  test("does not ask in halves for what is nonsense", async () => {
    const { call, asked } = endpoint(() => "lots");
    await expect(scan(call, 16n, 16)).rejects.toMatchObject({ kind: "malformed" });
    expect(asked).toHaveLength(1);
  });

  test.each([
    ["a bare HTTP 413", { status: 413, text: "" }],
    ["a bare HTTP 400", { status: 400, text: "" }],
    [
      "an HTTP 429 that names the range",
      { status: 429, text: '{"error":"block range too large"}' },
    ],
    [
      "a reason in its data only",
      {
        error: {
          code: -32_602,
          message: "invalid params",
          data: { payload: "range 9 is bigger than range limit 2" },
        },
      },
    ],
  ] satisfies readonly (readonly [string, Scripted])[])(
    "of an endpoint that refuses by %s goes on in smaller steps",
    async (_name, refusal) => {
      const server = await serve({}, (method, [filter]) => {
        if (method !== "eth_getLogs") return null;
        const { fromBlock, toBlock } = isRecord(filter) ? filter : {};
        const range = { from: Number(fromBlock), to: Number(toBlock) };
        return range.to > range.from + 1 ? refusal : { result: eventsOf(range) };
      });
      expect(await chainOf([server]).recordedEvents(1n, 5n)).toHaveLength(5);
    },
  );

  test("of old blocks that no endpoint has any more is said to be pruned", async () => {
    const server = await serve({}, (method) =>
      method === "eth_getLogs"
        ? { error: { code: 4_444, message: "pruned history unavailable" } }
        : null,
    );
    const error = await failure(chainOf([server]).recordedEvents(1n, 5n));
    expect(error).toMatchObject({ code: "STATE_PRUNED", retryable: false });
  });

  test("of an endpoint whose answer is longer than is read goes on in halves", async () => {
    const long = "x".repeat(17 * 1_024 * 1_024);
    let asked = 0;
    const server = await serve({}, (method, [filter]) => {
      if (method !== "eth_getLogs") return null;
      asked++;
      const { fromBlock, toBlock } = isRecord(filter) ? filter : {};
      const range = { from: Number(fromBlock), to: Number(toBlock) };
      return { result: range.to > 3 && range.from < 3 ? [long] : eventsOf(range) };
    });
    expect(await chainOf([server]).recordedEvents(2n, 5n)).toHaveLength(4);
    expect(asked).toBe(3);
    const flood = await serve({ eth_getLogs: [long] });
    const error = await failure(chainOf([flood]).recordedEvents(5n, 5n));
    expect(error).toMatchObject({ code: "RPC_ERROR", retryable: true });
    expect(error.message).toContain("events of block 5, which can't be asked for in smaller steps");
  });
});
