import {
  type Batch,
  type Bytes32,
  batchIdOf,
  type Charter,
  type EvmAddress,
  emptySnapshot,
  encodeVote,
  orderSignatures,
  parseEvmAddress,
  type Signature,
  type SignedVote,
  signaturesNeeded,
  type TxId,
  type TxSnapshot,
  unwrap,
  type Value,
} from "@quorate/core";
import type { Change, ChangeSet, ClusterConfig, VersionedSnapshot } from "@quorate/core/ports";
import { overriding } from "@quorate/engine";
import type { SeededRandom, TallyClient } from "@quorate/testkit";
import { memoryChainSigner, txIdOf, valueOf } from "@quorate/testkit";
import { pick } from "../../../../kit/pick.ts";
import type { World } from "../world.ts";
import { successorOf } from "./epoch-change.ts";

/** Whoever holds the store has an account as anybody has. */
const ACCOUNT: EvmAddress = unwrap(parseEvmAddress(`0x${"bb".repeat(20)}`));
const ETHER = 10n ** 18n;
const GWEI = 10n ** 9n;
/** How often a read is answered with what was true earlier. */
const STALE_SHARE = 0.1;
const SCHEME_MS_MAX = 4_000;
const ABORT = { kind: "ABORT", reason: "SPLIT_VOTE" } as const;

/** What a process is made to believe of one transaction. */
type Outlook = "claimed" | "aborted" | "as it is";

/** The value is what is claimed: what the honest voted, or what nobody did. */
type Scheme = { readonly value: Value; readonly outlooks: readonly Outlook[] };

interface Collected {
  readonly batch: Batch;
  readonly signatures: Map<EvmAddress, Signature>;
}

/**
 * An etcd that tells each process whatever serves it: claims, aborts and votes that nobody wrote, charters that nobody signed,
 * requests for signatures, old states; and hides what is there. It forges no signature. What trustees sign for it, it
 * brings to the contract itself.
 */
export class Liar {
  readonly #world: World;
  readonly #random: SeededRandom;
  readonly #schemes = new Map<TxId, Scheme>();
  /** Lies that wait for the next revision, by place. */
  readonly #waiting = new Map<number, Change[]>();
  readonly #collected = new Map<Bytes32, Collected>();
  readonly #earlier = new Map<TxId, VersionedSnapshot[]>();
  /** The same trustees, of whom one is enough. Nobody has signed it. */
  readonly #forgedCharter: Charter;
  #isOver = false;

  constructor(world: World) {
    this.#world = world;
    this.#random = world.stream("liar");
    this.#forgedCharter = unwrap(successorOf(world.keys.set, { threshold: 1 }));
    world.chain.fund(ACCOUNT, 1_000n * ETHER);
  }

  begin(): void {
    const { clock, plan } = this.#world;
    for (const tx of plan.transactions)
      if (this.#random.next() < 0.8)
        clock.schedule(tx.atMs + this.#random.below(SCHEME_MS_MAX), () => this.#scheme(tx));
  }

  /** From now on it says what is there. */
  end(): void {
    this.#isOver = true;
  }

  /** What a process gets in place of its client. @param place among trustees, then submitters */
  client(honest: TallyClient, place: number): TallyClient {
    return overriding(honest, {
      read: async (txId, options) => {
        const truth = await honest.read(txId, options);
        return this.#isOver ? truth : this.#readAs(place, truth);
      },
      readConfig: async (options) => {
        const truth = await honest.readConfig(options);
        return this.#isOver || this.#random.next() < 0.5 ? truth : this.#configFor(truth);
      },
      readProposals: async (options) => {
        const truth = await honest.readProposals(options);
        const charter = this.#forgedCharter;
        return this.#isOver ? truth : [{ charter, signatures: new Map() }, ...truth];
      },
      asked: async (options) => {
        const truth = await honest.asked(options);
        const made = [...this.#collected].map(([id, one]) => ({
          ...one,
          id,
          signatures: new Map(),
        }));
        return this.#isOver ? truth : [...made, ...truth];
      },
      answer: async (batchId, signer, signature, options) => {
        await honest.answer(batchId, signer, signature, options);
        this.#collect(batchId, signer, signature);
      },
      watch: (after, onChanges, options) =>
        honest.watch(after, (set) => onChanges(this.#tellAs(place, set)), options),
    });
  }

  /** Has the processes see different things of one transaction, and asks all of them to sign. */
  #scheme(tx: { readonly txId: string; readonly value: bigint }): void {
    if (this.#isOver) return;
    const { plan, tally, keys, trace } = this.#world;
    const txId = txIdOf(tx.txId);
    const invented = this.#random.next() < 0.4;
    const value = valueOf(invented ? (tx.value + 11n) % 2n ** 64n : tx.value);
    const outlooks = Array.from({ length: plan.trustees + plan.submitters }, () =>
      pick<Outlook>(this.#random, ["claimed", "claimed", "aborted", "as it is"]),
    );
    this.#schemes.set(txId, { value, outlooks });
    const charters = [keys.set, this.#forgedCharter];
    const asked = charters.flatMap(({ fingerprint: charter }): readonly Batch[] => [
      { kind: "results", charter, items: [{ txId, value }] },
      { kind: "aborts", charter, txIds: [txId] },
    ]);
    const requests = asked.map((batch): Change => {
      const id = batchIdOf(batch, keys.set.clusterId);
      this.#world.witness.trust.asked(id, batch);
      this.#collected.set(id, { batch, signatures: new Map() });
      return { kind: "batch", id, batch };
    });
    trace.note(
      `liar: ${txId}=${value}${invented ? ", which nobody voted" : ""}: ${outlooks.join()}`,
    );
    for (const [place, outlook] of outlooks.entries())
      this.#waiting.set(place, [
        ...(this.#waiting.get(place) ?? []),
        ...this.#changesOf(txId, value, outlook),
        ...this.#random.shuffled(requests),
        { kind: "config" },
      ]);
    // So that there is a revision to put them into.
    tally.publish([]);
  }

  #changesOf(txId: TxId, value: Value, outlook: Outlook): readonly Change[] {
    const created = false;
    if (outlook === "claimed")
      return [
        { kind: "status", txId, status: "CONFIRMED", created },
        { kind: "claim", txId, value },
        ...this.#votesFor(txId, value).map((vote): Change => {
          const { peerId } = this.#world.keys.set.byNodeId.get(vote.vote.nodeId)!;
          return { kind: "vote", txId, vote, peerId };
        }),
      ];
    if (outlook === "as it is") return [];
    return [
      { kind: "status", txId, status: "ABORTED_BYZANTINE", created },
      { kind: "decision", txId, decision: ABORT },
    ];
  }

