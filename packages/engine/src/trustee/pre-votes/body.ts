import type { NodeId, PreVote, QuestionName, Value } from "@quorate/core";
import { FLAGS } from "./messages.ts";

/** A pre-vote without its name, in half the memory. Authors with equal pre-votes share one. */
export interface Body {
  readonly value: Value | null;
  readonly earlyVote: Value | null;
  readonly heldBy: readonly NodeId[];
  /** From the lowest bit: three flags, `attempt` in 7 bits, and `correctedOn`. */
  readonly bits: number;
}

const NOBODY: readonly NodeId[] = [];

export function bodyOf(preVote: PreVote): Body {
  const { value, earlyVote, heldBy, attempt, correctedOn } = preVote;
  const flags =
    (preVote.hasGivenUp ? FLAGS.hasGivenUp : 0) |
    (preVote.isReady ? FLAGS.isReady : 0) |
    (preVote.isConfirmed ? FLAGS.isConfirmed : 0);
  return {
    value,
    earlyVote,
    heldBy: heldBy.length === 0 ? NOBODY : [...heldBy],
    bits: flags | (attempt << 3) | (correctedOn << 10),
  };
}

export function toPreVote(name: QuestionName, { value, earlyVote, heldBy, bits }: Body): PreVote {
  return {
    name,
    value,
    hasGivenUp: (bits & FLAGS.hasGivenUp) !== 0,
    attempt: (bits >> 3) & 127,
    isReady: (bits & FLAGS.isReady) !== 0,
    earlyVote,
    correctedOn: bits >> 10,
    heldBy,
    isConfirmed: (bits & FLAGS.isConfirmed) !== 0,
  };
}

export function isSameBody(a: Body, b: Body): boolean {
  return (
    a.bits === b.bits &&
    a.value === b.value &&
    a.earlyVote === b.earlyVote &&
    (a.heldBy === b.heldBy || a.heldBy.join() === b.heldBy.join())
  );
}

/** An equal body that takes as little further memory as the others allow. */
export function sharedWith(others: readonly (Body | undefined)[], body: Body): Body {
  const same = others.find((other) => other !== undefined && isSameBody(other, body));
  if (same !== undefined) return same;
  const value = others.find((other) => other?.value === body.value)?.value ?? body.value;
  return { value, earlyVote: body.earlyVote, heldBy: body.heldBy, bits: body.bits };
}

/** Whether the author has a value and would still vote for it. */
export function isWaiting({ value, bits }: Body): boolean {
  return value !== null && (bits & FLAGS.hasGivenUp) === 0;
}
