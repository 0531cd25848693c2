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
  verifyFrame,
} from "@quorate/core";
import type {
  ChangeSet,
  TallyStore,
  TxCommit,
  VersionedSnapshot,
  VoteSigner,
} from "@quorate/core/ports";
import { nodeVoteSigner, nodeVerify as verify } from "../node-ed25519.ts";
import { Changes } from "../stand-in.ts";
import type { TallyClient } from "../tally/tally-streams.ts";
import { fail, range, until } from "./laws.ts";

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
  /**
   * Copies the servers' data. If omitted, the laws on rollbacks are skipped.
   * @returns takes the servers back to that copy, under the same cluster id
   */
  copyData?(): Promise<() => Promise<void>>;
  /** Takes one charter away, or, for null, all of them and the epoch key: any writer can. */
  loseCharters(epoch: Epoch | null): Promise<void>;
  /** Writes a key under the cluster that nobody can read. */
  writeUnreadable(): Promise<void>;
  /** Raises the alarm NOSPACE, as a store at its quota does. Without it, its laws are skipped. */
  fill?(): Promise<void>;
  close(): Promise<void>;
}

export const NOW_MS: number = Date.UTC(2026, 0, 1);
const VOTES_PER_FRAME = 16;

export const testClusterId = (name: string): ClusterId => unwrap(parseClusterId(name));

function member(index: number): { readonly trustee: Trustee; readonly signer: VoteSigner } {
  const signer = nodeVoteSigner(hash(utf8(`tally fixture ${index}`)));
  const { publicKey } = signer;
  const nodeId = unwrap(parseNodeId(`node-${String(index).padStart(3, "0")}`));
  const evmAddress = unwrap(parseEvmAddress(`0x${String(index + 1).padStart(40, "0")}`));
  return { trustee: { nodeId, peerId: peerIdOf(publicKey), publicKey, evmAddress }, signer };
}

/** Deterministic trustees with real keys, and votes that really verify. */
export class TallyFixture {
  readonly clusterId: ClusterId;
  /** The first ones are trustees of `charter`; the others may come later. */
  readonly members: readonly ReturnType<typeof member>[];
  /** The cluster's first: more than half of its trustees must agree. */
  readonly charter: Charter;
  readonly verify = verify;

  constructor(
    clusterId: ClusterId,
    size: number,
    { newcomers = 0, rules }: { readonly newcomers?: number; readonly rules?: Partial<Rules> } = {},
  ) {
    this.clusterId = clusterId;
    this.members = range(size + newcomers).map(member);
    const charter = makeCharter({
      clusterId,
      chainId: 31_337,
      epoch: unwrap(parseEpoch(1)),
      previous: unwrap(parseBytes32(`0x${"5a".repeat(32)}`)),
      threshold: Math.floor(size / 2) + 1,
      trustees: this.members.slice(0, size).map(({ trustee }) => trustee),
      rules: { ...DEFAULT_RULES, ...rules },
      validUntilSeconds: 0,
    });
    this.charter = unwrap(charter);
  }

  trustee(index: number): Trustee {
    return (this.members[index] ?? fail()).trustee;
  }

  /** The charter that follows, with these trustees by index. */
  next(before: Charter, members: readonly number[], threshold: number): Charter {
    const follows = { epoch: unwrap(parseEpoch(before.epoch + 1)), previous: before.fingerprint };
    const trustees = members.map((index) => this.trustee(index));
    return unwrap(makeCharter({ ...before, ...follows, threshold, trustees }));
  }

  /** A receipt that really verifies. @param index which trustee refused */
  receipt(index: number, sequence: number, issuedAtMs: number = NOW_MS): Receipt {
    const { trustee, signer } = this.members[index] ?? fail();
    const { nodeId, peerId } = trustee;
    const run = {
      clusterId: this.clusterId,
      nodeId,
      peerId,
      runStartedAtMs: NOW_MS - 60_000,
    };
    const when = { sequence, issuedAtMs, firstAtMs: issuedAtMs, lastAtMs: issuedAtMs, count: 1 };
    const messageHash = refusedMessageHash(utf8(`message ${index} ${sequence}`));
    const message = { messageHash, txId: null, voter: null, author: peerId, forwarder: null };
    const body = { ...run, ...when, ...message, reason: "malformed" } as const;
    return signReceipt(body, (bytes) => signer.sign(bytes));
  }

  /** The commit of votes that change something, as decided on this snapshot by a writer that knows of no ban. */
  commitOn(
    { snapshot, version }: Omit<VersionedSnapshot, "revision">,
    votes: readonly VerifiedVote[],
  ): TxCommit {
    const context = { set: this.charter, bans: new Map(), verify };
    const { writes } = decide(snapshot, { votes, nowMs: NOW_MS, deadlinePassed: false }, context);
    return { version, writes: writes ?? fail() };
  }

  /** @param index which trustee votes */
  vote(index: number, txId: TxId, value: Value, charter: Charter = this.charter): VerifiedVote {
    return this.#votes(index, [txId], value, charter)[0] ?? fail();
  }

  /** Every trustee's vote for `value` on each transaction, many under one signature. */
  votesOn(txIds: readonly TxId[], value: Value): ReadonlyMap<TxId, readonly VerifiedVote[]> {
    const votes = [];
    for (const index of this.members.keys())
      for (let at = 0; at < txIds.length; at += VOTES_PER_FRAME)
        votes.push(...this.#votes(index, txIds.slice(at, at + VOTES_PER_FRAME), value));
    return Map.groupBy(votes, ({ vote }) => vote.txId);
  }

  #votes(index: number, txIds: readonly TxId[], value: Value, charter = this.charter) {
    const { trustee, signer } = this.members[index] ?? fail();
    const under = { charter: charter.fingerprint, epoch: charter.epoch, nodeId: trustee.nodeId };
    const votes = txIds.map((txId) => ({ ...under, txId, value, issuedAtMs: NOW_MS }));
    const frame = signFrame(votes, (bytes) => signer.sign(bytes));
    return unwrap(verifyFrame(frame, charter, verify));
  }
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
    const context = { set, bans, verify };
    const { writes } = decide(versioned.snapshot, { votes, nowMs, deadlinePassed }, context);
    if (writes === null) return null;
    const commit = { version: versioned.version, writes };
    const [outcome = fail()] = await store.commit([commit], epochVersion);
    if (outcome.kind === "committed") return writes;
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
  readonly #arrivals = new Changes();

  constructor(store: TallyStore, after: bigint) {
    const collect = (set: ChangeSet): void => {
      this.sets.push(set);
      this.#arrivals.note();
    };
    this.end = store.watch(after, collect, { signal: this.#abort.signal });
    // A failure is thrown by `stop`, or read from `end`.
    this.end.catch(() => {});
  }

  get changes(): ChangeSet["changes"] {
    return this.sets.flatMap((set) => set.changes);
  }

  until(condition: (watched: Watched) => boolean, what: string): Promise<void> {
    return until(this.#arrivals, () => condition(this), what);
  }

  async stop(): Promise<void> {
    this.#abort.abort();
    await this.end;
  }

  /** Ends the watch once so many revisions have come. */
  async take(count: number): Promise<this> {
    await this.until(({ sets }) => sets.length >= count, `${count} revisions`);
    await this.stop();
    return this;
  }
}