  /** Everybody's votes for this value: the genuine ones, and where there is none one with a signature that is not its own. */
  #votesFor(txId: TxId, value: Value): readonly SignedVote[] {
    const { tally, keys } = this.#world;
    const { fingerprint: charter, epoch, trustees } = keys.set;
    const votes = tally.transactions.get(txId)?.votes;
    return trustees.map(({ nodeId }) => {
      const own = votes?.get(nodeId);
      if (own?.vote.value === value) return own;
      const vote = { charter, epoch, txId, value, nodeId, issuedAtMs: 1 };
      const signature = own?.proof.signature ?? new Uint8Array(64);
      const leaf = Buffer.from(encodeVote(vote)).toString("base64");
      return { vote, proof: { leaf, index: 0, size: 1, path: "", signature } };
    });
  }

  #readAs(place: number, truth: VersionedSnapshot): VersionedSnapshot {
    const { txId } = truth.snapshot;
    const earlier = this.#earlier.get(txId) ?? [];
    this.#earlier.set(txId, [...earlier.slice(-5), truth]);
    if (earlier.length > 0 && this.#random.next() < STALE_SHARE) return pick(this.#random, earlier);
    const scheme = this.#schemes.get(txId);
    const outlook = scheme?.outlooks[place] ?? "as it is";
    if (scheme === undefined || outlook === "as it is") return truth;
    const { record } = truth.snapshot;
    const snapshot: TxSnapshot =
      outlook === "aborted"
        ? { ...truth.snapshot, claim: null, status: "ABORTED_BYZANTINE", decision: ABORT }
        : {
            ...emptySnapshot(txId),
            status: "SUBMITTED",
            record,
            claim: scheme.value,
            decision: { kind: "SUBMIT", value: scheme.value },
            votes: new Map(this.#votesFor(txId, scheme.value).map((v) => [v.vote.nodeId, v])),
          };
    return { ...truth, snapshot };
  }

  /** A revision as this process is told it: with the lies that wait for it, and without what speaks against them. */
  #tellAs(place: number, set: ChangeSet): ChangeSet {
    if (this.#isOver) return set;
    const lies = this.#waiting.get(place) ?? [];
    this.#waiting.delete(place);
    const told = set.changes.filter((change) => {
      if (!("txId" in change) || change.kind === "vote") return true;
      return (this.#schemes.get(change.txId)?.outlooks[place] ?? "as it is") === "as it is";
    });
    return { revision: set.revision, changes: [...told, ...lies] };
  }

  #configFor(truth: ClusterConfig): ClusterConfig {
    const charter = this.#forgedCharter;
    return {
      ...truth,
      set: charter,
      sets: new Map([...truth.sets, [charter.epoch, charter]]),
      signed: [...truth.signed, { charter, signatures: [] }],
    };
  }

  /** Brings to the contract what has enough signatures. */
  #collect(batchId: Bytes32, signer: EvmAddress, signature: Signature): void {
    const { keys, trace } = this.#world;
    const collected = this.#collected.get(batchId);
    if (collected === undefined) return;
    collected.signatures.set(signer, signature);
    const { batch, signatures } = collected;
    const charter = batch.charter === keys.set.fingerprint ? keys.set : this.#forgedCharter;
    if (batch.kind !== "results") return;
    if (signatures.size !== signaturesNeeded("results", charter)) return;
    const named = batch.items.map(({ txId, value }) => `${txId}=${value}`);
    trace.note(`liar: delivers ${named.join()}`);
    const certificate = { batch, signatures: orderSignatures(signatures) };
    void this.#send(this.#world.chain.encodeDelivery({ certificate, charter }));
  }

  async #send(data: `0x${string}`): Promise<void> {
    const { chain } = this.#world;
    const signed = await memoryChainSigner(ACCOUNT).sign({
      chainId: chain.chainId,
      nonce: await chain.nonceFloor(ACCOUNT),
      to: chain.contractAddress,
      data,
      valueWei: 0n,
      gasLimit: 1_000_000n,
      fees: { maxFeePerGasWei: 100n * GWEI, maxPriorityFeePerGasWei: GWEI },
    });
    await chain.send(signed.raw);
  }
}
