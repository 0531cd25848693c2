import { expect, test, vi } from "vitest";
import { PAYLOAD_MAX } from "../replicated/payload.ts";
import { clusterOf, openBench } from "../testing/bench.ts";

test("a backlog of confirmations costs a block's worth of reads, and each awaited one is proposed in turn", async () => {
  const { mempool, tally } = (await openBench(clusterOf({ trustees: 4, threshold: 3 }))).at(0);
  const backlog = Array.from({ length: 20 * PAYLOAD_MAX.confirmed }, (_, i) => `tx-${i}`);
  const even = backlog.filter((_, i) => i % 2 === 0);
  const awaited = new Set(even);
  const asked = vi.spyOn(tally, "awaitsWordOf").mockImplementation((_, txId) => awaited.has(txId));

  const proposed = [];
  for (mempool.attest(backlog); mempool.hasWork(); mempool.attest([])) {
    expect(asked.mock.calls.length).toBeLessThanOrEqual(3 * PAYLOAD_MAX.confirmed);
    asked.mockClear();
    const { confirmed } = JSON.parse(mempool.payload());
    proposed.push(...confirmed);
    for (const txId of confirmed) awaited.delete(txId);
  }
  expect(proposed).toEqual(even);
});
