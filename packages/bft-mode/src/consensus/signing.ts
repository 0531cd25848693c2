import { assert } from "@quorate/core";
import { type Statement, signedText } from "./messages.ts";
import { emptyJournal, type Journal } from "./state.ts";
import type { Transition } from "./transition.ts";
import { heardFrom, keep, withNewest } from "./votes.ts";

/**
 * The journal of this trustee's statements at the current height: `signed[n]` and `lock[n]` in the
 * TLA+ model.
 */
export function journalOf({ state: { journal, height } }: Transition): Journal {
  return journal?.height === height ? journal : emptyJournal(height);
}

/**
 * Whether this trustee has signed a statement of this type in the current round. For PREPARE, this
 * is `accepted[n]` in the TLA+ model.
 */
export function hasSigned(next: Transition, type: Statement["type"]): boolean {
  return heardFrom(next, next.state.self, type)?.round === next.state.round;
}

/**
 * Signs a statement; no other function does. The journal's `persist` effect is queued before any
 * effect that the caller adds.
 * @param alsoPersisted returns other journal fields to persist together with the statement
 */
export function sign(
  next: Transition,
  fields: Pick<Statement, "type" | "hash" | "prepared">,
  alsoPersisted?: (statement: Statement) => Partial<Journal>,
): Statement {
  const { log, self: from, height, round } = next.state;
  const journal = journalOf(next);
  for (const earlier of journal.statements) {
    // A trustee signs each type at most once per round, and never signs in a round that it has
    // left.
    const isCompatible =
      earlier.type === fields.type ? earlier.round < round : earlier.round <= round;
    assert(isCompatible, "no statement contradicts the journal");
  }
  const unsigned = { ...fields, height, round, from };
  const statement = { ...unsigned, signature: next.context.sign(signedText(log, unsigned)) };
  const statements = withNewest(journal.statements, statement);
  next.persist({ ...journal, statements, ...alsoPersisted?.(statement) });
  keep(next, statement);
  return statement;
}
