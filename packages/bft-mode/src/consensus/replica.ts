import { assert, assertNever, type PeerId } from "@quorate/core";
import { type Certified, type Committee, hashOf, type Packet, type PacketOf } from "./messages.ts";
import { changeRounds, timeBlock } from "./pacemaker.ts";
import { applyRejoins, onOwnBlock, onRecall, reviewStanding, waitingRejoins } from "./rejoin.ts";
import { commit, findFinal, onProposal, prepare, propose } from "./round.ts";
import { journalOf } from "./signing.ts";
import { type Context, type Effect, newHeight, type Replica, TIMES } from "./state.ts";
import { catchUp, onFinals, onHead, onPruned, sendHead, takeFetched } from "./sync.ts";
import { Transition } from "./transition.ts";
import { heardFrom, isGenuine, keep, provesLock } from "./votes.ts";

// The entry point of the protocol. `step` takes one event, and applies every rule that is enabled:
//
//     packet → votes.ts → round.ts: propose, prepare, commit → signing.ts → persist, send
//     tick → pacemaker.ts → round.ts: change ────────────────↗
//
// sync.ts fetches missed blocks, and rejoin.ts decides whether this trustee may sign.

export type Event =
  /** Time has passed, or a value that `Context` supplies has changed. */
  | { readonly kind: "tick" }
  | { readonly kind: "connected"; readonly peer: PeerId }
  | { readonly kind: "packet"; readonly from: PeerId; readonly packet: Packet }
  /** The host has executed the final block. `committee` lists the trustees of the next block. */
  | { readonly kind: "executed"; readonly committee: Committee }
  | Skipped;

/** The host has installed a snapshot. These are the height, parent and trustees of the next block. */
interface Skipped {
  readonly kind: "skipped";
  readonly height: number;
  readonly parent: string;
  readonly committee: Committee;
  /** The height of the last skipped block that this trustee proposed, or 0. */
  readonly proposedAt: number;
}

export interface Step {
  readonly state: Replica;
  readonly effects: readonly Effect[];
  /** The time at which the host must send the next `tick` event. */
  readonly dueMs: number;
}

/**
 * Maximum packets buffered per sender for the next height: enough for a proposal or PREPARE, a
 * COMMIT, and two CHANGEs.
 */
const EARLY_MAX = 4;

/**
 * Builds a replica's state at start-up from the data on disk. The statements in its own journal
 * count towards quorums again.
 */
export function restore(
  kept: Pick<Replica, "log" | "self" | "nonce" | "journal" | "height" | "parent" | "committee">,
): Replica {
  assert((kept.journal?.height ?? 0) <= kept.height, "blocks are synced with the journal");
  const { statements = [], proposal = null } =
    kept.journal?.height === kept.height ? kept.journal : {};
  const round = Math.max(1, ...statements.map((one) => one.round));
  const unknown = { peers: new Map(), early: [], fetched: null, asked: null };
  const times = { proposedMs: -Infinity, heartbeatMs: -Infinity };
  const signed = { round, heard: statements, proposal };
  return { ...kept, ...newHeight(), ...unknown, ...times, ...signed, standing: "asking" };
}

/**
 * Applies one event to a replica. The protocol is PBFT, one block at a time, with a new leader for
 * each block and each round. The function is pure: its result depends only on the state, the event
 * and the values that `context` returns. @see tla/Consensus.tla
 */
export function step(before: Replica, event: Event, context: Context): Step {
  const committee = "committee" in event ? event.committee : before.committee;
  assert(committee !== null, "a final block is executed before anything else");
  const next = new Transition(before, committee, context);
  const { state, effects } = next;
  if (event.kind === "packet") receive(next, event.from, event.packet);
  else if (event.kind === "connected") sendHead(next, event.peer);
  else if (event.kind === "skipped") skip(next, event);
  else if (event.kind === "executed") {
    state.early = [];
    for (const [from, packet] of before.early) receive(next, from, packet);
  }
  const final = takeFetched(next) ?? advance(next);
  if (final !== null) finalize(next, final);
  else catchUp(next);
  if (context.nowMs >= state.heartbeatMs + TIMES.heartbeat) {
    state.heartbeatMs = context.nowMs;
    sendHead(next, null);
  }
  next.wakeAt(state.heartbeatMs + TIMES.heartbeat);
  return { state, effects, dueMs: next.dueMs };
}

function receive(next: Transition, from: PeerId, packet: Packet): void {
  switch (packet.kind) {
    case "statement":
    case "proposal":
      return onStatement(next, from, packet);
    case "head":
      return onHead(next, from, packet);
    case "recall":
      return onRecall(next, from, packet);
    case "fetch":
      return void next.effects.push({ kind: "serve", to: from, height: packet.height });
    case "finals":
      return onFinals(next, from, packet.finals);
    case "pruned":
      return onPruned(next, from, packet.height);
    default:
      return assertNever(packet);
  }
}

