import { createPrivateKey, createPublicKey, type KeyObject, sign, verify } from "node:crypto";
import {
  type Charter,
  type ClusterId,
  DEFAULT_RULES,
  type DecideInput,
  decide,
  type Epoch,
  hash,
  makeCharter,
  parseBytes32,
  parseClusterId,
  parseEpoch,
  parseEvmAddress,
  parseNodeId,
  peerIdOf,
  type Receipt,
  type Rules,
  refusedMessageHash,
  signFrame,
  signReceipt,
  type Trustee,
  type TxId,
  type TxWrites,
  unwrap,
  utf8,
  type Value,
  type VerifiedVote,
  type Verify,
  verifyFrame,
} from "@quorate/core";
import type {
  ChangeSet,
  CommitOutcome,
  StandaloneViolation,
  TallyStore,
  TxCommit,
  VersionedSnapshot,
} from "@quorate/ports";
import { txIdOf, valueOf } from "../builders.ts";
import { nodeEd25519 } from "../node-ed25519.ts";
import type { TallyClient } from "../simulation/sim-tally-client.ts";

/** One store, empty at first, as one test sees it. */
export interface TallyWorld {
  readonly clusterId: ClusterId;
  /** Another client of the same store, started. */
  client(): Promise<TallyClient>;
  /** Ends a client as a crash would: its leases are not revoked, they run out. */
  crash(client: TallyClient): Promise<void>;
  /** Lets time pass for leases; a real store's clock needs no help. */
  pass(ms: number): Promise<void>;
  /** Makes the client's next commit take effect and lose its reply. */
  loseNextReply(client: TallyClient): Promise<void>;
  /** Stops the servers and starts them again on the same data. */
  restart(): Promise<void>;
  /** Takes one charter away, or, for null, all of them and the epoch key: whoever reaches the store can. */
  loseCharters(epoch: Epoch | null): Promise<void>;
  /** Writes a key under the cluster that nobody can read. */
  writeUnreadable(): Promise<void>;
  close(): Promise<void>;
}

export const SEVEN: Value = valueOf(7);
export const EIGHT: Value = valueOf(8);
export const NINE: Value = valueOf(9);
export const NOW_MS: number = Date.UTC(2026, 0, 1);
const DEADLINE_MS = 20_000;
const VOTES_PER_FRAME = 16;
// PKCS#8 of an Ed25519 seed, up to the seed itself (RFC 8410).
const PKCS8_PREFIX = Buffer.from("302e020100300506032b657004220420", "hex");

const testVerify: Verify = (key, message, signature) => nodeEd25519.verify(key, message, signature);

export interface Member {
  readonly trustee: Trustee;
  readonly key: KeyObject;
}

/** Deterministic trustees with real keys, and votes that really verify. */
export class TallyFixture {
  readonly clusterId: ClusterId;
  /** The first ones are trustees of `charter`; the others may come later. */
  readonly members: readonly Member[];
  /** The cluster's first: more than half of its trustees must agree. */
  readonly charter: Charter;
  readonly #publicKeys = new Map<string, KeyObject>();

  constructor(
    clusterId: ClusterId,
    size: number,
    { newcomers = 0, rules }: { readonly newcomers?: number; readonly rules?: Partial<Rules> } = {},
  ) {
    this.clusterId = clusterId;
    this.members = Array.from({ length: size + newcomers }, (_, index) => {
      const seed = hash(utf8(`tally fixture ${index}`));
      const der = Buffer.concat([PKCS8_PREFIX, seed]);
      const key = createPrivateKey({ key: der, format: "der", type: "pkcs8" });
      const spki = createPublicKey(key).export({ format: "der", type: "spki" });
      const publicKey = Uint8Array.from(spki.subarray(-32));
      const trustee: Trustee = {
        nodeId: unwrap(parseNodeId(`node-${String(index).padStart(3, "0")}`)),
        peerId: peerIdOf(publicKey),
        publicKey,
        evmAddress: unwrap(parseEvmAddress(`0x${String(index + 1).padStart(40, "0")}`)),
      };
      this.#publicKeys.set(Buffer.from(publicKey).toString("hex"), createPublicKey(key));
      return { trustee, key };
    });
    this.charter = unwrap(
      makeCharter({
        clusterId,
        chainId: 31_337,
        epoch: unwrap(parseEpoch(1)),
        previous: unwrap(parseBytes32(`0x${"5a".repeat(32)}`)),
        threshold: Math.floor(size / 2) + 1,
        trustees: this.members.slice(0, size).map(({ trustee }) => trustee),
        rules: { ...DEFAULT_RULES, ...rules },
        validUntilSeconds: 0,
      }),
    );
  }

