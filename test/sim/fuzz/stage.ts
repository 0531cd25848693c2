import {
  decodeVote,
  orderSignatures,
  type PeerId,
  signingDigest,
  type Verify,
  verifyVote,
} from "@quorate/core";
import type {
  ChangeSet,
  CharterProposals,
  Gossip,
  GossipMessage,
  GossipRefusalListener,
  GossipValidator,
  GossipVerdict,
  SignatureExchange,
  TallyStore,
} from "@quorate/core/ports";
import type { TrusteeNode } from "@quorate/engine";
import { verifyEd25519 } from "@quorate/platform/crypto";
import {
  MemoryTallyStore,
  memoryLogger,
  memoryMetrics,
  quietMetrics,
  SharedTally,
  SimClock,
  testCertifier,
  testRecover,
} from "@quorate/testkit";
import { etcdMode, SimCluster } from "@quorate/testkit/cluster";
import { offlineRouter } from "../../../packages/node/src/network/testing/offline-router.ts";
import { heldProofOf, rawProofOf } from "../../kit/signed-bytes.ts";
import { type FuzzCase, readProof } from "./fuzz-case.ts";
import { Broken, must, Oracle } from "./oracle.ts";
import {
  BYZANTINE,
  byzantine,
  epochOf,
  evmAddressOf,
  HONEST,
  honest,
  type Person,
  personOf,
  seal,
  TOPIC,
} from "./people.ts";

export const START_MS = 1_750_000_000_000;

/** All that a node asks of etcd. */
export type NodeStore = TallyStore & SignatureExchange & CharterProposals;

/** Other parts in place of the real ones: how the tests show that the fuzzer sees. */
export interface Sabotage {
  readonly verify?: (real: Verify) => Verify;
  readonly store?: (real: NodeStore) => NodeStore;
  /** Comes between the network and the node. */
  readonly door?: (message: GossipMessage, real: () => GossipVerdict) => GossipVerdict;
}

/** Whose signatures put each next charter in force: the honest trustees are as many as must. */
const APPROVERS = Array.from({ length: HONEST }, (_, i) => evmAddressOf(honest(i)));
const RECOVER = testRecover(APPROVERS);

/** A gossip that carries nothing: the fuzzer hands the node its messages, directly or through the real router. */
function offlineNetwork() {
  const banned = new Set<PeerId>();
  let authors: readonly PeerId[] = [];
  let refused: GossipRefusalListener = () => {};
  let validator: GossipValidator = () => "IGNORE";
  const nothing = async (): Promise<void> => {};
  const gossip: Gossip = {
    localPeerId: honest(0).peerId,
    start: nothing,
    stop: nothing,
    waitForPeers: nothing,
    setAddresses: () => {},
    setValidator: (given) => void (validator = given),
    setAuthors: (given) => void (authors = given),
    onRefused: (given) => void (refused = given),
    publish: async () => ({ recipients: 0 }),
    ban: (peer) => void banned.add(peer),
    unban: (peer) => void banned.delete(peer),
    status: () => ({ listening: [], connections: [], mesh: [], subscribers: [] }),
  };
  const router = offlineRouter(honest(0).seed, {
    topic: TOPIC,
    isBanned: (peer) => banned.has(peer),
    isShut: (peer) => banned.has(peer),
    isAuthor: (peer) => authors.includes(peer),
    onRefused: (refusal) => refused(refusal),
    onDuplicate: () => {},
  });
  return { gossip, router, judge: (message: GossipMessage) => validator(message) };
}

/**
 * One real node (admission, pipeline, accusations, response, receipts, as `TrusteeNode` puts them
 * together) on a tally in memory, with an oracle that hears every change of the tally.
 */
export class Stage {
  readonly clock: SimClock;
  readonly oracle = new Oracle();
  readonly shared: SharedTally;
  readonly #store: MemoryTallyStore;
  readonly #cluster: SimCluster;
  readonly #node: TrusteeNode;
  readonly #network = offlineNetwork();
  readonly #logger = memoryLogger({ recordsMax: 50 });
  readonly #metrics = memoryMetrics();
  readonly #ended = new AbortController();
  readonly #sabotage: Sabotage;
  readonly #verify: Verify;
  #sequence = 0n;
  #broken: unknown = null;
  #seenErrors = 0;
  epoch = 1;

