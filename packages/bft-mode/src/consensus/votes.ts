import type { PeerId } from "@quorate/core";
import { type Certified, hashOf, quorumSizeOf, type Statement, signedText } from "./messages.ts";
import type { Context, Replica } from "./state.ts";
import type { Transition } from "./transition.ts";

// Stores the signed consensus votes ("statements") of one height, and finds and verifies quorums
// among them.

type Type = Statement["type"];

/** The sender's newest statement of this type. */
export function heardFrom({ state }: Transition, from: PeerId, type: Type): Statement | undefined {
  return state.heard.find((one) => one.from === from && one.type === type);
}

export function heardOfType({ state }: Transition, type: Type): Statement[] {
  return state.heard.filter((one) => one.type === type);
}

/** Adds a statement, and drops its sender's earlier one of that type. */
export function withNewest(all: readonly Statement[], newest: Statement): Statement[] {
  const others = all.filter(({ from, type }) => from !== newest.from || type !== newest.type);
  return [...others, newest];
}

/** Stores a verified statement, so that it counts towards quorums. */
export function keep({ state }: Transition, statement: Statement): void {
  state.heard = withNewest(state.heard, statement);
}

export function isGenuine({ state, context }: Transition, statement: Statement): boolean {
  return context.verify(statement.from, signedText(state.log, statement), statement.signature);
}

/**
 * Finds a quorum of received statements for one round and block: `IsPrepared` or `IsFinalIn` in the
 * TLA+ model.
 */
export function findQuorum(
  next: Transition,
  type: Type,
  round: number,
  hash: string,
): Statement[] | null {
  const same = heardOfType(next, type).filter((one) => one.round === round && one.hash === hash);
  return same.length < next.quorum ? null : same.slice(0, next.quorum);
}

/**
 * The TLA+ model's `IsQuorum`, for a certificate from a peer: exactly c validly signed statements
 * from distinct committee members, all for one round of the current height.
 * @param hash the block that all statements must name. Omit it for CHANGEs, which may name
 * different blocks
 */
export function isQuorum(
  next: Transition,
  all: readonly Statement[],
  type: Type,
  hash?: string,
): boolean {
  return isQuorumAt(next.state, next.context, all, type, hash);
}

/**
 * Whether these statements are a quorum of PREPAREs for one block at the replica's height. The host
 * uses this to verify the locks that its peers report.
 */
export function isPrepared(
  all: readonly Statement[],
  replica: Replica,
  verify: Context["verify"],
): boolean {
  return isQuorumAt(replica, { verify }, all, "PREPARE", all[0]?.hash);
}

function isQuorumAt(
  { log, height, committee }: Replica,
  context: Pick<Context, "verify">,
  all: readonly Statement[],
  type: Type,
  hash: string | undefined,
): boolean {
  if (committee === null) return false;
  const fits = (one: Statement): boolean =>
    one.type === type &&
    one.height === height &&
    one.round === all[0]?.round &&
    (hash === undefined || one.hash === hash) &&
    committee.includes(one.from);
  const senders = new Set(all.map(({ from }) => from));
  if (all.length !== quorumSizeOf(committee.length) || senders.size !== all.length) return false;
  return (
    all.every(fits) &&
    all.every((one) => context.verify(one.from, signedText(log, one), one.signature))
  );
}

/**
 * Whether a round-change vote (CHANGE) names this locked block, and the round in which it was
 * prepared.
 */
export function namesLock(change: Statement, { block, statements }: Certified): boolean {
  return change.prepared === statements[0]?.round && change.hash === hashOf(block);
}

/** Whether a quorum of PREPAREs proves the locked block that a round-change vote (CHANGE) names. */
export function provesLock(next: Transition, change: Statement, lock: Certified): boolean {
  return namesLock(change, lock) && isQuorum(next, lock.statements, "PREPARE", change.hash);
}

/**
 * The round-change vote (CHANGE) with the highest prepared round, which is `p` in the TLA+ model.
 * Undefined if none names a locked block.
 */
export function highestPrepared(changes: readonly Statement[]): Statement | undefined {
  return changes.toSorted((a, b) => b.prepared - a.prepared).find(({ prepared }) => prepared > 0);
}