  /** The charter that follows, with these trustees by index. */
  next(before: Charter, members: readonly number[], threshold: number): Charter {
    return unwrap(
      makeCharter({
        ...before,
        epoch: unwrap(parseEpoch(before.epoch + 1)),
        previous: before.fingerprint,
        threshold,
        trustees: members.map((index) => this.#member(index).trustee),
      }),
    );
  }

  /** A receipt that really verifies. @param index which trustee refused */
  receipt(index: number, sequence: number, issuedAtMs: number = NOW_MS): Receipt {
    const { trustee, key } = this.#member(index);
    return signReceipt(
      {
        clusterId: this.clusterId,
        nodeId: trustee.nodeId,
        peerId: trustee.peerId,
        sequence,
        runStartedAtMs: NOW_MS - 60_000,
        issuedAtMs,
        reason: "malformed",
        count: 1,
        firstAtMs: issuedAtMs,
        lastAtMs: issuedAtMs,
        messageHash: refusedMessageHash(utf8(`message ${index} ${sequence}`)),
        txId: null,
        voter: null,
        author: trustee.peerId,
        forwarder: null,
      },
      (message) => Uint8Array.from(sign(null, message, key)),
    );
  }

  /** The commit of votes that change something, as decided on this snapshot by a writer that knows of no ban. */
  commitOn(
    { snapshot, version }: Omit<VersionedSnapshot, "revision">,
    votes: readonly VerifiedVote[],
  ): TxCommit {
    const context = { set: this.charter, bans: new Map(), verify: this.verify };
    const { writes } = decide(snapshot, { votes, nowMs: NOW_MS, deadlinePassed: false }, context);
    return { version, writes: writes ?? fail() };
  }

  #member(index: number): Member {
    return this.members[index] ?? fail();
  }

  /** @param index which trustee votes */
  vote(index: number, txId: TxId, value: Value, charter: Charter = this.charter): VerifiedVote {
    const [only] = this.#votes(this.#member(index), [txId], value, charter);
    return only ?? fail();
  }

  /** Every trustee's vote for `value` on each transaction, many under one signature. */
  votesOn(txIds: readonly TxId[], value: Value): ReadonlyMap<TxId, readonly VerifiedVote[]> {
    const byTx = new Map<TxId, VerifiedVote[]>(txIds.map((txId) => [txId, []]));
    for (const member of this.members) {
      for (let at = 0; at < txIds.length; at += VOTES_PER_FRAME) {
        const some = txIds.slice(at, at + VOTES_PER_FRAME);
        for (const vote of this.#votes(member, some, value, this.charter))
          byTx.get(vote.vote.txId)?.push(vote);
      }
    }
    return byTx;
  }

  #votes(
    { key, trustee: { nodeId } }: Member,
    txIds: readonly TxId[],
    value: Value,
    charter: Charter,
  ): readonly VerifiedVote[] {
    const { fingerprint, epoch } = charter;
    const frame = signFrame(
      txIds.map((txId) => ({
        charter: fingerprint,
        epoch,
        txId,
        value,
        nodeId,
        issuedAtMs: NOW_MS,
      })),
      (message) => Uint8Array.from(sign(null, message, key)),
    );
    return unwrap(verifyFrame(frame, charter, this.verify));
  }

