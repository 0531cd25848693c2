import { existsSync } from "node:fs";
import { copyFile, link, rename } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { type Bytes32, type Charter, committeeOf } from "@quorate/core";
import { writeCluster } from "@quorate/founding";
import { giveToOwner, makeDirectory, loadCharter } from "@quorate/platform/files";
import { MigrationError, must } from "../errors.ts";
import { isUnfinished, LIST_FILE, type OldBan, type OldId, type State } from "../list/format.ts";
import { OldIdList } from "../list/old-id-list.ts";
import { writeList } from "../list/write-list.ts";
import { sha256OfFile } from "../sha256.ts";
import { copyBackup } from "../source/backup.ts";
import { type OldSubmitter, readSettings } from "../source/configuration.ts";
import { checkContract, copyContract } from "../source/contract.ts";
import { HISTORY_FILE, History } from "../source/history.ts";
import { type CollectedIds, collectIds } from "../source/ids.ts";
import { copyJournals, readJournals } from "../source/journals.ts";
import { copyEtcd, copyPostgres, hasRunningProcess, type Progress } from "../source/servers.ts";
import { readTrustees } from "../source/trustees.ts";
import { requireNew, scratchFor, syncFile } from "./directories.ts";
import { openHandover } from "./handover.ts";
import { type Choices, chooseMembers, oldSchemaOf, type Plan, planNewCluster } from "./plan.ts";
import { changedTerms, type ThresholdCheck } from "./terms.ts";

export interface ClusterRequest extends Choices {
  readonly old: OldSubmitter;
  /** A backup to read instead of etcd and PostgreSQL. */
  readonly backup?: string | undefined;
  /**
   * The folders that the trustees sent to the operator, each with one trustee's public identity and
   * journals.
   */
  readonly handovers: readonly string[];
  readonly out: string;
  readonly checkThreshold: ThresholdCheck;
  readonly dryRun: boolean;
}

export interface ClusterReport {
  readonly outcome: "written" | "unchanged" | "dry-run";
  /**
   * The new cluster's first charter. Do not use a dry run's fingerprint, because each run adds a
   * different random part.
   */
  readonly charter: Charter;
  readonly oldIdsSha256: Bytes32;
  readonly oldContract: string;
  /** The number of rows copied into each table of the history file. */
  readonly rows: Readonly<Record<string, number>>;
  readonly ids: Readonly<Record<State, number>>;
  readonly unfinished: readonly OldId[];
  readonly bans: readonly OldBan[];
  /** Differences from the old cluster, which each trustee must accept. */
  readonly changes: readonly string[];
  readonly droppedSettings: readonly string[];
  readonly warnings: readonly string[];
}

const STILL_RUNS =
  "etcd still lists a running node or submitter of the old cluster, which could use more ids: stop them all. A killed one is listed until its lease ends";

/**
 * Migration step 2, run by the operator: copies the old cluster's data, and makes the list of old
 * ids and the first charter. The output directory is created atomically. A second run only verifies
 * it.
 */
export async function migrateCluster(
  request: ClusterRequest,
  say: Progress,
): Promise<ClusterReport> {
  const { old, out, dryRun } = request;
  const { clusterId, chain, protocol } = old.settings;
  const isRepeated = existsSync(join(out, LIST_FILE));
  if (!isRepeated) requireNew(out);
  const handovers = request.handovers.map(openHandover);
  using scratch = scratchFor(out);
  using history = History.create(join(scratch.path, HISTORY_FILE));

  const warnings = await copyStores(history, request, say);
  for (const handover of handovers) {
    const journals = readJournals(handover);
    copyJournals(history, handover.trustee.nodeId, journals);
    warnings.push(...journals.warnings);
  }
  const trustees = readTrustees(history, clusterId);
  const members = chooseMembers(handovers, trustees, request);
  const rpcUrls = request.rpc ?? chain.rpcUrls;
  const contract = { ...chain, rpcUrls, fromBlock: chain.deployedAtBlock };
  await copyContract(history, contract, say);

  say("listing the old ids");
  const ids = collectIds(history, clusterId);
  warnings.push(...(await checkContract(history, ids, contract)));
  const { chainId, contractAddress } = chain;
  const bans = trustees.proven;
  const listFile = join(scratch.path, LIST_FILE);
  await writeList(
    listFile,
    { clusterId, chainId, contractAddress, ids: ids.count, bans },
    ids.all(),
  );
  const oldIdsSha256 = await sha256OfFile(listFile);
  (await OldIdList.open(listFile, oldIdsSha256)).close();
  const summary = summarise(ids);
  if (summary.ids.DISPUTED > 0)
    warnings.push(
      `the old contract lacks ${summary.ids.DISPUTED} confirmed results: check chain.contractAddress`,
    );

  const precharter = { oldIdsSha256, banned: bans.map(({ peerId }) => peerId) };
  const threshold = request.threshold ?? trustees.set.threshold;
  const plan = planNewCluster(old, members, { ...request, threshold, precharter });
  if (!isRepeated) request.checkThreshold(committeeOf(plan.charter), committeeOf(trustees.set));
  const facts = {
    oldIdsSha256,
    oldContract: contractAddress,
    rows: Object.fromEntries(history.tables().map((table) => [table, history.count(table)])),
    ...summary,
    bans,
    changes: changedTerms(plan.charter, trustees, protocol),
    droppedSettings: plan.droppedSettings,
    warnings,
  };
  if (isRepeated)
    return { outcome: "unchanged", charter: await verifyEarlierRun(request, plan), ...facts };
  if (!dryRun) await publish(plan, facts, scratch.path, out);
  return { outcome: dryRun ? "dry-run" : "written", charter: plan.charter, ...facts };
}

