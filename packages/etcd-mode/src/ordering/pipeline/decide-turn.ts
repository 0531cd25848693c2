import {
  type Charter,
  type DecideContext,
  type DecideInput,
  type Decision,
  decide,
  excludedBy,
  isExcusedSilence,
  isSettled,
  type NodeId,
  type TxSnapshot,
  withClaim,
  withExcluded,
} from "@quorate/core";
import type { ClusterConfig } from "@quorate/core/ports";
import { charterFor } from "@quorate/engine";
import type { PipelineDependencies } from "./vote-pipeline-options.ts";

/**
 * Runs `decide` under the id's charter. Votes of trustees that were banned too early to count on
 * the id are left out (see `Muted`).
 */
export function decideTurn(
  stored: TxSnapshot,
  input: DecideInput & Pick<DecideContext, "onStep">,
  config: ClusterConfig,
  dependencies: PipelineDependencies,
): Decision {
  const { view, verify } = dependencies;
  const { votes, onStep } = input;
  const { record } = stored;
  const set = charterOf(stored, config, dependencies);
  if (set === undefined) {
    const outcomes = votes.map(() => ({ kind: "WRONG_EPOCH" }) as const);
    return { outcomes, writes: null, outage: false, more: false };
  }
  const reopens = record !== null && record.epoch !== set.epoch;
  const snapshot: TxSnapshot = reopens ? { ...stored, status: "COLLECTING", record: null } : stored;
  const heard = heardOf(snapshot, set, input, dependencies);
  const context = { set, bans: view.bans, verify, onStep };
  const decision = withoutExcused(decide(heard, input, context), heard);
  if (heard === snapshot || decision.writes === null) return decision;
  // A banned trustee's ignored vote is still stored in etcd, so the stored vote count of its value
  // must include it.
  const [counts, newVotes] = [new Map(decision.writes.counts), decision.writes.newVotes];
  const counted = new Set([...heard.votes.keys(), ...newVotes.map(({ vote }) => vote.nodeId)]);
  for (const [name, { vote }] of snapshot.votes)
    if (!counted.has(name) && vote.charter === set.fingerprint && counts.has(vote.value))
      counts.set(vote.value, (counts.get(vote.value) ?? 0) + 1);
  return { ...decision, writes: { ...decision.writes, counts } };
}

/** The part of the stored id that this node's decision rests on. */
function heardOf(
  snapshot: TxSnapshot,
  set: Charter,
  { votes, deadlinePassed }: DecideInput,
  { view, muted }: PipelineDependencies,
): TxSnapshot {
  const { status } = withClaim(snapshot);
  // If the result is still not claimed at its deadline, count the votes of banned trustees too. A
  // submitter that started after the ban may see those votes as dissent, and would never claim it.
  // A submitter that ignores those votes undoes the resulting abort. Only a recorded exclusion
  // under a ban in force stays, because every submitter can verify that.
  const isOverdue = deadlinePassed && status === "THRESHOLD_REACHED";
  if (isOverdue || muted === undefined) {
    const isBanned = (name: NodeId): boolean => {
      const trustee = set.byNodeId.get(name);
      return trustee !== undefined && view.bans.has(trustee.peerId);
    };
    return withExcluded(snapshot, set, excludedBy(snapshot.record, set).filter(isBanned));
  }
  return isSettled(status)
    ? muted.verifyExclusions(snapshot, set)
    : muted.sift(snapshot, set, votes);
}

function withoutExcused(decision: Decision, { record }: TxSnapshot): Decision {
  const { writes } = decision;
  if (writes === null || writes.violations.length === 0) return decision;
  const violations = writes.violations.filter((one) => !isExcusedSilence(one, record));
  return { ...decision, writes: { ...writes, violations } };
}

/**
 * Returns the charter to decide under. An id keeps its stored charter epoch if its outcome is
 * already fixed, or if this node has yet to adopt that charter. Otherwise `charterFor` chooses.
 */
function charterOf(
  snapshot: TxSnapshot,
  config: ClusterConfig,
  dependencies: PipelineDependencies,
): Charter | undefined {
  const { set, sets, isBehind = false } = config;
  const { epoch } = snapshot.record ?? set;
  const stays = isSettled(withClaim(snapshot).status) || (isBehind && epoch > set.epoch);
  return stays ? sets.get(epoch) : charterFor(snapshot, config, dependencies);
}
