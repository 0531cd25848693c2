import type { NodeId, Value } from "../ids.ts";
import type { QuestionFacts, TrusteeFacts } from "./facts.ts";
import { type PreVote, preVoteOf } from "./pre-vote.ts";
import type { Question } from "./question.ts";

/** How a trustee's value relates to this trustee's. `none` means that no value is known. */
export type Stance = "equal" | "differs" | "withdrawn" | "none";

/** Where one trustee stands on a question, as far as this node knows. */
export interface Standing {
  readonly trustee: TrusteeFacts;
  readonly stance: Stance;
  readonly value: Value | null;
  /** Whether the stance is from a pre-vote, now or earlier. */
  readonly isPreVote: boolean;
  readonly preVote: PreVote | null;
  /** Its vote on the current attempt. */
  readonly vote: Value | null;
}

/** The standings of the current charter's trustees, this one included, in the charter's order. */
export function standingsOf(question: Question, facts: QuestionFacts): readonly Standing[] {
  const { self, trustees, preVotes, attempt } = facts;
  return trustees.map((trustee) => {
    const { nodeId } = trustee;
    if (nodeId === self)
      return standingOf(question, trustee, preVoteOf(question), attempt.ownVote?.value ?? null);
    const preVote = preVotes.get(nodeId) ?? null;
    return standingOf(question, trustee, preVote, attempt.votes.get(nodeId) ?? null);
  });
}

/** The first line that matches decides. */
function standingOf(
  question: Question,
  trustee: TrusteeFacts,
  preVote: PreVote | null,
  vote: Value | null,
): Standing {
  const standing = (stance: Stance, value: Value | null, isPreVote: boolean): Standing => ({
    trustee,
    stance,
    value,
    isPreVote,
    preVote,
    vote,
  });
  const having = (value: Value | null, isPreVote: boolean): Standing =>
    standing(value === question.value ? "equal" : "differs", value, isPreVote);

  if (trustee.isFaulty) return standing("none", null, false);
  if (preVote?.value === null) return standing("withdrawn", null, true);
  if (preVote !== null) return having(preVote.value, true);
  // Pre-votes are only cached, so their absence ends no dissent.
  const dissent = question.dissent.find(({ nodeId }) => nodeId === trustee.nodeId);
  if (dissent?.isPreVote === true) return having(dissent.value, true);
  // This is how programs with plain votes take part.
  if (vote !== null) return having(vote, false);
  if (dissent !== undefined) return having(dissent.value, false);
  // After a timeout, release 0.7.0 votes again when enough others do.
  if (trustee.runsOldRelease && question.earlierVoters.includes(trustee.nodeId))
    return having(question.value, false);
  return standing("none", null, false);
}

/** Whether the trustee has this trustee's value, and its vote for it would count. */
export function isSupporter({ stance, trustee, preVote }: Standing): boolean {
  return stance === "equal" && !trustee.isBanned && preVote?.hasGivenUp !== true;
}

/** The value that t unbanned trustees have, or null. If two have, it is not this trustee's. */
export function leadingValue(standings: readonly Standing[], threshold: number): Value | null {
  const counted = standings.filter(({ value, trustee }) => value !== null && !trustee.isBanned);
  const groups = Map.groupBy(counted, ({ value }) => value);
  const large = [...groups.values()].filter(({ length }) => length >= threshold).flat();
  return (large.find(({ stance }) => stance === "differs") ?? large[0])?.value ?? null;
}

export function namesOf(standings: readonly Standing[]): readonly NodeId[] {
  return standings.map(({ trustee }) => trustee.nodeId);
}
