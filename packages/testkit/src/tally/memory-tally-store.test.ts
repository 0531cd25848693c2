import { LIMITS } from "@quorate/core";
import { expect, test } from "vitest";
import { TallyFixture, type TallyWorld, testClusterId } from "../contracts/tally-fixture.ts";
import { tallyStoreContract } from "../contracts/tally-store.contract.ts";
import { SimClock } from "../sim-clock.ts";
import { SharedTally } from "./memory-tally-shared.ts";
import { MemoryTallyStore, type TallyOperation } from "./memory-tally-store.ts";

const WRITES: ReadonlySet<TallyOperation> = new Set(["commit", "bans", "receipts"]);

async function makeWorld(): Promise<TallyWorld> {
  const clock = new SimClock();
  const shared = new SharedTally({ clock });
  const clients: MemoryTallyStore[] = [];
  let loseNext: string | null = null;
  return {
    clusterId: testClusterId("memory"),
    client: async () => {
      const name = `client-${clients.length}`;
      const client = new MemoryTallyStore(
        shared,
        { clock },
        {
          name,
          fault: (call) => {
            if (!WRITES.has(call.operation) || loseNext !== call.client) return null;
            loseNext = null;
            return { loseReply: true };
          },
        },
      );
      clients.push(client);
      await client.start();
      return client;
    },
    crash: async (client) => {
      if (client instanceof MemoryTallyStore) client.crash();
    },
    pass: (ms) => clock.advance(ms),
    loseNextReply: async (client) => {
      loseNext = `client-${clients.findIndex((one) => one === client)}`;
    },
    // Memory has no server that could go away.
    restart: async () => {},
    loseCharters: async (epoch) => shared.loseCharters(epoch),
    writeUnreadable: async () =>
      shared.inject([{ kind: "unreadable", key: "/quorate/memory/junk", problem: "unknown" }]),
    close: async () => {
      await Promise.all(clients.map((client) => client.stop()));
    },
  };
}

tallyStoreContract("memory", makeWorld);

test("receipts are gone after their time, without anything being shown", async () => {
  const world = await makeWorld();
  const store = await world.client();
  await store.recordReceipts([new TallyFixture(world.clusterId, 1).receipt(0, 1)]);
  const before = await store.revision();
  await world.pass(LIMITS.receiptsTtlSeconds * 1_000);
  expect(await store.readReceipts(1)).toEqual([]);
  expect(await store.revision()).toBe(before);
  await world.close();
});
