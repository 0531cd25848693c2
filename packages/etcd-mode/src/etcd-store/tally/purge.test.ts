import { StoreError } from "@quorate/core/ports";
import { testClusterId, txIdOf } from "@quorate/testkit";
import { expect, test } from "vitest";
import type { Etcd } from "../layout/changes.ts";
import { keysOf } from "../layout/keys.ts";
import { storedRecord } from "../testing/stored-record.ts";
import { purgesIn } from "./purge.ts";

const keys = keysOf(testClusterId("full"));

/** An etcd that takes no Txn at all, as versions do that count one of nested Txns as a write. */
function fullEtcd(entries: Readonly<Record<string, string>>) {
  const stored = new Map(Object.entries(entries));
  const within = (key: Buffer, end: Buffer | undefined): string[] => {
    const from = key.toString("latin1");
    const to = end?.toString("latin1");
    return [...stored.keys()].filter((k) => (to === undefined ? k === from : k >= from && k < to));
  };
  const kv = {
    txn: async () => {
      throw new StoreError("NO_SPACE", "full", { retryable: true });
    },
    range: async ({ key, range_end: end }: { key: Buffer; range_end?: Buffer }) => ({
      header: { revision: "9" },
      kvs: within(key, end).map((k) => ({
        key: Buffer.from(k),
        value: Buffer.from(stored.get(k) ?? ""),
        mod_revision: "5",
      })),
    }),
    deleteRange: async ({ key, range_end: end }: { key: Buffer; range_end?: Buffer }) => {
      for (const k of within(key, end)) stored.delete(k);
    },
  };
  const hosts = {
    txn: kv.txn,
    write: kv.txn,
    range: (_: string, range: { key: Buffer }) => kv.range(range),
    once: (_: string, attempt: (client: unknown) => unknown) => attempt({ kv }),
  };
  // Only what purging calls; the rest is not there.
  return { stored, etcd: { hosts, keys } as unknown as Etcd };
}

test("an etcd that is too full for a guarded purge loses the votes of what is settled and decided, and nothing else", async () => {
  const [settled, undecided, open] = [txIdOf("tx-a"), txIdOf("tx-b"), txIdOf("tx-c")];
  const record = storedRecord();
  const { stored, etcd } = fullEtcd({
    [keys.status(settled)]: "CONFIRMED",
    [keys.record(settled)]: record,
    [keys.decision(settled)]: "SUBMIT:7",
    [`${keys.votesOf(settled)}node-1`]: "{}",
    [`${keys.voteCountsOf(settled)}7`]: "1",
    // Without a decision the votes are what says that it is settled.
    [keys.status(undecided)]: "CONFIRMED",
    [keys.record(undecided)]: record,
    [`${keys.votesOf(undecided)}node-1`]: "{}",
    [keys.status(open)]: "COLLECTING",
    [keys.record(open)]: record,
    [`${keys.votesOf(open)}node-1`]: "{}",
  });
  const before = [...stored.keys()];
  const how = { level: "all", throughRevision: 9n } as const;
  const requests = [settled, undecided, open].map((txId) => ({ txId, ...how }));
  expect(await purgesIn(etcd).purge(requests)).toEqual(["freed", "kept", "kept"]);
  expect(before.filter((key) => !stored.has(key)).sort()).toEqual(
    [`${keys.votesOf(settled)}node-1`, `${keys.voteCountsOf(settled)}7`].sort(),
  );
});
