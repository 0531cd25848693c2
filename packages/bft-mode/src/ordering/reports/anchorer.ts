import {
  anchorDocument,
  type Charter,
  type EvmAddress,
  orderSignatures,
  type PeerId,
  quorumOf,
  type Recover,
  type Signature,
  type SigningDomain,
  signingDigest,
} from "@quorate/core";
import {
  type Anchor,
  type Clock,
  type Logger,
  type SendAnchor,
  signDocument,
  type TrusteeSigner,
} from "@quorate/core/ports";
import {
  Job,
  NEVER_IDLE,
  type Options,
  Problems,
  runTogether,
  type UsesIdlePace,
} from "@quorate/core/runtime";
import type { SignedAnchor } from "@quorate/ledger";
import type { OwnReports } from "../mempool/own-reports.ts";
import type { Tell } from "../peers/notes.ts";
import type { ReplicatedTally } from "../replicated/tally.ts";
import { AnchorWatch, type AnchorWatchDependencies } from "./anchor-watch.ts";
import type { LogLedger } from "./log-ledger.ts";

export interface Anchoring extends AnchorWatchDependencies, UsesIdlePace {
  readonly certifier: TrusteeSigner;
  /**
   * Sends a ledger checkpoint (an anchor) to the contract. Null if this trustee does not pay for
   * anchors, in which case it still signs and reports them.
   */
  readonly send: SendAnchor | null;
  /** The interval between two recordings of a ledger checkpoint in the contract, in ms. */
  readonly anchorMs: number;
}

export interface AnchorerDependencies {
  readonly problems: Problems;
  readonly self: PeerId;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly recover: Recover;
  readonly domain: SigningDomain;
  readonly turnMs: number;
  readonly tell: Tell;
  readonly store: { readonly tally: ReplicatedTally };
  readonly ledger: () => LogLedger;
  readonly reports: OwnReports;
}

interface Request {
  readonly anchor: Anchor;
  readonly charter: Charter;
  readonly signatures: Map<EvmAddress, Signature>;
}

const TICK_MS = 2_000;
/**
 * The contract is polled at every tick for this many ms after this node signs an anchor, and
 * otherwise once per this interval. An idle node that awaits no anchor polls only rarely.
 */
const WATCH_MS = 60_000;
const ASKS_MAX = 10;
/**
 * Delay before retrying an anchor, in ms, unless `anchorMs` is shorter. It is long because a failed
 * attempt may have cost gas.
 */
const RETRY_MS = 60_000;

/**
 * Anchors the ledger in the contract.
 *
 * 1. A trustee that pays for anchors asks the others to sign its certified checkpoint, and sends it
 *    to the contract with `quorumOf` signatures.
 * 2. Each trustee watches the contract, and reports a final anchor in its next block.
 * 3. With f + 1 reports the anchor gets its ledger entry. The next one is due `anchorMs` later.
 */
export class Anchorer {
  readonly #deps: AnchorerDependencies & Anchoring;
  readonly #problems: Problems;
  readonly #watch: AnchorWatch;
  /**
   * Each trustee's newest signing request. At most one per trustee is signed per tick, which limits
   * the work that a Byzantine peer can cause.
   */
  readonly #asked = new Map<PeerId, Anchor>();
  #request: Request | null = null;
  /**
   * When this node last signed an anchor. This time and the next two are on the monotonic clock.
   */
  #signedMs = Number.NEGATIVE_INFINITY;
  #readMs = Number.NEGATIVE_INFINITY;
  #sendAfterMs = 0;
  /** When the last read of the contract began. Null if it failed. */
  #passedAtMs: number | null = null;
  /** The size of the newest anchor that this node has signed, or seen in the contract. */
  #awaitedSize = 0;

  constructor(anchoring: Anchoring, dependencies: AnchorerDependencies) {
    this.#deps = { ...dependencies, ...anchoring };
    this.#problems = new Problems(dependencies);
    this.#watch = new AnchorWatch(anchoring);
  }

  /** The current anchoring problem, shown in the ledger's health check. */
  get problem(): string | null {
    return this.#problems.all[0]?.text ?? null;
  }

