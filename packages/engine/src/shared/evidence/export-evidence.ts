import {
  type Charter,
  type Evidence,
  err,
  isArchived,
  makeEvidenceFile,
  type NodeId,
  type PeerId,
  type Result,
  type SignedVote,
  type TxId,
  type Verify,
  verifyVote,
  voteFromJson,
} from "@quorate/core";
import type {
  AbortOptions,
  ClusterConfig,
  StandaloneViolation,
  TallyReader,
  VoteSigner,
} from "@quorate/core/ports";
import { LedgerError } from "@quorate/ledger";
import { findVotes, type VoteSearchDependencies } from "../ledger/find-votes.ts";
import { everyCharter } from "./verify-violation.ts";

export interface ExportDependencies extends Pick<VoteSearchDependencies, "yieldTurn"> {
  readonly store: Pick<TallyReader, "read">;
  /** Must contain only verified charters. */
  readonly config: Pick<ClusterConfig, "set" | "signed">;
  /**
   * This node's copy of the ledger. Without it, evidence of a missed deadline can't be exported
   * once the id's votes are archived.
   */
  readonly ledger?: VoteSearchDependencies["ledger"] | undefined;
  /** The peer id of this node, which signs the file. */
  readonly peerId: PeerId;
  readonly signer: VoteSigner;
  readonly verify: Verify;
  readonly nowMs: number;
}

/**
 * Builds the signed evidence file of one violation. Evidence of a minority vote or a missed
 * deadline includes the id's votes. If those have been purged from the tally, they come from the
 * stored evidence for a minority vote, and from the ledger for a missed deadline.
 * @returns the file's text, or why it can't be built
 */
export async function exportEvidence(
  violation: StandaloneViolation["violation"],
  dependencies: ExportDependencies,
  options: AbortOptions = {},
): Promise<Result<string, string>> {
  const { store, config, peerId: exporter, signer, verify, nowMs: exportedAtMs } = dependencies;
  const { txId, evidence } = violation;
  const sets = everyCharter(config);
  const { snapshot, revision } = await store.read(txId, options);
  const set = snapshot.record && sets.get(snapshot.record.epoch);
  let { votes } = snapshot;
  try {
    if (set && isArchived(snapshot))
      votes = await archivedVotes(txId, evidence, set, dependencies, options);
  } catch (error) {
    if (error instanceof LedgerError) return err(`this node's ledger is damaged: ${error.message}`);
    if (options.signal?.aborted === true)
      return err("the id's votes were not found in this node's ledger in time: ask another node");
    throw error;
  }
  const tally = { snapshot: { ...snapshot, votes }, revision };
  const input = { violation, clusterId: config.set.clusterId, sets, tally, exporter, exportedAtMs };
  return makeEvidenceFile(input, (message) => signer.sign(message), verify);
}

/** The votes that the evidence names, as far as they can be found. */
async function archivedVotes(
  txId: TxId,
  evidence: Evidence,
  set: Charter,
  { ledger, yieldTurn, verify }: ExportDependencies,
  options: AbortOptions,
): Promise<ReadonlyMap<NodeId, SignedVote>> {
  const votes = new Map<NodeId, SignedVote>();
  if (evidence.type === "MINORITY_VOTE")
    for (const read of [evidence.vote, ...evidence.majority].map(voteFromJson))
      if (read.ok) votes.set(read.value.vote.nodeId, read.value);
  if (evidence.type !== "SILENT_FAILURE" || ledger === undefined) return votes;
  const lacking = new Set(evidence.voted);
  // Search near both times: the id's first vote may be much older than the votes that started the
  // deadline.
  const search = {
    txId,
    nearMs: [evidence.deadlineAtMs - set.rules.deadlineMs, evidence.openedAtMs],
  };
  for await (const signed of findVotes(search, { ledger, yieldTurn }, options)) {
    const { nodeId } = signed.vote;
    if (verifyVote(signed, set, verify).ok && lacking.delete(nodeId)) votes.set(nodeId, signed);
    if (lacking.size === 0) break;
  }
  return votes;
}
