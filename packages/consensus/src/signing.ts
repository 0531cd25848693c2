import { assert } from "@quorate/core";
import { type Statement, signedText } from "./messages.ts";
import { emptyJournal, type Journal } from "./state.ts";
import type { Transition } from "./transition.ts";
import { heardFrom, keep, withNewest } from "./votes.ts";

/** What this trustee has signed at the present height: the model's `signed[n]` and `lock[n]`. */
export function journalOf({ state: { journal, height } }: Transition): Journal {
  return journal?.height === height ? journal : emptyJournal(height);
}

/** Whether it has signed this type in the present round. For PREPARE, the model's `accepted[n]`. */
export function hasSigned(next: Transition, type: Statement["type"]): boolean {
  return heardFrom(next, next.state.self, type)?.round === next.state.round;
}

/**
 * The only place that signs. The journal's `persist` precedes every effect that the caller adds.
 * @param alsoPersisted what else of the journal changes with the statement
 */
export function sign(
  next: Transition,
  fields: Pick<Statement, "type" | "hash" | "prepared">,
  alsoPersisted?: (statement: Statement) => Partial<Journal>,
): Statement {
  const { log, self: from, height, round } = next.state;
  const journal = journalOf(next);
  for (const earlier of journal.statements) {
    // Each type is signed once a round, and a round that was left is never signed in again.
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
