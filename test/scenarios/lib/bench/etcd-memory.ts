// The memory of one etcd member that is filled to where the submitter begins to purge. No node
// runs: a few ids are committed by the product, and their keys are then copied under other ids.

import { hash } from "node:crypto";
import { readFileSync } from "node:fs";
import { connect } from "node:http2";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { applyWrites, decide, decideClaim, emptySnapshot } from "@quorate/core";
import { type EtcdMember, startEtcd, waitUntil } from "@quorate/dev/servers";
import { testCluster, testClusterId } from "@quorate/testkit";
import { Etcd3 } from "etcd3";
import { metricOf, samplesOf } from "../cluster/metrics.ts";
import { agreeing, chunksOf, tallyStore, votesOn } from "../cluster/trustees.ts";
import { type Part, table, thresholdOf } from "./part.ts";

const MIB = 2 ** 20;
const QUOTA_BYTES = 2_048 * MIB;
const FILLED_SHARE = 0.7;
/** Makes a Raft entry about as large as the largest of a saturated cluster, which is 65 kB. */
const IDS_PER_ENTRY = 24;
/** etcd allows 128 operations on each path through nested Txns. */
const PUTS_PER_TXN = 64;
const WRITERS = 8;
const SAMPLE_MS = 100;
const CATCH_UP_MS_MAX = 15 * 60_000;
const WATCH = "/etcdserverpb.Watch/Watch";
const LAGGING_WATCHES = "etcd_debugging_mvcc_slow_watcher_total";
const CLUSTER_ID = testClusterId("memory");
const ROOT = `/quorate/${CLUSTER_ID}/`;
/** Each sample id begins with this text, and each copy replaces it. */
const MARK = "0x0000000000000000";

interface Row {
  readonly key: string;
  readonly value: Buffer;
}

export const etcdMemory: Part = {
  name: "etcd-memory",
  question: "How much memory does an etcd member need at 70 % of its quota, with a lagging watch?",
  minutesMax: 30,
  async measure({ directory, signal, say, atEnd }, { nodes = 3 }) {
    const dataDir = join(directory, "etcd");
    const etcd = await startEtcd({ dataDir, members: 1, quotaBytes: QUOTA_BYTES, signal });
    atEnd(() => etcd.stop());
    const [member] = etcd.members;
    const client = new Etcd3({ hosts: member.clientUrl });
    atEnd(async () => client.close());
    const rows: Record<string, number | string>[] = [];
    const phase = async (name: string, work: () => Promise<void>): Promise<void> => {
      const row = { phase: name, ...(await measured(member, work)) };
      say(JSON.stringify(row));
      rows.push(row);
    };

    const sample = await sampleOf(client, member, nodes);
    let ids = 0;
    await phase("filled", async () => {
      ids = IDS_PER_ENTRY * (await fill(client, member, sample, signal));
    });
    await phase("a watch lags by all of it", () => lag(member, signal));

    const { version } = etcd;
    const goLimit = process.env["GOMEMLIMIT"] ?? "not set";
    const keys = (ids / IDS_PER_ENTRY) * sample.length;
    const title = `etcd ${version}, GOMEMLIMIT ${goLimit}: ${ids} ids of ${nodes} trustees, in ${keys} keys`;
    return {
      figures: { etcdMemory: { version, goLimit, ids, keys, rows } },
      lines: [title, "", ...table(rows)],
    };
  },
};

/** Commits the votes and claims of one entry's ids as the product does, and reads their keys. */
async function sampleOf(client: Etcd3, member: EtcdMember, trustees: number): Promise<Row[]> {
  const threshold = thresholdOf(trustees);
  const cluster = testCluster({ trustees, threshold, clusterId: CLUSTER_ID });
  const store = tallyStore([member.clientUrl], CLUSTER_ID);
  await store.start();
  try {
    await store.initCluster(cluster.set);
    const { epochVersion } = await store.readConfig();
    const results = Array.from({ length: IDS_PER_ENTRY }, (_, i) => ({
      txId: MARK + hash("sha256", `${i}`).slice(16),
      value: 7n,
    }));
    const votes = [...votesOn(cluster, results)].map(([txId, cast]) => {
      const input = { votes: cast, nowMs: Date.now(), deadlinePassed: false };
      const { writes } = decide(emptySnapshot(txId), input, agreeing(cluster));
      return { version: 0n, writes };
    });
    const outcomes = await store.commit(votes, epochVersion);
    const claims = votes.map(({ writes }, i) => {
      const decided = applyWrites(emptySnapshot(writes.txId), writes);
      const claim = decideClaim(decided, cluster.set, cluster.verify);
      if (claim.kind !== "claim") throw new Error(`${writes.txId} is not decided`);
      return { version: outcomes[i].revision, writes: claim.writes };
    });
    await store.commit(claims, epochVersion);
  } finally {
    await store.stop();
  }
  return Object.entries(await client.getAll().prefix(ROOT).buffers())
    .filter(([key]) => key.includes(MARK) || key.startsWith(`${ROOT}proofs/`))
    .map(([key, value]) => ({ key, value }));
}