/**
 * Copies the old cluster's etcd and PostgreSQL data.
 * @returns warnings for the operator
 */
async function copyStores(
  history: History,
  { old, backup, dryRun }: ClusterRequest,
  say: Progress,
): Promise<string[]> {
  const { clusterId, etcd, postgres } = old.settings;
  if (backup !== undefined) {
    await copyBackup(history, { directory: backup, clusterId }, say);
    const warning =
      "the cluster was running during this backup: later ids are known only from the journals and the contract";
    return hasRunningProcess(history) ? [warning] : [];
  }
  await copyEtcd(history, { hosts: etcd.hosts, clusterId }, say);
  const stillRuns = hasRunningProcess(history);
  if (stillRuns && !dryRun) throw new MigrationError(STILL_RUNS);
  await copyPostgres(history, { url: postgres.url, schema: oldSchemaOf(old) }, say);
  return stillRuns ? [STILL_RUNS] : [];
}

function summarise(collected: CollectedIds): Pick<ClusterReport, "ids" | "unfinished"> {
  const ids = { RECORDED: 0, ABORTED: 0, OPEN: 0, DECIDED: 0, DISPUTED: 0 };
  const unfinished: OldId[] = [];
  for (const id of collected.all()) {
    ids[id.state]++;
    if (isUnfinished(id.state)) unfinished.push(id);
  }
  return { ids, unfinished };
}

/**
 * Verifies the output of an earlier migration run.
 * @returns the charter that the earlier run made
 */
async function verifyEarlierRun(
  request: ClusterRequest,
  { charter: planned }: Plan,
): Promise<Charter> {
  const { out, order, etcd, postgres, rpc } = request;
  const { charter } = must(loadCharter(join(out, "charter.json")));
  const differs = (what: string) =>
    new MigrationError(
      `${out} holds a migration with ${what}, and was left unchanged. If no trustee has joined it, remove it and run this again`,
    );
  const sha256 = charter.precharter?.oldIdsSha256;
  if (sha256 === undefined || sha256 !== planned.precharter?.oldIdsSha256)
    throw differs("different old ids");
  if (charter.document !== planned.document || charter.threshold !== planned.threshold)
    throw differs("different trustees or terms");
  const submitterFile = join(out, "submitter", "submitter.json");
  if (existsSync(submitterFile) !== (order === "etcd")) throw differs("the other ordering mode");
  if (order === "etcd") {
    const written = readSettings(submitterFile);
    const asked = { "etcd.hosts": etcd, "postgres.url": postgres, "chain.rpcUrls": rpc };
    for (const [path, value] of Object.entries(asked))
      if (value !== undefined && String(value) !== String(written.get(path)))
        throw differs(`another ${path}`);
  }
  (await OldIdList.open(join(out, LIST_FILE), sha256)).close();
  return charter;
}

async function publish(plan: Plan, facts: object, scratch: string, out: string): Promise<void> {
  const draft = join(scratch, "cluster");
  const report = {
    path: "report.json",
    content: `${JSON.stringify(facts, null, 2)}\n`,
    secret: false,
  };
  const files = [...plan.files, report];
  await writeCluster({ files }, draft);
  for (const name of [LIST_FILE, HISTORY_FILE])
    await rename(join(scratch, name), join(draft, name));
  const list = join(draft, LIST_FILE);
  for (const { nodeId } of plan.charter.trustees) {
    const own = join(draft, nodeId, LIST_FILE);
    // Fall back to a copy, because some file systems have no hard links.
    await link(list, own).catch(() => copyFile(list, own));
    giveToOwner(own);
  }
  for (const path of [HISTORY_FILE, ...files.map((file) => file.path)])
    await syncFile(join(draft, path));
  const parent = dirname(resolve(out));
  makeDirectory(parent);
  await rename(draft, out);
  await syncFile(parent);
}
