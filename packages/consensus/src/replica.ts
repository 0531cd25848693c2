import { assert, assertNever, type PeerId } from "@quorate/core";
import type { Certified, Committee, Packet, PacketOf, Statement } from "./messages.ts";
import { hashOf, signedText } from "./messages.ts";
import type { Context, Effect, Journal, Replica } from "./state.ts";
import { emptyJournal, newHeight, TIMES, Turn } from "./state.ts";
import {
  beginRejoin,
  catchUp,
  onFinals,
  onHead,
  onRecall,
  reviewStanding,
  sendHead,
  takeFetched,
} from "./sync.ts";

export type Event =
  /** Time has passed, or the answers of the context have changed. */
  | { readonly kind: "tick" }
  | { readonly kind: "connected"; readonly peer: PeerId }
  | { readonly kind: "packet"; readonly from: PeerId; readonly packet: Packet }
  /** The final block is executed. These are the trustees of the next one. */
  | { readonly kind: "executed"; readonly committee: Committee };

export interface Step {
  readonly state: Replica;
  readonly effects: readonly Effect[];
  /** When the next tick is due. */
  readonly dueMs: number;
}

/** A proposal or a PREPARE, a COMMIT, and CHANGEs. */
const EARLY_MAX = 4;

/** A trustee at its start, with what its disk holds. It counts its own statements again. */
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
 * PBFT, one block at a time, with a new leader for each block and each round. Pure: the same
 * state, event and answers of the context give the same step. @see rfc-011, tla/Consensus.tla
 */
export function step(before: Replica, event: Event, context: Context): Step {
  const committee = event.kind === "executed" ? event.committee : before.committee;
  assert(committee !== null, "a final block is executed before anything else");
  const turn = new Turn(before, committee, context);
  const { state, effects } = turn;
  if (event.kind === "packet") receive(turn, event.from, event.packet);
  else if (event.kind === "connected") sendHead(turn, event.peer);
  else if (event.kind === "executed") {
    state.early = [];
    for (const [from, packet] of before.early) receive(turn, from, packet);
  }
  const final = takeFetched(turn) ?? advance(turn);
  if (final !== null) finalize(turn, final);
  else catchUp(turn);
  if (turn.hasCome(state.heartbeatMs + TIMES.heartbeat)) {
    state.heartbeatMs = context.nowMs;
    sendHead(turn, null);
  }
  return { state, effects, dueMs: Math.min(turn.dueMs, state.heartbeatMs + TIMES.heartbeat) };
}

function receive(turn: Turn, from: PeerId, packet: Packet): void {
  switch (packet.kind) {
    case "statement":
    case "proposal":
      return onStatement(turn, from, packet);
    case "head":
      return onHead(turn, from, packet);
    case "recall":
      return onRecall(turn, from, packet);
    case "fetch":
      return void turn.effects.push({ kind: "serve", to: from, height: packet.height });
    case "finals":
      return onFinals(turn, from, packet.finals);
    default:
      return assertNever(packet);
  }
}

type Signed = PacketOf<"statement"> | PacketOf<"proposal">;

function onStatement(turn: Turn, from: PeerId, packet: Signed): void {
  const [{ state }, { statement }] = [turn, packet];
  const { type, height, round, prepared } = statement;
  // Else a liar could pass a leader's PREPARE on without its block, and the real one would be a repetition.
  if (statement.from !== from || from === state.self) return;
  if (height > turn.peer(from).height) turn.note(from, { height });
  const isEarly = height === state.height + 1;
  if (isEarly && state.early.filter(([sender]) => sender === from).length < EARLY_MAX)
    state.early = [...state.early, [from, packet]];
  if (height < state.height && type === "CHANGE") sendHead(turn, from);
  if (height !== state.height || !turn.isMember(from) || prepared >= round) return;
  const known = statementOf(turn, from, type);
  if (known !== undefined && (known.round > round || known.signature === statement.signature))
    return;
  if (!turn.isGenuine(statement)) return;
  if (known?.round === round)
    return void turn.effects.push({ kind: "equivocation", peer: from, pair: [known, statement] });
  hear(turn, statement);
  turn.note(from, { newest: statement });
  if (packet.kind === "proposal") onProposal(turn, packet);
  else if (type === "CHANGE" && turn.leaderOf(round) === state.self) {
    const { lock } = packet;
    if (lock !== null && isLockOf(turn, statement, lock))
      state.locks = new Map(state.locks).set(from, lock);
  }
}

const statementOf = ({ state }: Turn, from: PeerId, type: Statement["type"]) =>
  state.heard.find((one) => one.from === from && one.type === type);

const replacing = (all: readonly Statement[], one: Statement): Statement[] => [
  ...all.filter(({ from, type }) => from !== one.from || type !== one.type),
  one,
];

function hear({ state }: Turn, statement: Statement): void {
  state.heard = replacing(state.heard, statement);
}

