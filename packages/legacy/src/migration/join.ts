import { existsSync } from "node:fs";
import { join } from "node:path";
import { type Charter, committeeOf, type Trustee } from "@quorate/core";
import { loadCharter } from "@quorate/platform/files";
import { MigrationError, must } from "../errors.ts";
import { loadClusterFile } from "../evidence/trustee-set.ts";
import { LIST_FILE, type ListHeader } from "../list/format.ts";
import { OldIdList } from "../list/old-id-list.ts";
import { sha256OfFile } from "../sha256.ts";
import { copyBackup } from "../source/backup.ts";
import type { OldNode } from "../source/configuration.ts";
import { checkContract, copyContract, type Finality } from "../source/contract.ts";
import { HISTORY_FILE, History } from "../source/history.ts";
import { collectIds } from "../source/ids.ts";
import { copyJournals, type Journals } from "../source/journals.ts";
import { copyEtcd, hasRunningProcess, type Progress } from "../source/servers.ts";
import { readTrustees } from "../source/trustees.ts";
import { scratchFor } from "./directories.ts";
import { journalsOf } from "./handover.ts";
import {
  copyList,
  NODE_FILE,
  type NodeFiles,
  planNodeFiles,
  writeNodeFiles,
} from "./node-files.ts";
import { readOwnCard } from "./prepare.ts";
import { type Review, reviewIds, reviewMembers } from "./review.ts";
import { changedTerms, changedTrustees, type ThresholdCheck } from "./terms.ts";

export interface JoinRequest {
  readonly old: OldNode;
  /** The folder that the operator's migration step made for this trustee. */
  readonly folder: string;
  /** The directory that `prepareTrustee` made. */
  readonly out: string;
  /** The URLs of this trustee's own RPC endpoints. */
  readonly rpc: readonly string[];
  /** 1 if this trustee trusts a sole provider. */
  readonly quorum?: 1 | undefined;
  readonly checkThreshold: ThresholdCheck;
  /** A backup to read instead of the old etcd. */
  readonly backup?: string | undefined;
  /** An old `cluster.json` that this trustee trusts. */
  readonly cluster?: string | undefined;
  readonly fromBlock: number;
  readonly toBlock?: number | undefined;
  readonly acceptChanges: boolean;
  readonly dryRun: boolean;
}

export interface JoinReport extends Review {
  /**
   * What the join did. "refused": verification found an error. "unaccepted": `changes` is not
   * empty, and `acceptChanges` was not set. "restored": a second run replaced a missing or damaged
   * list of old ids.
   */
  readonly outcome: "written" | "restored" | "unchanged" | "dry-run" | "refused" | "unaccepted";
  readonly charter: Charter;
  readonly list: ListHeader;
  readonly finality: Finality;
  /** The node's maximum gas price. Null in etcd mode, where the submitter pays the fees. */
  readonly feeCapGwei: number | null;
  readonly votes: number;
  readonly droppedSettings: readonly string[];
}

/**
 * Migration step 3, run by each trustee: verifies the list and the charter, then writes the node's
 * files. The trustee approves the charter by having its fingerprint in the configuration. A second
 * run only verifies, and restores the list if needed.
 */
export async function joinCluster(request: JoinRequest, say: Progress): Promise<JoinReport> {
  const { old, folder, out } = request;
  const { charter, list } = await openMigrated(folder);
  using closing = new DisposableStack();
  closing.defer(() => list.close());
  const joinedFile = join(out, "charter.json");
  const joined = existsSync(joinedFile) ? must(loadCharter(joinedFile)).charter : charter;
  if (joined.fingerprint !== charter.fingerprint)
    throw new MigrationError(
      `${out} has joined charter ${joined.fingerprint} already. Two clusters could each pay the same new id. If that cluster has been abandoned, prepare a new directory`,
    );
  const { trustee: self, address } = readOwnCard(old, out);
  const { rpc: rpcUrls, quorum } = request;
  const files = planNodeFiles(old, folder, charter, { rpcUrls, quorum, address });
  const journals = journalsOf(old);
  const review = await reviewAll(request, { charter, list, journals, self, files }, say);
  const outcome = await outcomeOf(review, request, charter);
  const listFile = join(folder, LIST_FILE);
  if (outcome === "written") await writeNodeFiles(out, { ...files, charter, journals, listFile });
  if (outcome === "restored") await copyList(listFile, out);
  return {
    outcome,
    charter,
    list: list.header,
    ...review,
    finality: files.finality,
    feeCapGwei: files.feeCapGwei,
    votes: journals.votes.length,
    droppedSettings: files.configuration.dropped,
  };
}

