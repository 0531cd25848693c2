import { ABORT_REQUEST_IDS_MAX } from "@quorate/core/ports";
import { expect, test } from "vitest";
import { parseKey } from "../layout/keys.ts";
import { newCluster, useEtcd } from "../testing/use-etcd.ts";

const { endpoints } = await useEtcd();

test("each node's last request is taken once", async () => {
  const { store } = await newCluster(endpoints);
  await store.requestAborts("anna", ["old"]);
  await store.requestAborts("anna", ["a", "b"]);
  await store.requestAborts("ben", ["c"]);
  expect(await store.takeAbortRequests()).toEqual([["a", "b"], ["c"]]);
  const revision = await store.revision();
  expect(await store.takeAbortRequests()).toEqual([]);
  expect(await store.revision()).toBe(revision);
});

test("an unreadable request is dropped, and a long one is cut", async () => {
  const { store, raw, keys } = await newCluster(endpoints);
  const ids = Array.from({ length: 100 }, (_, i) => `tx-${i}`);
  await raw.put(keys.abortRequest("anna")).value("junk\na");
  await store.requestAborts("ben", ["no/id"]);
  await store.requestAborts("cleo", ids);
  expect(await store.takeAbortRequests()).toEqual([ids.slice(0, ABORT_REQUEST_IDS_MAX)]);
  expect(await raw.getAll().prefix(keys.abortRequests).keys()).toEqual([]);
});

test("a request stands among the keys that watchers pass over", async () => {
  const { keys } = await newCluster(endpoints);
  expect(parseKey(keys, keys.abortRequest("anna"))).toEqual({ kind: "lock" });
});