/** Writes one copy of the sample in each revision. @returns the number of copies */
async function fill(client: Etcd3, member: EtcdMember, sample: Row[], signal: AbortSignal) {
  const place = { url: member.clientUrl };
  let copies = 0;
  let isFilled = false;
  const write = async (): Promise<void> => {
    while (!isFilled) {
      signal.throwIfAborted();
      const mark = `0x${hash("sha256", `copy ${copies++}`).slice(0, 16)}`;
      const puts = sample.map(({ key, value }) => {
        const copied = key.includes(MARK) ? key.replace(MARK, mark) : key + mark;
        return { request_put: { key: Buffer.from(copied), value } };
      });
      const success = chunksOf(puts, PUTS_PER_TXN).map((some) => ({
        request_txn: { success: some },
      }));
      await client.kv.txn({ success });
    }
  };
  const check = async (): Promise<void> => {
    while ((await metricOf(place, "etcd_mvcc_db_total_size_in_bytes")) < FILLED_SHARE * QUOTA_BYTES)
      await sleep(500, undefined, { signal });
    isFilled = true;
  };
  await Promise.all([check(), ...Array.from({ length: WRITERS }, write)]);
  return copies;
}

/**
 * Watches from the first revision, and reads nothing. That is the worst that one watch can do: etcd
 * queues every reply, while it decodes the remaining revisions again for each of them.
 */
async function lag({ clientUrl }: EtcdMember, signal: AbortSignal): Promise<void> {
  // Plain HTTP/2, because a gRPC client may read ahead.
  const session = connect(clientUrl);
  const headers = { ":method": "POST", ":path": WATCH, "content-type": "application/grpc" };
  const field = (tag: number, bytes: Buffer) => Buffer.from([tag, bytes.length, ...bytes]);
  const key = field(0x0a, Buffer.from(ROOT));
  const rangeEnd = field(0x12, Buffer.from(`${ROOT.slice(0, -1)}0`));
  const startRevision = Buffer.from([0x18, 1]);
  const request = field(0x0a, Buffer.concat([key, rangeEnd, startRevision]));
  session.request(headers).write(Buffer.from([0, 0, 0, 0, request.length, ...request]));
  const laggingWatches = async (): Promise<number | undefined> =>
    (await samplesOf({ url: clientUrl })).find(({ name }) => name === LAGGING_WATCHES)?.value;
  try {
    for (const count of [1, 0])
      await waitUntil(async () => (await laggingWatches()) === count, {
        timeoutMs: CATCH_UP_MS_MAX,
        what: `${count} lagging watches`,
        pollMs: 500,
        signal,
      });
  } finally {
    session.destroy();
  }
}

/** Anonymous memory leaves out the mapped database file, whose pages the kernel can reclaim. */
async function measured(member: EtcdMember, work: () => Promise<void>) {
  const startedMs = performance.now();
  let peakMiB = 0;
  const sample = (): void => {
    peakMiB = Math.max(peakMiB, anonymousMiB(member.pid));
  };
  const timer = setInterval(sample, SAMPLE_MS);
  await work().finally(() => clearInterval(timer));
  sample();
  return {
    seconds: Math.round((performance.now() - startedMs) / 1_000),
    "anonymous memory, MiB": peakMiB,
  };
}

/** 0 for a process that has ended. */
function anonymousMiB(pid: number): number {
  try {
    const status = readFileSync(`/proc/${pid}/status`, "utf8");
    return Math.round(Number(/^RssAnon:\s*(\d+) kB/m.exec(status)?.[1] ?? 0) / 1_024);
  } catch {
    return 0;
  }
}