type Signed = PacketOf<"statement"> | PacketOf<"proposal">;

function onStatement(next: Transition, from: PeerId, packet: Signed): void {
  const { state } = next;
  const { statement } = packet;
  const { type, height, round, prepared } = statement;
  // Accept a statement only from its signer. Otherwise a Byzantine peer could forward a leader's
  // PREPARE without the block, and the real proposal would be dropped as a duplicate.
  if (statement.from !== from || from === state.self) return;
  if (height > next.peer(from).height) next.updatePeer(from, { height });
  const isEarly = height === state.height + 1;
  if (isEarly && state.early.filter(([sender]) => sender === from).length < EARLY_MAX)
    state.early = [...state.early, [from, packet]];
  if (height < state.height && type === "CHANGE") sendHead(next, from);
  if (height !== state.height || !next.isMember(from) || prepared >= round) return;
  const known = heardFrom(next, from, type);
  if (known !== undefined && (known.round > round || known.signature === statement.signature))
    return;
  if (!isGenuine(next, statement)) return;
  if (known?.round === round)
    return void next.effects.push({ kind: "equivocation", peer: from, pair: [known, statement] });
  keep(next, statement);
  next.updatePeer(from, { newest: statement });
  if (packet.kind === "proposal") onProposal(next, packet);
  else if (type === "CHANGE" && next.leaderOf(round) === state.self) {
    const { lock } = packet;
    if (lock !== null && provesLock(next, statement, lock))
      state.locks = new Map(state.locks).set(from, lock);
  }
}

/**
 * Applies every protocol rule that is enabled at the current height.
 * @returns the height's block once it is final, or null
 */
function advance(next: Transition): Certified | null {
  const { state, context } = next;
  reviewStanding(next);
  if (context.lastBlock) return findLastBlock(next, context.lastBlock.hash);
  // This runs after every packet, and `hasWork` may query the host's database, so ask it last.
  if (state.activeMs === null && isBlockNeeded(next)) state.activeMs = context.nowMs;
  if (state.activeMs === null) return null;
  // Ask the peers for a block even without work of our own. Otherwise a faulty peer could start
  // only this trustee's timer, and make it leave the round before the leader knows that a block is
  // wanted.
  const isUnheard = state.proposal === null && !state.hasWanted;
  const dueMs = Math.max(state.activeMs, context.pacedUntilMs ?? 0);
  if (isUnheard && next.waitUntil(dueMs + TIMES.want) === "over") {
    state.hasWanted = true;
    sendHead(next, null, true);
  }
  const maySign = state.standing === "signing" && next.isMember(state.self) && !context.isHalted;
  if (maySign && findFinal(next) === null) {
    changeRounds(next);
    if (next.leaderOf(state.round) === state.self) propose(next, state.activeMs);
    prepare(next);
    commit(next);
  }
  return findFinal(next);
}

function isBlockNeeded(next: Transition): boolean {
  return next.state.heard.length > 0 || waitingRejoins(next).length > 0 || next.context.hasWork();
}

/**
 * Returns the block that ends this log, if it is this trustee's locked or proposed block. Otherwise
 * returns null, and the block must be fetched.
 */
function findLastBlock(next: Transition, hash: string): Certified | null {
  const known = [journalOf(next).lock?.block, next.state.proposal?.block];
  const block = known.find((one) => one && hashOf(one) === hash);
  return block ? { block, statements: [] } : null;
}

function skip(next: Transition, { height, parent, proposedAt }: Skipped): void {
  const { state } = next;
  assert(
    height > (state.journal?.height ?? 0) || state.journal?.statements.length === 0,
    "a snapshot leads past all that was signed",
  );
  Object.assign(state, newHeight(), { height, parent, early: [], fetched: null, asked: null });
  for (const peer of state.peers.keys()) next.updatePeer(peer, { shunnedUntilMs: -Infinity });
  // Send a heartbeat now. A skipped block may have included this trustee's rejoin nonce, so the
  // peers need to receive the nonce again.
  state.heartbeatMs = -Infinity;
  onOwnBlock(next, proposedAt);
}

function finalize(next: Transition, final: Certified): void {
  const { state } = next;
  const { block } = final;
  timeBlock(next, final);
  Object.assign(state, newHeight(), { height: block.height + 1, parent: hashOf(block) });
  state.committee = null;
  next.effects.push({ kind: "final", final });
  applyRejoins(next, block);
}
