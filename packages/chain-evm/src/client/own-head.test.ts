import { describe, expect, test } from "vitest";

import {
  BLOCK_HASH,
  block,
  chainOf,
  failure,
  HASH,
  receipt,
  recordsAnswer,
  serve,
} from "../testing/scripted-chain.ts";
import { item, type ScriptedRpc } from "../testing/test-world.ts";

const FAR = "0xe8d4a51000";
const { txId } = item("far", 0n);

/** Has any block that is asked for by its height, and says that its head is block 5. */
const withBlocks = (script: Readonly<Record<string, unknown>>): Promise<ScriptedRpc> =>
  serve(script, (method, [which]) =>
    method === "eth_getBlockByNumber"
      ? { result: block({ number: which === "latest" ? "0x5" : which }) }
      : null,
  );
const receiptIn = (blockNumber: string): Promise<ScriptedRpc> =>
  withBlocks({ eth_getTransactionReceipt: receipt({ blockNumber, blockHash: BLOCK_HASH }) });
const recordIn = (blockNumber: bigint): Promise<ScriptedRpc> =>
  withBlocks({ eth_call: recordsAnswer(null, { ...item("far", 42n), blockNumber }) });

describe("an endpoint that names a block above its own head", () => {
  test("in a receipt is not believed, and set aside", async () => {
    for (const number of [FAR, "0x6"]) {
      const error = await failure(chainOf([await receiptIn(number)]).receipt(HASH));
      expect(error).toMatchObject({ code: "RPC_ERROR", retryable: true });
      expect(error.message).toContain("the endpoint's own head is block 5");
    }
    const liar = await receiptIn(FAR);
    const troubles: string[] = [];
    const chain = chainOf(
      [liar, await serve({ eth_getTransactionReceipt: null })],
      {},
      { onEndpointTrouble: (endpoint, trouble) => void troubles.push(`${endpoint} ${trouble}`) },
    );
    expect(await chain.receipt(HASH)).toBeNull();
    expect(troubles).toEqual([`${new URL(liar.url).host} failed`]);
    const asked = liar.seen.length;
    expect(await chain.receipt(HASH)).toBeNull();
    expect(liar.seen).toHaveLength(asked);
    expect(await chainOf([await receiptIn("0x5")]).receipt(HASH)).toMatchObject({
      blockNumber: 5n,
    });
  });

  test("in a record is believed: inside the contract that may be the number of the chain below", async () => {
    const record = { value: 42n, blockNumber: 25_000_000n };
    for (const at of ["latest", 5n] as const)
      expect(await chainOf([await recordIn(25_000_000n)]).recordsOf([txId, txId], at)).toEqual([
        null,
        record,
      ]);
  });
});