  run(options: Options): Promise<void> {
    const job = (name: string, step: (call: Options) => Promise<void>): Job => {
      const work = async (call: Options): Promise<void> => {
        if (this.#deps.reports.isOn) await step(call);
      };
      return new Job({ name, everyMs: () => TICK_MS, work }, this.#deps);
    };
    const jobs = [
      job("signing anchors", (call) => this.#sign(call)),
      job("reading anchors", (call) => this.#report(call)),
      job("anchoring the ledger", (call) => this.#sendIfDue(call)),
    ];
    return runTogether(jobs, options);
  }

  onAsk(from: PeerId, anchor: Anchor): void {
    if (!this.#deps.store.tally.charter.byPeerId.has(from)) return;
    this.#asked.set(from, anchor);
    this.#deps.ledger().hurry();
  }

  onSignature(from: PeerId, signature: Signature): void {
    if (this.#request === null) return;
    const { recover, domain } = this.#deps;
    const { anchor, charter, signatures } = this.#request;
    const signer = charter.byPeerId.get(from)?.evmAddress;
    if (signer === undefined || signatures.size === quorumOf(charter)) return;
    const { id } = anchorDocument(charter.fingerprint, anchor.size, anchor.root);
    if (recover(signingDigest(id, domain), signature) === signer) signatures.set(signer, signature);
  }

  async #sign(options: Options): Promise<void> {
    const { self, clock, store, ledger, certifier, domain, tell } = this.#deps;
    const asked = [...this.#asked];
    this.#asked.clear();
    for (const [peer, anchor] of asked) {
      // Sign only a checkpoint that is no larger than the ledger that this node serves. An audit of
      // this node would fail if the contract had anchored more.
      const served = await ledger().certifiedAnchor();
      if (served === null || served.size < anchor.size) continue;
      if ((await ledger().compare(anchor)) !== "included") continue;
      const document = anchorDocument(store.tally.charter.fingerprint, anchor.size, anchor.root);
      const signature = await signDocument(certifier, document, domain, options);
      this.#signedMs = clock.monotonicMs();
      this.#awaitedSize = Math.max(this.#awaitedSize, anchor.size);
      if (peer === self) this.onSignature(self, signature);
      else tell(peer, { kind: "anchorSignature", signature });
    }
  }

  async #report(options: Options): Promise<void> {
    const { clock, ledger, reports, idlePace = NEVER_IDLE } = this.#deps;
    const { anchored } = ledger();
    const nowMs = clock.monotonicMs();
    const isDue = nowMs - this.#signedMs < WATCH_MS || nowMs - this.#readMs >= WATCH_MS;
    if (anchored === null || !isDue) return;
    if (this.#awaitedSize <= anchored.size && !idlePace.isDue("rare", this.#passedAtMs)) return;
    this.#readMs = nowMs;
    this.#passedAtMs = null;
    const seen = await this.#watch.read(anchored.size, options);
    this.#passedAtMs = nowMs;
    if (seen !== null) this.#awaitedSize = seen.anchor.size;
    const fit = seen?.isFinal ? await ledger().compare(seen.anchor) : null;
    const text = `the contract has anchored another history of ${seen?.anchor.size} entries: audit this node's ledger with --rpc`;
    this.#problems.set("another history", fit === "different" ? text : null);
    reports.setAnchor(seen !== null && fit === "included" ? seen.anchor : null);
  }

  async #sendIfDue(options: Options): Promise<void> {
    const { self, clock, store, ledger, send, anchorMs, turnMs } = this.#deps;
    const { anchored } = ledger();
    if (send === null || anchored === null || clock.monotonicMs() < this.#sendAfterMs) return;
    const dueMs = anchored.timeMs + anchorMs + store.tally.committee.indexOf(self) * turnMs;
    const anchor = clock.nowMs() >= dueMs ? await ledger().certifiedAnchor() : null;
    // Do not anchor an idle ledger, whose only new entry is the one for its last anchor.
    if (anchor === null || anchor.size <= anchored.size + 1)
      return this.#problems.set("anchor", null);
    // A failed read costs no gas, so it is retried at the next tick.
    let retryMs = 0;
    try {
      const isOnItsWay = (await this.#watch.read(anchored.size, options)) !== null;
      retryMs = Math.min(RETRY_MS, anchorMs);
      if (!isOnItsWay) await send(await this.#collect(anchor, options), options);
      this.#problems.set("anchor", null);
    } catch (error) {
      if (options.signal.aborted || !(error instanceof Error)) throw error;
      this.#problems.set("anchor", `the ledger can't be anchored on the chain: ${error.message}`);
    } finally {
      this.#request = null;
      this.#sendAfterMs = clock.monotonicMs() + retryMs;
    }
  }

  async #collect(anchor: Anchor, options: Options): Promise<SignedAnchor> {
    const { self, clock, store, tell } = this.#deps;
    const { charter } = store.tally;
    const signatures = new Map<EvmAddress, Signature>();
    this.#request = { anchor, charter, signatures };
    for (let asks = 0; signatures.size < quorumOf(charter); asks++) {
      if (asks === ASKS_MAX)
        throw new Error(
          `only ${signatures.size} of the ${quorumOf(charter)} needed trustees have signed the ledger anchor`,
        );
      tell(null, { kind: "anchor", anchor });
      this.onAsk(self, anchor);
      await clock.sleep(TICK_MS, options);
    }
    return { ...anchor, charter, signatures: orderSignatures(signatures) };
  }
}
