import {
  type AttemptFacts,
  attemptId,
  LIMITS,
  type NodeId,
  type Question,
  type TxId,
  type TxSnapshot,
  type Value,
  validVotes,
} from "@quorate/core";
import type { OutcomeJournal, VoteJournal } from "@quorate/core/ports";
import type { SeenVotes } from "../../shared/evidence/seen-votes.ts";
import type { Uses } from "../../shared/uses.ts";
import { type CharterForDependencies, charterFor } from "../voting/charter-for.ts";

export interface FactsDependencies extends Uses<"config">, CharterForDependencies {
  readonly journal: Pick<VoteJournal, "get">;
  readonly outcomes: Pick<OutcomeJournal, "get">;
  readonly seen: Pick<SeenVotes, "complete">;
}

/**
 * Verifies what the tally says about a question's current attempt.
 * @param snapshot from the node's cache or its store, which both drop forged violations
 */
export function factsOf(
  { name, attempt }: Question,
  snapshot: TxSnapshot,
  self: NodeId,
  deps: FactsDependencies,
): AttemptFacts {
  const { txId, status, claim, decision, violations } = snapshot;
  const { config, journal, outcomes, seen, verify } = deps;
  const charter = charterFor(snapshot, config(), deps);
  const isAborted =
    claim === null && (status === "ABORTED_BYZANTINE" || decision?.kind === "ABORT");
  const doubleVoters = [...violations].filter(([, types]) => types.has("DOUBLE_VOTING"));

  const stored = snapshot.votes.get(self);
  const [inTally] = stored
    ? validVotes({ txId, votes: new Map([[self, stored]]) }, charter, verify)
    : [];
  const ownValue = journal.get(txId)?.value ?? inTally?.vote.value;
  let votes: ReadonlyMap<NodeId, Value> | undefined;
  return {
    charter,
    isAborted,
    isAbortFinal: isAbortFinal(txId, outcomes),
    isNextAbortFinal: () =>
      attempt < LIMITS.questionAttemptsMax && isAbortFinal(attemptId(name, attempt + 1), outcomes),
    claim,
    // A writer of etcd can delete dissent, so a verdict includes the votes that were seen earlier.
    votes: () => (votes ??= verifiedValues(isAborted ? seen.complete(snapshot) : snapshot, deps)),
    doubleVoters: new Set(doubleVoters.map(([nodeId]) => nodeId)),
    ownVote: ownValue === undefined ? null : { value: ownValue, isInTally: inTally !== undefined },
  };
}

export function isAbortFinal(txId: TxId, outcomes: FactsDependencies["outcomes"]): boolean {
  const outcome = outcomes.get(txId);
  return outcome?.kind === "abort" && outcome.final;
}

/** Each vote is verified under the charter that it names, so a forged record can't hide one. */
function verifiedValues(
  { txId, votes }: TxSnapshot,
  { config, verify }: FactsDependencies,
): ReadonlyMap<NodeId, Value> {
  const values = new Map<NodeId, Value>();
  for (const [epoch, some] of Map.groupBy(votes, ([, { vote }]) => vote.epoch)) {
    const charter = config().sets.get(epoch);
    const valid = charter ? validVotes({ txId, votes: new Map(some) }, charter, verify) : [];
    for (const { vote } of valid) values.set(vote.nodeId, vote.value);
  }
  return values;
}
