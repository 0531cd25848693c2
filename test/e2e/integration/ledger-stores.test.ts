import { join } from "node:path";
import { toBase64, utf8 } from "@quorate/core";
import type { LedgerStore } from "@quorate/core/ports";
import { startPostgres } from "@quorate/dev/servers";
import { createLedgerDatabase, migrate } from "@quorate/etcd-mode/postgres-store";
import { recoverSigner } from "@quorate/evm";
import {
  createMemoryLedgerStore,
  LedgerCopy,
  readText,
  Shard,
  type ShardHead,
} from "@quorate/ledger";
import { createLedgerDirectory } from "@quorate/ledger/io";
import { verifyEd25519 } from "@quorate/platform/crypto";
import { addressOf, memoryLogger, testCluster } from "@quorate/testkit";
import { describe, expect, test } from "vitest";
import { newDirectory, openPool, started } from "./world.ts";

const directory = await newDirectory();
const { url } = await started(startPostgres({ dataDir: join(directory, "postgres") }));
const crypto = { verify: verifyEd25519, recover: recoverSigner };
const { clusterId, fingerprint: charter, chainId } = testCluster({ trustees: 3, threshold: 2 }).set;
const PLACE = { revision: 1, step: 0, placed: true };
let made = 0;

const STORES: Record<string, () => Promise<LedgerStore>> = {
  memory: async () => createMemoryLedgerStore(),
  directory: async () => createLedgerDirectory(join(directory, `copy-${made++}`)),
  PostgreSQL: async () => {
    const schema = `ledger_${made++}`;
    await migrate({ url, schema, logger: memoryLogger() });
    return createLedgerDatabase(openPool(url, schema));
  },
};

/** A copy of the store, with further entries that wait. */
async function grown(store: LedgerStore, size: number, word = "") {
  const copy = await LedgerCopy.load(store, crypto);
  const shard = { year: 2027, clusterId, charter, chainId, contract: addressOf("11"), lineage: "" };
  if (copy.head === null)
    copy.offer({ type: "shard", ...shard, timeMs: 0, previous: null, before: 0 }, PLACE);
  while (copy.fold.size < size)
    copy.offer({ type: "evidence", data: `${word}${copy.fold.size}` }, PLACE);
  return copy;
}

/** Each is verified against the head's root. */
async function seqsIn(store: LedgerStore, head: ShardHead | null): Promise<number[]> {
  const seqs: number[] = [];
  for await (const { entry } of new Shard(store, head ?? expect.fail("it is stored")).entries(0))
    seqs.push(entry.seq);
  return seqs;
}

describe.each(Object.entries(STORES))("a ledger's store: %s", (_, open) => {
  test("it serves every earlier tree, also after a tile has filled", async () => {
    const store = await open();
    expect([await store.head(), await store.read("2027/tile/0/000.p/1")]).toEqual([null, null]);
    const heads = [];
    for (const size of [1, 2, 200, 256, 257, 700]) {
      const copy = await grown(store, size);
      await copy.flush();
      heads.push(copy.head ?? expect.fail("it is stored"));
      for (const head of heads) {
        expect(await seqsIn(store, head)).toEqual([...Array(head.size).keys()]);
      }
    }
    for (const path of ["2027/tile/0/002", "2027/tile/0/002.p/189", "2028/tile/0/000.p/1"])
      expect(await store.read(path), path).toBeNull();
  });

  test("an append can be repeated, and a rival's changes nothing", async () => {
    const store = await open();
    await (await grown(store, 5)).flush();
    const [ours, rivals] = [await grown(store, 9), await grown(store, 300, "rival")];
    const { append } = ours.stage();
    const outcomes = [];
    for (const one of [append, append, rivals.stage().append])
      outcomes.push(await store.append(one));
    expect(outcomes).toEqual(["appended", "appended", "stale"]);
    expect(await store.head()).toEqual(append.head);
    const { head } = await LedgerCopy.load(store, crypto);
    expect([head?.size, toBase64(head?.root ?? utf8(""))]).toEqual([9, append.head.root]);
    expect(await store.read("2027/tile/entries/000")).toBeNull();
  });

  test("a text replaces the one before", async () => {
    const store = await open();
    expect(await readText(store, "checkpoint")).toBeNull();
    for (const text of ["the first — a long one\n", "second\n"]) {
      await store.put("checkpoint", text);
      expect(await readText(store, "checkpoint")).toBe(text);
    }
  });
});

test("of two writers at once, PostgreSQL takes one", async () => {
  const store = await (STORES["PostgreSQL"] ?? expect.fail("it is listed"))();
  for (let size = 1; size < 20; size++) {
    const rivals = [await grown(store, size + 1, "a"), await grown(store, size + 1, "b")];
    const outcomes = await Promise.all(rivals.map((copy) => store.append(copy.stage().append)));
    expect(outcomes.toSorted()).toEqual(["appended", "stale"]);
  }
});

test.each([
  ["memory", createMemoryLedgerStore()],
  ["directory", createLedgerDirectory(join(directory, "rewound"))],
])("a rewound store serves nothing of what it has forgotten: %s", async (_, store) => {
  await (await grown(store, 5)).flush();
  const pledged = await store.head();
  for (const size of [9, 600]) await (await grown(store, size, "abandoned")).flush();
  await store.rewind(pledged);
  for (const size of [7, 12, 300, 600]) {
    const copy = await grown(store, size);
    await copy.flush();
    const head = copy.head ?? expect.fail("it is stored");
    expect(await seqsIn(store, head)).toHaveLength(size);
    const earlier = {
      year: 2027,
      size: size - 3,
      root: await new Shard(store, head).rootAt(size - 3),
    };
    expect(await seqsIn(store, earlier)).toHaveLength(size - 3);
  }
});
