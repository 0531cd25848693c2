// The one rule of agreement among endpoints. Only the size of the quorum depends on the reader.

import { isDeepStrictEqual } from "node:util";

/** The least quorum of a chain's readers: one endpoint never decides, unless it is the only one. */
export const pairOf = (endpoints: number): number => Math.min(2, endpoints);

/** The least quorum of a route's readers. */
export const majorityOf = (endpoints: number): number => Math.floor(endpoints / 2) + 1;

/** How many of the configured endpoints must give the same answer. */
export type Quorum = "pair" | "majority" | number;

export function sizeOfQuorum(quorum: Quorum, endpoints: number): number {
  if (quorum === "pair") return pairOf(endpoints);
  return quorum === "majority" ? majorityOf(endpoints) : quorum;
}

/**
 * The answers that a quorum of endpoints gives alike. Empty if there is no such quorum. Of two quorums
 * the one that was complete first counts, so that later answers never change the outcome.
 * @param answers one of each endpoint, in the order of their arrival
 * @param partOf the fields that the answer is needed for. Honest endpoints may differ in the others.
 */
export function agreeing<T, Answer extends { readonly value: T }>(
  answers: readonly (Answer & { readonly value: T })[],
  quorum: number,
  partOf: (value: T) => unknown = (value) => value,
): readonly Answer[] {
  const parts = answers.map(({ value }) => partOf(value));
  for (const [at, part] of parts.entries()) {
    const isAlike = (_: Answer, other: number): boolean => isDeepStrictEqual(parts[other], part);
    if (answers.slice(0, at + 1).filter(isAlike).length >= quorum) return answers.filter(isAlike);
  }
  return [];
}
