import { RPC } from "@chainsafe/libp2p-gossipsub/message";
import { prng, type SeededRandom } from "@quorate/testkit";
import { authorOf } from "../../kit/envelope.ts";
import { pick } from "../../kit/pick.ts";
import { pathOf, type RawFrame, readFrame, writeFrame, writeVote } from "../../kit/signed-bytes.ts";
import { type FuzzCase, writeProof } from "./fuzz-case.ts";
import { mutateBytes } from "./mutate-bytes.ts";
import { mutateFrame } from "./mutate-frame.ts";
import {
  BYZANTINE,
  byzantine,
  charterOf,
  HONEST,
  honest,
  honestValue,
  nameIn,
  OTHER_CHARTER,
  OUTSIDERS,
  outsider,
  type Person,
  seal,
  signLeaves,
  TOPIC,
} from "./people.ts";

/** What the next input may depend on. */
export interface Situation {
  readonly epoch: number;
  readonly nowMs: number;
  /** Byzantine trustees that are still heard. */
  readonly atLarge: readonly Person[];
}

type Base = { readonly frame: RawFrame; readonly by: Person };

/**
 * Transactions of one world: more than the view holds, few enough that trustees meet on them. Each epoch has
 * some of its own, for a transaction keeps the epoch that it opened under; long frames have theirs.
 */
const HOT = 10;
const TRANSACTIONS = 450;
const BULK = 256;
const CORPUS_MAX = 400;
const CORPUS_BYTES_MAX = 4_000_000;
const CORPUS_FRAME_BYTES_MAX = 16_384;

/** Makes inputs: valid frames, mutated ones, and mutations of what led to new code before. */
export class Source {
  readonly #random: SeededRandom;
  readonly #corpus: Uint8Array[] = [];
  #corpusBytes = 0;
  /** Each world has transactions of its own. */
  world = 0;
  #sequence = 0n;

  constructor(seed: number) {
    this.#random = prng(seed);
  }

  get corpusSize(): number {
    return this.#corpus.length;
  }

  /** Keeps a frame to start from again. */
  keep(bytes: Uint8Array): void {
    if (bytes.length > CORPUS_FRAME_BYTES_MAX) return;
    this.#corpus.push(bytes);
    this.#corpusBytes += bytes.length;
    while (this.#corpus.length > CORPUS_MAX || this.#corpusBytes > CORPUS_BYTES_MAX) {
      const [gone] = this.#corpus.splice(this.#random.below(this.#corpus.length), 1);
      this.#corpusBytes -= gone?.length ?? 0;
    }
  }

  /** How long to wait after an input, in ms: now and then nothing, so that inputs meet in one commit. */
  pauseMs(): number {
    return pick(this.#random, [0, 5, 10, 10, 25]);
  }

  next(now: Situation): FuzzCase {
    const draw = this.#below(100);
    const target = draw < 22 ? "rpc" : draw < 30 ? "proof" : "frame";
    const { bytes, author } =
      target === "rpc" ? this.#rpc(now) : target === "proof" ? this.#proof(now) : this.#frame(now);
    const forwarder = honest(1 + this.#below(HONEST - 1)).who;
    return { target, author: author.who, forwarder, epoch: now.epoch, atMs: now.nowMs, bytes };
  }

  #below(limit: number): number {
    return this.#random.below(Math.max(1, limit));
  }

  #sometimesMutated(bytes: Uint8Array): Uint8Array {
    return this.#below(3) === 0 ? mutateBytes(bytes, this.#random, bytes) : Uint8Array.from(bytes);
  }

  #outsider(): Person {
    return outsider(this.#below(OUTSIDERS));
  }

