import { cp, mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { readEtcdPrefix } from "@quorate/dev/cluster";
import {
  backUp,
  exportFiles,
  makeHistory,
  RESULT,
  UNMINED,
} from "../../scenarios/lib/release/history.ts";
import { observers } from "../../scenarios/lib/release/observers.ts";
import {
  type OldCluster,
  type Order,
  startOldCluster,
} from "../../scenarios/lib/release/old-cluster.ts";
import { expectBound } from "../../scenarios/lib/release/old-programs.ts";
import { retiredIds } from "../../scenarios/lib/release/retired-ids.ts";
import { snapshots } from "../../scenarios/lib/release/snapshots.ts";
import type { ScenarioContext } from "../../scenarios/lib/scenario.ts";
import { BATCH_IDS } from "./later-readers.ts";
import { isSince, type Release, type Tag } from "./releases.ts";

/** Logs, and the folders that add no format. */
const LEFT_OUT = /(\.log|-shm|\/\.gitignore|\/trustee-[234]|\/submitter-2)$/;

/** Runs a cluster of the old release, and copies what it has stored. */
export async function writeClusterData(
  context: ScenarioContext,
  tag: Tag,
  order: Order,
  into: string,
) {
  const drill = await startOldCluster(context, order, tag);
  const { old, cluster, nodes } = drill;
  await makeHistory(drill);
  await useOtherFormats(drill);
  // A receipt, and a proposal that stays open.
  await expectBound(drill, nodes[0], RESULT.txId);
  const consent = ["--unsafe-threshold", ...(isSince(old, "0.8.0") ? ["--yes"] : [])];
  await drill.cli(old, nodes[0]).run("trustee", "threshold", "4", ...consent);
  await exportFiles(drill);
  if (order === "etcd") await saveServers(drill);
  await cluster.stop();
  if (order === "etcd") await fillJournals(drill);
  await cp(cluster.directory, into, { recursive: true, filter: (path) => !LEFT_OUT.test(path) });
}

/** Votes that share a proof, and then a snapshot, or a retired id and observers with open events. */
async function useOtherFormats(drill: OldCluster): Promise<void> {
  const { oldApi, nodes, stage } = drill;
  const votes = BATCH_IDS.map((txId, i) => ({ txId, value: String(2n ** 256n - 1n - BigInt(i)) }));
  await Promise.all(nodes.map((node) => oldApi.createNodeClient(node).voteBatch(votes)));
  for (const txId of BATCH_IDS) await stage.reached(txId, "confirmed");
  for (const add of drill.order === "etcd" ? [retiredIds, observers] : [snapshots])
    await add(drill);
}

/** With one result on its way: signed and sent, but not mined. */
async function saveServers(drill: OldCluster): Promise<void> {
  const { stage, cluster, oldApi, path } = drill;
  await drill.chain.halt();
  await stage.vote(UNMINED);
  const submitter = oldApi.createSubmitterClient(cluster.submitter);
  await drill.until("a nonce", async () => {
    const { submissions } = await submitter.list({ states: ["ASSIGNED"] });
    return submissions.length > 0;
  });
  await rm(path("backup"), { recursive: true });
  await backUp(drill);
  await askAgain(drill);
  const keys = await readEtcdPrefix(cluster.places.etcd[0], "/quorate/");
  await writeFile(path("keys.json"), JSON.stringify(keys, null, 2));
}

/** A batch and its signatures stay in etcd only while no submitter collects them. */
async function askAgain({ old, oldApi, cluster, until }: OldCluster): Promise<void> {
  const { readCertificate } = await old.load("core/src/index.ts");
  const { withClusterStore } = await old.load("founding/src/cluster-store.ts");
  const certificate = await oldApi.createSubmitterClient(cluster.submitter).certificate(UNMINED);
  await Promise.all(cluster.submitters.map((app) => app.kill()));
  const { clusterId, etcd: etcdHosts } = cluster.places;
  await withClusterStore({ clusterId, etcdHosts }, async (store) => {
    await store.ask(readCertificate(certificate, "certificate").value.batch);
    await until("a signature", async () => (await store.asked())[0]?.signatures.size > 0);
  });
}

/** Adds the kinds of lines that a node keeps only for moments, by the old release's own writers. */
async function fillJournals({ old, cluster, path }: OldCluster): Promise<void> {
  const { createOutcomeJournal } = await old.load(
    "platform/src/journals/outcomes/outcome-journal.ts",
    "node/src/journals/outcome-journal.ts",
  );
  const owner = { cluster: cluster.set.fingerprint };
  const outcomes = createOutcomeJournal(path("trustee-1", "outcomes.journal"), owner);
  await outcomes.open();
  await outcomes.put([
    { txId: "signed-abort", outcome: { kind: "abort", final: false } },
    { txId: "certified-abort", outcome: { kind: "abort", final: false, certifiedUnder: 2 } },
    { txId: "final-abort", outcome: { kind: "abort", final: true } },
    { txId: "forgotten", outcome: { kind: "result", value: 1n, epoch: 2 } },
  ]);
  outcomes.remove(["forgotten"], 1_000n);
  await outcomes.close();

  const { createAccusationJournal } = await old.load(
    "platform/src/journals/accusation-journal.ts",
    "node/src/journals/accusation-journal.ts",
  );
  const bans = createAccusationJournal(path("trustee-1", "accusations.journal.bans"));
  const accusations = createAccusationJournal(path("trustee-1", "accusations.journal"));
  const [ban] = await bans.load();
  const { first, second } = ban.entry.violation.evidence;
  await accusations.load();
  accusations.append(ban);
  accusations.append({ kind: "conflict", first, second });
  await Promise.all([bans.close(), accusations.close()]);
}

/** By the old release's writer. A real one would name this machine's processes and paths. */
export async function writeDevState(old: Release, into: string): Promise<void> {
  const { writeState } = await old.load("cli/src/dev/state.ts");
  const supervisor = { pid: 4_000_000, startedAt: "1" };
  const chain = { name: "chain", kind: "chain", url: "http://127.0.0.1:8545" };
  const components = [{ ...chain, process: supervisor, logFile: join("servers", "anvil.log") }];
  await mkdir(into, { recursive: true });
  await writeState(into, { phase: "starting", supervisor, components });
}
