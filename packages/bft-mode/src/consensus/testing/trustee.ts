import type { PeerId } from "@quorate/core";
import { expect } from "vitest";
import {
  type Block,
  type Certified,
  hashOf,
  type Packet,
  type PacketOf,
  type Statement,
  signedText,
} from "../messages.ts";
import { type Event, restore, step } from "../replica.ts";
import { type Context, type Effect, emptyJournal, type Journal, type Replica } from "../state.ts";

export const [A, B, C, D, E] = "abcde".split("") as [PeerId, PeerId, PeerId, PeerId, PeerId];
/** At height 1, C leads round 1, D round 2, A round 3 and B round 4. E is not a trustee. */
export const committee = [A, B, C, D];

export function blockBy(proposer: PeerId, payload = ""): Block {
  return { height: 1, parent: "", proposer, rejoins: [], payload };
}
export const X = blockBy(C, "x");
export const Y = blockBy(D, "y");
/** The block after X. */
export const X2: Block = { ...Y, height: 2, parent: hashOf(X) };

type Type = Statement["type"];

export function signedBy(unsigned: Omit<Statement, "signature">): Statement {
  return { ...unsigned, signature: `${unsigned.from} ${signedText("log", unsigned)}` };
}

export function say(from: PeerId, type: Type, round: number, block?: Block, prepared = 0) {
  const hash = block ? hashOf(block) : "";
  return signedBy({ type, height: block?.height ?? 1, round, hash, prepared, from });
}

/** The same statement by B, C and D, who are a quorum. */
export function all(type: Type, round: number, block?: Block): Statement[] {
  return [B, C, D].map((from) => say(from, type, round, block));
}

export function certified(type: Type, block: Block, round = 1): Certified {
  return { block, statements: all(type, round, block) };
}

export function bare(statement: Statement): PacketOf<"statement"> {
  return { kind: "statement", statement, lock: null };
}

export function proposalOf(
  from: PeerId,
  round: number,
  block: Block,
  changes: readonly Statement[] = [],
  prepares: readonly Statement[] = [],
): PacketOf<"proposal"> {
  const statement = say(from, "PREPARE", round, block);
  return { kind: "proposal", statement, block, changes, prepares };
}

export function head(height: number, change = {}): PacketOf<"head"> {
  return { kind: "head", height, wants: false, standing: "signing", nonce: "", ...change };
}

export function recall(newest: Statement | null = null): PacketOf<"recall"> {
  return { kind: "recall", nonce: "n", height: 1, newest };
}

/** The journal of A after it has prepared and locked X in round 1. */
export const LOCKED: Journal = {
  height: 1,
  statements: [say(A, "PREPARE", 1, X), say(A, "COMMIT", 1, X)],
  proposal: proposalOf(C, 1, X),
  lock: certified("PREPARE", X),
};

export const verify: Context["verify"] = (signer, text, signature) =>
  signature === `${signer} ${text}`;

export const BUSY = { hasWork: () => true };

export function offline(...peers: PeerId[]): Partial<Context> {
  return { isConnected: (peer) => peer !== A && !peers.includes(peer) };
}

interface Start extends Partial<Replica> {
  /** The peers that have answered A's start-up request. */
  readonly recalledBy?: readonly PeerId[];
  readonly host?: Partial<Context>;
}

/** Trustee A, started at height 1 and time 0. Its clock moves only when an event names a time. */
export function trustee({ recalledBy = [B, C], host, ...kept }: Start = {}) {
  const start = { log: "log", self: A, nonce: "n", height: 1, parent: "", committee };
  let state = restore({ ...start, journal: emptyJournal(1), ...kept });
  let dueMs = Infinity;
  const effects: Effect[] = [];
  const context = {
    nowMs: 0,
    sign: (text: string) => `${A} ${text}`,
    verify,
    ...offline(),
    hasWork: () => false,
    isUrgent: () => false,
    payload: () => "own",
    isValid: ({ payload }: Block) => payload !== "bad",
    ...host,
  };
  const feed = (event: Event, nowMs = context.nowMs): readonly Effect[] => {
    context.nowMs = nowMs;
    const before = structuredClone(state);
    const done = step(state, event, context as Context);
    expect(state).toEqual(before);
    ({ state, dueMs } = done);
    effects.push(...done.effects);
    return done.effects;
  };
  const hear = (from: PeerId, packet: Packet, nowMs?: number) =>
    feed({ kind: "packet", from, packet }, nowMs);
  const ofKind = <K extends Effect["kind"]>(kind: K) =>
    effects.filter((one): one is Effect & { kind: K } => one.kind === kind);
  for (const from of recalledBy) hear(from, recall());
  return {
    context,
    effects,
    feed,
    hear,
    ofKind,
    /** Delivers each statement from its signer. */
    tell: (...statements: Statement[]) => statements.flatMap((one) => hear(one.from, bare(one))),
    tick: (nowMs: number) => feed({ kind: "tick" }, nowMs),
    sent: (kind: Packet["kind"]) => ofKind("send").filter(({ packet }) => packet.kind === kind),
    signed: () => state.journal?.statements.map(({ type, round }) => `${type} ${round}`),
    state: () => state,
    dueMs: () => dueMs,
  };
}