  private constructor(startMs: number, sabotage: Sabotage) {
    this.clock = new SimClock({ startMs });
    this.shared = new SharedTally({ clock: this.clock });
    this.#store = new MemoryTallyStore(this.shared, { clock: this.clock });
    this.#sabotage = sabotage;
    const real = verifyEd25519;
    this.#verify = sabotage.verify?.(real) ?? real;
    this.#cluster = new SimCluster({
      mode: etcdMode,
      keys: { set: epochOf(1).set, nodes: [], verify: this.#verify, recover: RECOVER },
      settings: { endpoints: 2, frameIntervalMs: 25, presenceTtlSeconds: 3_600 },
      clock: this.clock,
      chain: { finalizedDepth: 0 },
    });
    this.#node = this.#makeNode();
  }

  static async open(sabotage: Sabotage, epoch = 1, startMs = START_MS): Promise<Stage> {
    const stage = new Stage(startMs, sabotage);
    await stage.#store.initCluster(epochOf(1).set);
    await stage.#node.start();
    stage.#countRefusals();
    void stage.#listen();
    process.on("unhandledRejection", stage.#onRejection);
    for (let next = 2; next <= epoch; next++) await stage.nextEpoch();
    await stage.settle(1);
    return stage;
  }

  /** Byzantine trustees in force that are still heard. */
  get atLarge(): readonly Person[] {
    const all = Array.from({ length: BYZANTINE }, (_, i) => byzantine(this.epoch, i));
    return all.filter(({ peerId }) => !this.oracle.banned.has(peerId));
  }

  /** An operator puts others in the place of the Byzantine trustees. */
  async nextEpoch(): Promise<void> {
    this.epoch++;
    this.oracle.epochsMade = this.epoch;
    const charter = epochOf(this.epoch).set;
    const digest = signingDigest(charter.fingerprint, this.#cluster.chain.domain);
    const signatures = orderSignatures(
      new Map(APPROVERS.map((address) => [address, testCertifier(address).sign(digest)])),
    );
    this.#cluster.chain.putInForce(charter);
    const { epochVersion } = await this.#store.readConfig();
    const changed = await this.#store.advanceCharter({ charter, signatures }, epochVersion);
    must(changed === "changed", "the stage changes its trustees", changed);
    await this.settle(1);
  }

  /** Runs one input through the real path, and all laws after it. @throws Broken, or what the code threw */
  async run(input: FuzzCase, thenMs: number): Promise<GossipVerdict | "PASSED" | "REFUSED"> {
    const result = await this.#enter(input);
    await this.settle(thenMs);
    return result;
  }

  /** Lets time pass, and looks at what has come of it. */
  async settle(ms: number): Promise<void> {
    await this.clock.advance(ms);
    this.#check();
  }

  /** The collections in which the store in memory keeps what it was given. */
  twins(): readonly object[] {
    return Object.values(this.shared).filter((one) => one instanceof Map || one instanceof Set);
  }

  /** Stops the node and balances its books. */
  async close(): Promise<void> {
    await this.settle(5_000);
    const { pendingVotes } = this.#node;
    must(pendingVotes === 0, "no vote stays pending", `${pendingVotes} do`);
    this.#checkCounts();
    await Promise.all([this.#node.stop(), this.clock.advance(2_000)]);
    this.#check();
    const { refusals, receipts } = this.oracle;
    must(refusals === receipts, "every refusal is in a receipt", `${refusals}, but ${receipts}`);
  }

  /** Ends the stage, closed or not. */
  async discard(): Promise<void> {
    process.off("unhandledRejection", this.#onRejection);
    this.#ended.abort();
    await this.#store.stop();
  }

  #makeNode(): TrusteeNode {
    const self = honest(0);
    const { nodeId } = epochOf(1).set.trustees.find(({ peerId }) => peerId === self.peerId)!;
    const store = this.#sabotage.store?.(this.#store) ?? this.#store;
    const { node } = this.#cluster.assemble(
      { ...self, nodeId, certifier: testCertifier(evmAddressOf(self)) },
      { store },
      {
        gossip: this.#network.gossip,
        // The node has no peers, and so no pre-votes.
        preVoteLink: { startId: 1, listen: () => {}, isConnected: () => false, send: () => {} },
        logger: this.#logger,
        // Counters only: a run of 100,000 frames observes too much to keep.
        metrics: { ...quietMetrics, counter: (options) => this.#metrics.counter(options) },
        onFatal: (error) => this.#fail(error),
      },
    );
    return node;
  }

  #countRefusals(): void {
    const node = this.#node;
    // Counted here as well, beside the book itself: its books are what is checked.
    const refuse = node.receipts.refuse.bind(node.receipts);
    node.receipts.refuse = (refusal) => {
      this.oracle.refusals++;
      return refuse(refusal);
    };
  }

  async #listen(): Promise<void> {
    const onChanges = async ({ changes }: ChangeSet): Promise<void> => {
      try {
        for (const change of changes) this.oracle.change(change);
      } catch (error) {
        this.#fail(error);
      }
    };
    const { signal } = this.#ended;
    await this.#store.watch(0n, onChanges, { signal }).catch(() => {});
  }

  readonly #onRejection = (reason: unknown): void =>
    this.#fail(new Broken("no rejection is left unhandled", String(reason)));

  #fail(error: unknown): void {
    this.#broken ??= error;
  }

  #check(): void {
    if (this.#broken !== null) throw this.#broken;
    const errors = this.#logger.records.filter(({ level }) => level === "error");
    const last = errors.at(-1);
    const cause = last?.fields["error"];
    const said = `${last?.message} ${cause instanceof Error ? cause.stack : ""}`;
    must(errors.length <= this.#seenErrors, "nothing fails inside the node", said);
    this.#seenErrors = errors.length;
  }

  async #enter(input: FuzzCase): Promise<GossipVerdict | "PASSED" | "REFUSED"> {
    if (input.target === "proof") return this.#enterProof(input.bytes);
    const forwarder = personOf(input.forwarder).peerId;
    if (input.target === "frame") {
      const author = personOf(input.author);
      const { seqno: sequenceNumber, ...sealed } = seal(author, input.bytes, ++this.#sequence);
      const envelope = { ...sealed, sequenceNumber };
      const message = {
        topic: TOPIC,
        data: input.bytes,
        author: author.peerId,
        forwarder,
        envelope,
      };
      return this.#judge(message);
    }
    let last: GossipVerdict | "REFUSED" = "REFUSED";
    for (const message of await this.#network.router.read(forwarder, input.bytes)) {
      this.oracle.envelope(message);
      last = this.#judge(message);
    }
    return last;
  }

  #judge(message: GossipMessage): GossipVerdict {
    const refusalsBefore = this.oracle.refusals;
    const duplicatesBefore = this.#duplicates();
    const real = (): GossipVerdict => {
      const verdict = this.#network.judge(message);
      must(typeof verdict === "string", "a verdict is given at once", "it is a promise");
      return verdict;
    };
    const verdict = this.#sabotage.door?.(message, real) ?? real();
    this.oracle.verdict(verdict, message);
    const refused = this.oracle.refusals - refusalsBefore;
    const due = verdict === "ACCEPT" || this.#duplicates() > duplicatesBefore ? 0 : 1;
    must(refused === due, "a refused message is noted once", `${verdict}: ${refused} times`);
    return verdict;
  }

  #duplicates(): number {
    return this.#metrics.value("votes_rejected_total", { reason: "duplicate" }) ?? 0;
  }

  #enterProof(bytes: Uint8Array): "PASSED" | "REFUSED" {
    const proof = readProof(bytes);
    const vote = decodeVote(proof.leaf);
    if (!vote.ok) return "REFUSED";
    const set = epochOf(Math.min(vote.value.epoch, this.epoch)).set;
    const read = verifyVote({ vote: vote.value, proof: heldProofOf(proof) }, set, this.#verify);
    if (read.ok) this.oracle.proof(rawProofOf(heldProofOf(proof)));
    return read.ok ? "PASSED" : "REFUSED";
  }

  /** I7, and no transaction is decided without the votes for it. */
  #checkCounts(): void {
    for (const [txId, { votes, status, record }] of this.shared.transactions) {
      if (status !== "THRESHOLD_REACHED" || record === null) continue;
      const threshold = epochOf(record.epoch).set.threshold;
      const backing = [...votes.values()].filter((v) => v.vote.value === record.value).length;
      must(backing >= threshold, "a decided value has its votes", `${txId}: ${backing}`);
    }
  }
}
