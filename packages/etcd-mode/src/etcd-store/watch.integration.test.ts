import { Watched } from "@quorate/testkit";
import { expect, test } from "vitest";
import { newCluster, useEtcd } from "./testing/use-etcd.ts";
import { REPLY_BYTES_MAX } from "./client/endpoint.ts";
import { put } from "./client/ops.ts";

const { endpoints } = await useEtcd();
const VALUE = "x".repeat(1_000_000);

/** All that etcd has sent on watches, by its own count. */
async function messagesSent() {
  const metrics = await (await fetch(`${endpoints[0]}/metrics`)).text();
  return Number(/^grpc_server_msg_sent_total\{grpc_method="Watch".*\} (\d+)$/m.exec(metrics)[1]);
}

/** Writes so many large revisions and a vote, and only then watches them. */
async function catchUp(revisions) {
  const { store, raw, keys, cast, lines } = await newCluster(endpoints);
  const start = await store.revision();
  for (let i = 0; i < revisions; i++)
    await raw.kv.txn({ success: [put(`${keys.root}locks/large`, VALUE)] });
  await cast("tx-last");
  const before = await messagesSent();
  const watched = new Watched(store, start);
  await watched.until(({ changes }) => changes.some(({ kind }) => kind === "vote"), "the vote");
  const sent = (await messagesSent()) - before;
  await cast("tx-after");
  await watched.until(({ sets }) => sets.length > revisions + 1, "the next vote");
  await watched.stop();
  expect(watched.sets.map(({ revision }) => Number(revision - start))).toEqual(
    Array.from({ length: revisions + 2 }, (_, i) => i + 1),
  );
  expect(lines.filter(({ level }) => level === "warn")).toEqual([]);
  return sent;
}

test("a watch that is behind does not make etcd cut its reply into fragments", async () => {
  // One confirms the watch, and one has the events.
  expect(await catchUp(10)).toBeLessThanOrEqual(2);
});

test("a reply that is too large comes in fragments, with each revision once", async () => {
  expect(await catchUp(Math.ceil(REPLY_BYTES_MAX / VALUE.length))).toBeGreaterThan(10);
});