export interface Migrated {
  readonly charter: Charter;
  readonly list: OldIdList;
}

/**
 * Opens the first charter in a directory, and the list of old ids whose hash that charter contains.
 */
export async function openMigrated(directory: string): Promise<Migrated> {
  const { charter } = must(loadCharter(join(directory, "charter.json")));
  if (charter.precharter === undefined)
    throw new MigrationError(
      `the charter in ${directory} names no old ids: \`quorate migrate cluster\` did not make it`,
    );
  return {
    charter,
    list: await OldIdList.open(join(directory, LIST_FILE), charter.precharter.oldIdsSha256),
  };
}

async function outcomeOf(
  { faults, changes }: Review,
  request: JoinRequest,
  charter: Charter,
): Promise<JoinReport["outcome"]> {
  if (faults.length > 0) return "refused";
  // A node that has run leaves charters.json behind, even if its configuration was moved.
  const hasJoined = [NODE_FILE, "charters.json"].some((name) =>
    existsSync(join(request.out, name)),
  );
  if (hasJoined) {
    const sha256 = await sha256OfFile(join(request.out, LIST_FILE)).catch(() => null);
    if (sha256 === charter.precharter?.oldIdsSha256) return "unchanged";
    return request.dryRun ? "dry-run" : "restored";
  }
  if (changes.length > 0 && !request.acceptChanges) return "unaccepted";
  return request.dryRun ? "dry-run" : "written";
}

interface Reviewed extends Migrated {
  readonly journals: Journals;
  readonly self: Trustee;
  readonly files: NodeFiles;
}

async function reviewAll(
  { old, out, folder, backup, cluster, rpc, fromBlock, toBlock, checkThreshold }: JoinRequest,
  { charter, list, journals, self, files }: Reviewed,
  say: Progress,
): Promise<Review> {
  const { clusterId, nodeId, etcd, protocol } = old.settings;
  const { header } = list;
  const trusted = cluster === undefined ? undefined : must(loadClusterFile(cluster));
  if (trusted !== undefined && trusted.clusterId !== clusterId)
    throw new MigrationError(
      `${cluster} belongs to cluster ${trusted.clusterId}, not to ${clusterId}`,
    );
  using scratch = scratchFor(join(out, HISTORY_FILE));
  using history = History.create(join(scratch.path, HISTORY_FILE));
  if (backup === undefined) await copyEtcd(history, { hosts: etcd.hosts, clusterId }, say);
  else await copyBackup(history, { directory: backup, clusterId }, say);
  copyJournals(history, nodeId, journals);
  const trustees = readTrustees(history, clusterId, trusted);
  const contract = { ...header, rpcUrls: rpc, fromBlock, toBlock, finality: files.finality };
  await copyContract(history, contract, say);

  say("comparing the old ids");
  const collected = collectIds(history, clusterId);
  const warnings = await checkContract(history, collected, contract);
  const ids = await reviewIds(list, collected);
  const faults = [...reviewMembers(charter, trustees, self, folder), ...ids.faults];
  // Contract keys are derived from the cluster's name, so a list made for another name would block
  // the wrong ids.
  if (header.clusterId !== clusterId)
    faults.push(`the list of old ids belongs to cluster ${header.clusterId}, not to ${clusterId}`);
  if (header.chainId !== charter.chainId)
    faults.push("the list of old ids and the charter name different chains");
  if (String(header.bans.map(({ peerId }) => peerId)) !== String(charter.precharter?.banned))
    faults.push("the list of old ids and the charter name different bans");
  if (faults.length === 0)
    checkThreshold(committeeOf(charter), committeeOf(trusted ?? trustees.set));
  const changes = [
    ...changedTrustees(trustees.set, trusted),
    ...changedTerms(charter, trustees, protocol),
    ...files.changes,
    ...warnings,
    ...ids.changes,
  ];
  // Warn if no record was found, because an endpoint that has pruned its logs looks like an empty
  // contract.
  if (history.count("contract_record") === 0)
    changes.push(
      `your endpoints show no record in ${header.contractAddress}: check that it is the old contract, and that they keep all logs`,
    );
  changes.push(...journals.warnings);
  if (backup === undefined && hasRunningProcess(history))
    changes.push(
      "a node or submitter of the old cluster is still running, and could use ids that the list lacks",
    );
  return { faults, changes, unknownIds: ids.unknownIds };
}
