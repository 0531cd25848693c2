import { expect, test } from "vitest";
import type { Failure } from "./json-rpc-face.ts";
import { SECOND, SubmitterOverRpc } from "./submitter-over-rpc.ts";

const OUTAGE_MS = 600 * SECOND;
const BACK_MS = 60 * SECOND;
/** Results that are still on their way at any moment. */
const UNDER_WAY = 3;

/** How far results get while a method fails: all the way, onto the chain, or nowhere. All that is ever asked for is here. */
const METHODS = {
  eth_chainId: "queued",
  eth_getCode: "queued",
  eth_getBalance: "confirmed",
  eth_getTransactionCount: "confirmed",
  eth_feeHistory: "confirmed",
  eth_maxPriorityFeePerGas: "confirmed",
  eth_gasPrice: "confirmed",
  // What was not seen to be mined is found in the contract.
  eth_getTransactionReceipt: "confirmed",
  eth_getBlockByNumber: "recorded",
  eth_call: "queued",
  eth_estimateGas: "queued",
  eth_sendRawTransaction: "queued",
} as const satisfies Readonly<Record<string, "confirmed" | "recorded" | "queued">>;

/** Asked for by a submitter that starts, and never again: it starts while they fail. */
const AT_START: readonly string[] = ["eth_chainId", "eth_getCode"];
/** Asked for only where another one fails. */
const INSTEAD_OF: Readonly<Record<string, string>> = { eth_gasPrice: "eth_maxPriorityFeePerGas" };

const HOW: readonly Failure[] = ["refused", "HTTP 503", "silence"];
const CASES = Object.entries(METHODS).flatMap(([method, reaches]) =>
  HOW.map((how) => ({ method, how, reaches })),
);

test.each(CASES)(
  "while $method fails ($how) for ten minutes what does not need it goes on, and a minute later all is confirmed",
  async ({ method, how, reaches }) => {
    const failing = { methods: [method, INSTEAD_OF[method] ?? method], how };
    const world = await SubmitterOverRpc.start(AT_START.includes(method) ? { failing } : {});
    try {
      if (world.face.failing === null) {
        await world.passDeciding(60 * SECOND);
        expect(await world.confirmed()).toBeGreaterThanOrEqual(world.decided - 1);
      }

      world.face.failing = failing;
      await world.passDeciding(OUTAGE_MS);
      expect(world.face.missed).toEqual(new Set(failing.methods));
      const isThrough = (count: number): boolean => count >= world.decided - UNDER_WAY;
      expect({
        recorded: isThrough(await world.recorded()),
        confirmed: isThrough(await world.confirmed()),
      }).toEqual({ recorded: reaches !== "queued", confirmed: reaches === "confirmed" });

      world.face.failing = null;
      await world.pass(BACK_MS);
      expect(await world.confirmed()).toBe(world.decided);
      expect(await world.recorded()).toBe(world.decided);
      expect(world.face.chain.duplicates()).toEqual([]);
      expect(world.problems()).toEqual([]);
      // A method that nobody thought of here must get a case of its own.
      expect([...world.face.asked].filter((asked) => !Object.hasOwn(METHODS, asked))).toEqual([]);
    } finally {
      await world.close();
    }
  },
);