  #liar({ atLarge, epoch }: Situation): Person {
    const heard = atLarge[this.#below(atLarge.length)];
    // Now and then one who is banned already, or of an earlier epoch.
    if (heard !== undefined && this.#below(20) > 0) return heard;
    return byzantine(1 + this.#below(epoch), this.#below(BYZANTINE));
  }

  /** Some frame and who publishes it. Honest trustees publish only their own, unchanged. */
  #frame(now: Situation): { readonly bytes: Uint8Array; readonly author: Person } {
    const { frame, by } = this.#base(now);
    const bytes = writeFrame(frame);
    const isWhole = this.#below(100) < 35;
    const isOwn = by.kind === "honest" && by !== honest(0) && this.#below(3) > 0;
    if (isWhole && isOwn) return { bytes, author: by };
    const author = this.#below(25) === 0 ? this.#outsider() : this.#liar(now);
    if (isWhole) return { bytes, author };
    const [random, draw] = [this.#random, this.#below(10)];
    const kept = this.#corpus[this.#below(this.#corpus.length)] ?? bytes;
    if (draw < 3) return { bytes: mutateBytes(bytes, random, kept), author };
    if (draw < 5) return { bytes: mutateBytes(kept, random, bytes), author };
    const liar = author.kind === "byzantine" ? author : byzantine(now.epoch, 0);
    const around = { ...now, random, liar, txId: () => this.#txId(now.epoch) };
    return { bytes: mutateFrame((draw < 7 && readFrame(kept)) || frame, around), author };
  }

  #txId(epoch: number): string {
    const own = (epoch * HOT + this.#below(HOT)) % TRANSACTIONS;
    const n = this.#below(6) > 0 ? own : this.#below(TRANSACTIONS);
    const name = `tx-${this.world}-${n}`;
    return n % 13 === 0 ? name.padEnd(128, "Z.:_-") : name;
  }

  /** A valid frame, by anybody in the set. */
  #base(now: Situation): Base {
    const draw = this.#below(10);
    const liar = now.atLarge[this.#below(now.atLarge.length)];
    const by = draw < 6 || liar === undefined ? honest(this.#below(HONEST)) : liar;
    const size = this.#frameSize();
    const leaves: Uint8Array[] = [];
    const elsewhere = this.#below(40) === 0;
    const start = this.#below(BULK);
    const told = new Set<string>();
    for (let i = 0; i < size; i++) {
      // A long frame takes one name after the other; an honest trustee says nothing twice in one.
      const txId = size > 8 ? `bulk-${this.world}-${(start + i) % BULK}` : this.#txId(now.epoch);
      if (by.kind === "honest" && told.has(txId)) continue;
      told.add(txId);
      leaves.push(this.#leaf(now, by, txId, elsewhere));
    }
    return { frame: { signature: signLeaves(leaves, by), leaves }, by };
  }

  #frameSize(): number {
    const draw = this.#below(100);
    if (draw < 60) return 1;
    if (draw < 92) return 2 + this.#below(5);
    return draw < 99 ? 8 + this.#below(40) : 256;
  }

  #leaf(now: Situation, by: Person, txId: string, elsewhere: boolean): Uint8Array {
    const skewMs =
      this.#below(20) === 0 ? this.#below(80_001) - 40_000 : this.#below(2_000) - 1_000;
    const agrees = by.kind === "honest" || this.#below(3) > 0;
    const value = agrees ? honestValue(txId) : BigInt(this.#below(3));
    return writeVote({
      charter: elsewhere ? OTHER_CHARTER : charterOf(now.epoch),
      epoch: BigInt(now.epoch),
      txId,
      value,
      nodeId: nameIn(now.epoch, by),
      issuedAtMs: BigInt(Math.floor(now.nowMs) + skewMs),
    });
  }

  #rpc(now: Situation) {
    const messages = Array.from({ length: 1 + this.#below(3) }, () => this.#message(now));
    const length = this.#below(30) === 0 ? 40 : this.#below(3);
    const subscriptions = Array.from({ length }, (_, i) =>
      i % 2 === 0 ? { topic: TOPIC, subscribe: false } : { topic: `t${i}`, subscribe: true },
    );
    const messageIDs = Array.from({ length: this.#below(60) }, () => this.#random.bytes(32));
    const all = [{ topicID: TOPIC, messageIDs, peers: [], backoff: Number.MAX_SAFE_INTEGER }];
    const control = { ihave: all, iwant: all, graft: all, prune: all, idontwant: all };
    const rpc = RPC.encode({ messages, subscriptions, ...(this.#below(4) === 0 && { control }) });
    return { bytes: this.#sometimesMutated(rpc), author: this.#outsider() };
  }

  /** A sealed message, now and then with an envelope that no honest router writes. */
  #message(now: Situation): RPC.Message {
    const { author, bytes } = this.#frame(now);
    const envelope = seal(author, bytes, ++this.#sequence);
    const { from } = envelope;
    const flaws: readonly (() => object)[] = [
      () => ({ from: authorOf(honest(1).signer) }),
      () => ({ from: Uint8Array.of(0, 0xa4, 0, ...from.subarray(2)) }),
      () => ({ seqno: this.#random.bytes(this.#below(12)) }),
      () => ({ topic: "another" }),
      () => ({ signature: undefined }),
      () => ({ data: undefined }),
      () => ({ key: author.signer.publicKey }),
      () => ({ from: undefined }),
      () => ({ data: new Uint8Array(65_537) }),
      () => ({ from: Uint8Array.of(...from, this.#below(256)) }),
    ];
    return { ...envelope, ...flaws[this.#below(24)]?.() };
  }

  #proof(now: Situation) {
    const { frame, by: author } = this.#base(now);
    const index = this.#below(frame.leaves.length);
    const { leaves, signature } = frame;
    const [random, path, size] = [this.#random, pathOf(leaves, index), leaves.length];
    const odd = pick(random, [-1, 0.5, Number.NaN, 2 ** 31, 1e300, 0, 1, size, 256, 257]);
    const edits = [
      {},
      { index: odd },
      { size: odd },
      { index: size - 1 - index },
      { path: path.slice(1) },
      { path: [...path, random.bytes(32)] },
      { path: path.toReversed() },
      { path: path.map((part, i) => (i === 0 ? random.bytes(this.#below(40)) : part)) },
      { signature: random.bytes(this.#below(70)) },
      { leaf: pick(random, leaves) },
    ];
    const proof = { leaf: leaves[index]!, index, size, path, signature, ...pick(random, edits) };
    return { bytes: this.#sometimesMutated(writeProof(proof)), author };
  }
}
