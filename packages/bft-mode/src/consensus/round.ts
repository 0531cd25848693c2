import { type Block, type Certified, hashOf, type PacketOf, type Statement } from "./messages.ts";
import { waitingRejoins } from "./rejoin.ts";
import { hasSigned, journalOf, sign } from "./signing.ts";
import { TIMES } from "./state.ts";
import type { Transition } from "./transition.ts";
import {
  findQuorum,
  heardOfType,
  highestPrepared,
  isQuorum,
  namesLock,
  provesLock,
} from "./votes.ts";

// The safety rules of consensus, named as in the model tla/Consensus.tla.

type Proposal = PacketOf<"proposal">;

/**
 * The TLA+ model's `IsValidProposal`. If a block became final in some round, a quorum had locked
 * it. Any quorum of CHANGEs for a later round includes an honest member of that quorum, so the
 * highest lock among the CHANGEs is the final block.
 */
function isValidProposal(next: Transition, proposal: Proposal): boolean {
  const { statement, block, changes, prepares } = proposal;
  const { round } = statement;
  if (round > 1) {
    if (changes[0]?.round !== round || !isQuorum(next, changes, "CHANGE")) return false;
    const highest = highestPrepared(changes);
    if (highest !== undefined)
      return highest.prepared < round && provesLock(next, highest, { block, statements: prepares });
  }
  return block.proposer === statement.from && next.context.isValid(block);
}

/**
 * Stores a leader's valid proposal, and moves to its round if that is later. The caller has already
 * verified the statement's signature.
 */
export function onProposal(next: Transition, proposal: Proposal): void {
  const { state, context } = next;
  const { statement, block } = proposal;
  const { round } = statement;
  if (statement.type !== "PREPARE" || statement.from !== next.leaderOf(round)) return;
  if (statement.hash !== hashOf(block)) return;
  if (block.height !== state.height || block.parent !== state.parent) return;
  if (round <= (state.proposal?.statement.round ?? 0)) return;
  if (!isValidProposal(next, proposal)) return;
  // Store the proposal even if its round is earlier than ours, because its COMMITs may still
  // arrive.
  state.proposal = proposal;
  state.proposedMs = context.nowMs;
  if (round > state.round) enterRound(next, round);
}

function enterRound({ state }: Transition, round: number): void {
  state.round = round;
  state.timerMs = null;
}

/**
 * The TLA+ model's `Prepare` for the round's leader, whose PREPARE is the proposal.
 * @param activeMs when work first became pending at this height
 */
export function propose(next: Transition, activeMs: number): void {
  const { state, context } = next;
  const { round } = state;
  if (hasSigned(next, "PREPARE")) return;
  // Ignore a CHANGE that names a lock without proving it, so that it cannot stall the round.
  const changes = heardOfType(next, "CHANGE")
    .filter((one) => one.round === round && (one.prepared === 0 || shownLock(next, one) !== null))
    .slice(0, next.quorum);
  if (round === 1) {
    if (next.waitUntil(proposalDueMs(next, activeMs)) === "waiting") return;
  } else if (changes.length < next.quorum) return;

  const highest = highestPrepared(changes);
  const lock = highest && shownLock(next, highest);
  const block = lock?.block ?? newBlock(next);
  const unsigned = { kind: "proposal", block, changes, prepares: lock?.statements ?? [] } as const;
  const fields = { type: "PREPARE", hash: hashOf(block), prepared: 0 } as const;
  const statement = sign(next, fields, (own) => ({ proposal: { ...unsigned, statement: own } }));
  state.proposal = { ...unsigned, statement };
  state.proposedMs = context.nowMs;
  next.send(null, state.proposal);
}

/**
 * When the first round's leader proposes. It waits for more work, because each block costs every
 * trustee two quorums of signature checks. Only the leader keeps this pace: no peer enforces it.
 */
function proposalDueMs({ state, context }: Transition, activeMs: number): number {
  // While blocks change nothing, urgent work may be stuck, and must not cause blocks without pause.
  if (!context.isIdling && context.isUrgent()) return context.nowMs;
  const paceMs = context.isIdling && !context.hasWork() ? TIMES.idlePace : TIMES.pace;
  return Math.max(activeMs + TIMES.gather, state.proposedMs + paceMs, context.pacedUntilMs ?? 0);
}

/**
 * Builds a block, and falls back to `plainPayload` if the block is invalid. Otherwise a bug that
 * all leaders share would halt the consensus log.
 */
function newBlock(next: Transition): Block {
  const { state, context } = next;
  const { self: proposer, height, parent } = state;
  const rejoins = waitingRejoins(next);
  const block = { height, parent, proposer, rejoins, payload: context.payload() };
  if (context.plainPayload === undefined || context.isValid(block)) return block;
  return { ...block, payload: context.plainPayload() };
}

function shownLock(next: Transition, statement: Statement): Certified | null {
  const { self, locks } = next.state;
  const lock = statement.from === self ? journalOf(next).lock : locks.get(statement.from);
  return lock && namesLock(statement, lock) ? lock : null;
}

/**
 * The TLA+ model's `Prepare`: signs and sends one PREPARE per round, for that round's valid
 * proposal.
 */
export function prepare(next: Transition): void {
  const { round, proposal } = next.state;
  if (proposal?.statement.round !== round || hasSigned(next, "PREPARE")) return;
  const { hash } = proposal.statement;
  const statement = sign(next, { type: "PREPARE", hash, prepared: 0 }, () => ({ proposal }));
  next.send(null, { kind: "statement", statement, lock: null });
}

/**
 * The TLA+ model's `Commit`: once a quorum has sent PREPAREs in the current round, locks the block
 * and sends a COMMIT. Call it after `prepare`.
 */
export function commit(next: Transition): void {
  const { round, proposal } = next.state;
  if (proposal?.statement.round !== round || hasSigned(next, "COMMIT")) return;
  const { hash } = proposal.statement;
  const prepares = findQuorum(next, "PREPARE", round, hash);
  if (prepares === null) return;
  const lock = { block: proposal.block, statements: prepares };
  const statement = sign(next, { type: "COMMIT", hash, prepared: 0 }, () => ({ lock }));
  next.send(null, { kind: "statement", statement, lock: null });
}

/**
 * The TLA+ model's `Change`: enters a later round, and signs a CHANGE that names this trustee's
 * lock. The pacemaker sends the statement.
 */
export function change(next: Transition, round: number): void {
  const { lock } = journalOf(next);
  enterRound(next, round);
  const hash = lock ? hashOf(lock.block) : "";
  sign(next, { type: "CHANGE", hash, prepared: lock?.statements[0]?.round ?? 0 });
}

/**
 * The TLA+ model's `IsFinal`: finds a block with a quorum of COMMITs from any single round. Also
 * returns null if this trustee lacks the committed block, which must then be fetched.
 */
export function findFinal(next: Transition): Certified | null {
  const blocks = [next.state.proposal?.block, journalOf(next).lock?.block];
  const commits = heardOfType(next, "COMMIT");
  // This runs after every packet, and the search below takes quadratic time when it finds nothing.
  if (commits.length < next.quorum) return null;
  for (const { round, hash } of commits) {
    const statements = findQuorum(next, "COMMIT", round, hash);
    if (statements === null) continue;
    const block = blocks.find((one) => one && hashOf(one) === hash);
    if (block) return { block, statements };
  }
  return null;
}