  readonly verify = (
    publicKey: Uint8Array,
    message: Uint8Array,
    signature: Uint8Array,
  ): boolean => {
    const key = this.#publicKeys.get(Buffer.from(publicKey).toString("hex"));
    return key !== undefined && verify(null, message, key, signature);
  };
}

/**
 * Reads, decides and commits until the votes are in, as the pipeline does.
 * @returns the writes that were committed; null when there was nothing to do.
 */
export async function castVotes(
  store: TallyStore,
  set: Charter,
  epochVersion: bigint,
  input: { readonly txId: TxId } & Pick<DecideInput, "votes"> & Partial<DecideInput>,
): Promise<TxWrites | null> {
  const { txId, votes, nowMs = NOW_MS, deadlinePassed = false } = input;
  let versioned = await store.read(txId);
  const bans = new Map([...(await store.readBans()).bans].map(([p, ban]) => [p, ban.grade]));
  for (let tries = 0; tries < 100; tries++) {
    const context = { set, bans, verify: testVerify };
    const { writes } = decide(versioned.snapshot, { votes, nowMs, deadlinePassed }, context);
    if (writes === null) return null;
    const [outcome] = await store.commit([{ version: versioned.version, writes }], epochVersion);
    if (outcome?.kind === "committed") return writes;
    if (outcome === undefined) throw new Error("one commit has one outcome");
    versioned = outcome.fresh;
    for (const [peer, grade] of outcome.bans) bans.set(peer, grade);
  }
  throw new Error("no commit went through in 100 tries");
}

/** Collects a watch, and waits for what should come. */
export class Watched {
  readonly sets: ChangeSet[] = [];
  readonly end: Promise<void>;
  readonly #abort = new AbortController();
  #wake: () => void = () => {};

  constructor(store: TallyStore, after: bigint) {
    this.end = store.watch(
      after,
      (set) => {
        this.sets.push(set);
        this.#wake();
      },
      { signal: this.#abort.signal },
    );
    this.end.catch(() => this.#wake());
  }

  get changes(): readonly ChangeSet["changes"][number][] {
    return this.sets.flatMap((set) => set.changes);
  }

  async until(condition: (watched: Watched) => boolean, what: string): Promise<void> {
    let late = false;
    const timer = setTimeout(() => {
      late = true;
      this.#wake();
    }, DEADLINE_MS);
    while (!condition(this)) {
      if (late) throw new Error(`the watch did not show ${what} in time`);
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    clearTimeout(timer);
  }

  async stop(): Promise<void> {
    this.#abort.abort();
    await this.end;
  }
}

export function conflictOf(
  outcome: CommitOutcome | undefined,
): Extract<CommitOutcome, { kind: "conflict" }> {
  if (outcome?.kind !== "conflict") throw new Error(`expected a conflict, got ${outcome?.kind}`);
  return outcome;
}

export const sortedRevisions = (sets: readonly ChangeSet[]): boolean =>
  sets.every((set, i) => i === 0 || set.revision > (sets[i - 1]?.revision ?? 0n));

/** A forged vote caught by its envelope; the content does not matter to a store. */
export function forgery(set: Charter): StandaloneViolation {
  const trustee = set.trustees[2] ?? fail();
  const evidence = {
    type: "INVALID_SIGNATURE",
    envelope: { from: "AA==", data: "AA==", seqno: "AA==", topic: "votes", signature: "AA==" },
  } as const;
  const common = { peerId: trustee.peerId, grade: "PROOF", evidence } as const;
  const { nodeId } = trustee;
  return {
    violation: {
      ...common,
      txId: txIdOf("tx-forged"),
      nodeId,
      type: "INVALID_SIGNATURE",
      detectedAtMs: NOW_MS,
    },
    ban: { ...common, nodeId, reason: "INVALID_SIGNATURE", bannedAtMs: NOW_MS },
  };
}

export function fail(): never {
  throw new Error("the fixture lacks what the test needs");
}

export const testClusterId = (name: string): ClusterId => unwrap(parseClusterId(name));