const names = (change: Statement, { block, statements }: Certified): boolean =>
  change.prepared === statements[0]?.round && change.hash === hashOf(block);

const isLockOf = (turn: Turn, change: Statement, lock: Certified): boolean =>
  names(change, lock) && turn.isQuorum(lock.statements, "PREPARE", change.hash);

const highestOf = (changes: readonly Statement[]): Statement | undefined =>
  changes.toSorted((a, b) => b.prepared - a.prepared).find(({ prepared }) => prepared > 0);

/**
 * If a block is final in some round, c trustees had it locked. Any c CHANGEs of a later round
 * include an honest one of them. So the highest lock among them is that block.
 */
function onProposal(turn: Turn, proposal: PacketOf<"proposal">): void {
  const { state, context } = turn;
  const { statement, block, changes, prepares } = proposal;
  const { type, round, from, hash } = statement;
  if (type !== "PREPARE" || from !== turn.leaderOf(round) || hash !== hashOf(block)) return;
  if (block.height !== state.height || block.parent !== state.parent) return;
  if (round <= (state.proposal?.statement.round ?? 0)) return;
  if (round > 1 && (changes[0]?.round !== round || !turn.isQuorum(changes, "CHANGE"))) return;
  const highest = round > 1 ? highestOf(changes) : undefined;
  const isValid =
    highest === undefined
      ? block.proposer === from && context.isValid(block)
      : highest.prepared < round && isLockOf(turn, highest, { block, statements: prepares });
  if (!isValid) return;
  // Also that of an earlier round: its COMMITs may still come.
  state.proposal = proposal;
  state.proposedMs = context.nowMs;
  if (round > state.round) [state.round, state.timerMs] = [round, null];
}

/** Does all that is due at this height. @returns its block, once that is final */
function advance(turn: Turn): Certified | null {
  const { state, context } = turn;
  reviewStanding(turn);
  const hasWork = context.hasWork();
  if (hasWork || state.heard.length > 0 || rejoinsOf(turn).length > 0)
    state.activeMs ??= context.nowMs;
  if (state.activeMs === null) return null;
  const isUnheard = hasWork && state.proposal === null && !state.hasWanted;
  if (isUnheard && turn.hasCome(state.activeMs + TIMES.want)) {
    state.hasWanted = true;
    sendHead(turn, null);
  }
  if (state.standing === "signing" && turn.isMember(state.self) && finalOf(turn) === null) {
    while (changeRound(turn));
    if (turn.leaderOf(state.round) === state.self) propose(turn, state.activeMs);
    vote(turn);
  }
  return finalOf(turn);
}

const rejoinsOf = (turn: Turn): string[] =>
  turn.committee.flatMap((peer) => turn.peer(peer).rejoin ?? []);

const ofType = ({ state }: Turn, wanted: Statement["type"]): Statement[] =>
  state.heard.filter(({ type }) => type === wanted);

const journalOf = ({ state: { journal, height } }: Turn): Journal =>
  journal?.height === height ? journal : emptyJournal(height);

/** The only place that signs. Each type is signed once a round, and rounds only grow. */
function sign(
  turn: Turn,
  fields: Pick<Statement, "type" | "hash" | "prepared">,
  kept: (statement: Statement) => Partial<Journal>,
): Statement {
  const [{ log, self: from, height, round }, journal] = [turn.state, journalOf(turn)];
  const isNew = (one: Statement) => one.round + Number(one.type === fields.type) <= round;
  assert(journal.statements.every(isNew), "no statement contradicts the journal");
  const unsigned = { ...fields, height, round, from };
  const statement = { ...unsigned, signature: turn.context.sign(signedText(log, unsigned)) };
  const statements = replacing(journal.statements, statement);
  turn.persist({ ...journal, statements, ...kept(statement) });
  hear(turn, statement);
  return statement;
}

/**
 * No trustee runs ahead. A round's timer runs only once c trustees have asked for that round or a later
 * one. With N − c + 1 beyond its own round, a trustee joins them. So honest ones stay within a round.
 * @returns whether the round has changed
 */
function changeRound(turn: Turn): boolean {
  const { state, context, quorum } = turn;
  const asked = ofType(turn, "CHANGE").map(({ round }) => round);
  asked.sort((a, b) => b - a);
  const hasBegun = Math.max(1, asked[quorum - 1] ?? 0, state.proposal?.statement.round ?? 0);
  if (hasBegun >= state.round) state.timerMs ??= context.nowMs;
  const leader = turn.leaderOf(state.round) ?? state.self;
  const isAway = leader !== state.self && !context.isConnected(leader);
  const roundMs = Math.min(TIMES.round * 1.5 ** (state.round - 1), TIMES.roundMax);
  const waitMs = isAway && state.proposal?.statement.round !== state.round ? 0 : roundMs;
  const isOver = state.timerMs !== null && turn.hasCome(state.timerMs + waitMs);
  const next = Math.max(state.round + Number(isOver), asked[turn.committee.length - quorum] ?? 0);
  const isNew = next > state.round;
  const { lock } = journalOf(turn);
  if (isNew) {
    [state.round, state.timerMs, state.resentMs] = [next, null, -Infinity];
    const [prepared, hash] = [lock?.statements[0]?.round ?? 0, lock ? hashOf(lock.block) : ""];
    sign(turn, { type: "CHANGE", hash, prepared }, () => ({}));
  }
  const statement = statementOf(turn, state.self, "CHANGE");
  if (statement !== undefined && turn.hasCome(state.resentMs + TIMES.resend)) {
    state.resentMs = context.nowMs;
    turn.hasCome(state.resentMs + TIMES.resend);
    for (const peerId of turn.committee) {
      const shown = peerId === turn.leaderOf(statement.round) ? lock : null;
      if (peerId !== state.self) turn.send(peerId, { kind: "statement", statement, lock: shown });
    }
  }
  return isNew;
}

