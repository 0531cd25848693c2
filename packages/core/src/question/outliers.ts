// One trustee must not be able to halt the cluster by dissenting on every question. So a trustee
// becomes an **outlier** when its value differs from t equal ones. It still holds the questions that
// were asked before. On later ones its dissent is only reported, and its equal values still count.
// It stops being an outlier once it holds no question, and its value has equalled a later result.

import type { NodeId, QuestionName } from "../ids.ts";
import { earlyVoters, hasUnseenVote } from "./early-vote.ts";
import type { QuestionFacts } from "./facts.ts";
import { holdersOf, type Question } from "./question.ts";
import { leadingValue, namesOf, standingsOf } from "./standings.ts";

export interface Outlier {
  readonly nodeId: NodeId;
  /** The question on which it became an outlier. */
  readonly name: QuestionName;
  /** In ms since the Unix epoch. It is only shown. */
  readonly sinceMs: number;
  /** Whether its value has equalled a result since it last differed from t others. */
  readonly hasAgreed: boolean;
}

/** The trustees whose value or vote on an open question differs from t equal values. */
export function outliersOn(question: Question, facts: QuestionFacts): readonly NodeId[] {
  const standings = standingsOf(question, facts);
  const unseen = standings.filter((one) => hasUnseenVote(question, facts, one));
  const early = [...earlyVoters(question, facts, standings), ...unseen];
  if (question.dissent.length === 0 && early.length === 0) return [];
  const leading = leadingValue(standings, facts.charter.threshold);
  if (leading === null) return [];
  const differing = standings.filter(({ value }) => value !== null && value !== leading);
  // An early vote delays the question, even if its author now has the leading value.
  return [...new Set(namesOf(leading === question.value ? [...differing, ...early] : differing))];
}

/** The outliers whose dissent keeps an open question from its result, as this node sees it. */
export function blockersOf(question: Question, self: NodeId, threshold: number): readonly NodeId[] {
  const values = Map.groupBy(question.dissent, ({ value }) => value);
  const isOutvoted = values.values().some(({ length }) => length >= threshold);
  return isOutvoted ? [self] : holdersOf(question);
}
