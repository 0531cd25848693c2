import { Watched } from "@quorate/testkit";
import type { IRequestOp } from "etcd3";
import { expect, test } from "vitest";
import type { Keys } from "../layout/keys.ts";
import { newCluster, useEtcd } from "../testing/use-etcd.ts";
import { keyBytes, nested, put, remove, removeRange } from "./ops.ts";

const { endpoints } = await useEtcd();

const putBytes = (key: Buffer): IRequestOp => ({ request_put: { key, value: Buffer.from("x") } });

/** What a trustee's etcd user may write, one revision after the other. */
const FORGERIES: Record<string, (keys: Keys) => IRequestOp[][]> = {
  "a key that is put and deleted in one revision": ({ root }) => [
    [nested({ success: [put(`${root}x`, "value")] }), nested({ success: [remove(`${root}x`)] })],
  ],
  "a key that is not text": ({ root }) => [
    [putBytes(Buffer.concat([keyBytes(root), Buffer.of(0xff, 0xc0, 0xaf)]))],
  ],
  "a huge key": ({ root }) => [[put(`${root}${"x".repeat(100_000)}`, "value")]],
  "keys that are overwritten, deleted and created again": ({ root, allVotes }) => [
    [put(`${root}x`, "one")],
    [put(`${root}x`, "two")],
    [remove(`${root}x`), removeRange(allVotes)],
    [put(`${root}x`, "one")],
  ],
};

test.for(Object.entries(FORGERIES))("no rollback is feigned by %s", async ([, forge]) => {
  const { store, raw, keys, cast } = await newCluster(endpoints);
  const watched = new Watched(store, await store.revision());
  await cast("tx-1");
  const bookmarks: string[] = [];
  const expectNone = async (): Promise<void> => {
    for (const bookmark of bookmarks) expect(await store.findRollback(bookmark)).toBeNull();
  };
  for (const success of [...forge(keys), [put(`${keys.root}last`, "")]]) {
    const revision = BigInt((await raw.kv.txn({ success })).header.revision);
    await watched.until(({ sets }) => sets.at(-1)?.revision === revision, "the forged revision");
    bookmarks.push((await store.bookmark()) ?? expect.fail("there is no bookmark"));
    await expectNone();
  }
  await watched.stop();
  await store.compact(await store.revision());
  await expectNone();
  expect(Math.max(...bookmarks.map(({ length }) => length))).toBeLessThan(3_000);
});

test("a full etcd still compares a bookmark", async () => {
  const { store, raw, cast } = await newCluster(endpoints);
  const watched = new Watched(store, await store.revision());
  await cast("tx-1");
  await watched.take(1);
  const bookmark = (await store.bookmark()) ?? "";
  const memberID = (await raw.maintenance.status()).header.member_id;
  await raw.maintenance.alarm({ action: "Activate", memberID, alarm: "Nospace" });
  try {
    await expect(store.writeBeacon(0)).rejects.toMatchObject({ code: "NO_SPACE" });
    expect(await store.findRollback(bookmark)).toBeNull();
    const other = bookmark.replace(/"digest":"[^"]*"/, `"digest":"${"A".repeat(43)}"`);
    expect(await store.findRollback(other)).toContain("is not what it was");
  } finally {
    await store.disarm();
  }
});

test("a client's own watch refuses an etcd that contradicts an adopted bookmark", async () => {
  const { store, cast } = await newCluster(endpoints);
  const before = await store.revision();
  const watched = new Watched(store, before);
  await cast("tx-1");
  await watched.take(1);
  await watched.stop();
  const [sample] = JSON.parse((await store.bookmark()) ?? "").samples;
  await cast("tx-2");
  const lost = { ...sample, revision: Number(await store.revision()) };
  store.adoptBookmark(JSON.stringify({ samples: [lost] }));
  expect(JSON.parse((await store.bookmark()) ?? "").samples).toContainEqual(lost);
  await expect(store.watch(before, () => {}, {})).rejects.toThrow("etcd went back");
});