function propose(turn: Turn, activeMs: number): void {
  const { state, context } = turn;
  const { self, round, height, parent } = state;
  if (statementOf(turn, self, "PREPARE")?.round === round) return;
  const lockOf = (change: Statement): Certified | null => {
    const lock = change.from === self ? journalOf(turn).lock : state.locks.get(change.from);
    return lock && names(change, lock) ? lock : null;
  };
  // A CHANGE that claims a lock and does not show it must not hold up the round.
  const changes = ofType(turn, "CHANGE")
    .filter((one) => one.round === round && (one.prepared === 0 || lockOf(one) !== null))
    .slice(0, turn.quorum);
  const dueMs = Math.max(activeMs + TIMES.gather, state.proposedMs + TIMES.pace);
  if (round === 1 ? !turn.hasCome(dueMs) : changes.length < turn.quorum) return;
  const highest = highestOf(changes);
  const lock = highest && lockOf(highest);
  const own = () => ({ rejoins: rejoinsOf(turn), payload: context.payload() });
  const block = lock?.block ?? { height, parent, proposer: self, ...own() };
  const shown = { kind: "proposal", block, changes, prepares: lock?.statements ?? [] } as const;
  const fields = { type: "PREPARE", hash: hashOf(block), prepared: 0 } as const;
  const statement = sign(turn, fields, (own) => ({ proposal: { ...shown, statement: own } }));
  state.proposal = { ...shown, statement };
  state.proposedMs = context.nowMs;
  turn.send(null, state.proposal);
}

/** PREPAREs the round's proposal, and COMMITs it once c trustees have. */
function vote(turn: Turn): void {
  const { self, round, proposal } = turn.state;
  if (proposal?.statement.round !== round) return;
  const { hash } = proposal.statement;
  const cast = (type: "PREPARE" | "COMMIT", kept: Partial<Journal>): void => {
    if (statementOf(turn, self, type)?.round === round) return;
    const statement = sign(turn, { type, hash, prepared: 0 }, () => kept);
    turn.send(null, { kind: "statement", statement, lock: null });
  };
  cast("PREPARE", { proposal });
  const statements = quorumFor(turn, "PREPARE", { round, hash });
  if (statements !== null) cast("COMMIT", { lock: { block: proposal.block, statements } });
}

function quorumFor(turn: Turn, type: Statement["type"], at: Pick<Statement, "round" | "hash">) {
  const same = ofType(turn, type).filter(
    ({ round, hash }) => round === at.round && hash === at.hash,
  );
  return same.length < turn.quorum ? null : same.slice(0, turn.quorum);
}

/** c COMMITs of one round make a block final, whichever round this trustee is in. Without the block it catches up. */
function finalOf(turn: Turn): Certified | null {
  const blocks = [turn.state.proposal?.block, journalOf(turn).lock?.block];
  for (const commit of ofType(turn, "COMMIT")) {
    const statements = quorumFor(turn, "COMMIT", commit);
    const block = statements && blocks.find((one) => one && hashOf(one) === commit.hash);
    if (statements && block) return { block, statements };
  }
  return null;
}

/**
 * A trustee has signed at a height only after the one before was final. A block with its new nonce
 * was made after that, so from the next height on it contradicts nothing.
 */
function finalize(turn: Turn, final: Certified): void {
  const [{ state }, { block }] = [turn, final];
  Object.assign(state, newHeight(), { height: block.height + 1, parent: hashOf(block) });
  state.committee = null;
  turn.effects.push({ kind: "final", final });
  for (const [peer, { rejoin }] of state.peers)
    if (rejoin !== null && block.rejoins.includes(rejoin)) turn.note(peer, { rejoin: null });
  if (state.standing === "rejoining" && block.rejoins.includes(state.nonce)) {
    state.standing = "signing";
    turn.persist(emptyJournal(state.height));
  }
  // Peers forget its statements when they restart. Its own blocks still show that the journal is older.
  if (block.proposer === state.self && block.height > (state.journal?.height ?? 0))
    beginRejoin(turn);
}
