import {
  anchorDocument,
  type Charter,
  type EvmAddress,
  orderSignatures,
  type PeerId,
  quorumOf,
  type Recover,
  type Signature,
  signingDigest,
  type SigningDomain,
} from "@quorate/core";
import type { SignedAnchor } from "@quorate/ledger";
import {
  type Anchor,
  type Clock,
  type Logger,
  type SendAnchor,
  signDocument,
  type TrusteeSigner,
} from "@quorate/ports";
import { Job, Problems, runTogether, type Options } from "@quorate/runtime";
import type { LogLedger } from "./log-ledger.ts";
import type { ReplicatedTally } from "../replicated/tally.ts";
import type { Tell } from "../peers/notes.ts";
import { AnchorWatch, type AnchorWatchDependencies } from "./anchor-watch.ts";
import type { OwnReports } from "../mempool/own-reports.ts";

export interface Anchoring extends AnchorWatchDependencies {
  readonly certifier: TrusteeSigner;
  /** Null if this trustee pays for no anchors. It signs and reports them all the same. */
  readonly send: SendAnchor | null;
  /** Between two anchors. */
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
/** The contract is read each tick for so long after a signature, and otherwise once in this time. */
const WATCH_MS = 60_000;
const ASKS_MAX = 10;
/** A failed anchor may have cost gas. */
const RETRY_MS = 60_000;

/**
 * Anchors the ledger in the contract.
 *
 * 1. A trustee that pays asks the others to sign its certified checkpoint, and sends q signatures.
 * 2. Each trustee watches the contract, and reports a final anchor in its next block.
 * 3. With f + 1 reports the anchor gets its ledger entry. The next one is due `anchorMs` later.
 */
export class Anchorer {
  readonly #deps: AnchorerDependencies & Anchoring;
  readonly #problems: Problems;
  readonly #watch: AnchorWatch;
  /** Each trustee's newest request. One signature a tick bounds the work that a liar can cause. */
  readonly #asked = new Map<PeerId, Anchor>();
  #request: Request | null = null;
  /** These three are by the monotonic clock. */
  #signedMs = Number.NEGATIVE_INFINITY;
  #readMs = Number.NEGATIVE_INFINITY;
  #sendAfterMs = 0;

  constructor(anchoring: Anchoring, dependencies: AnchorerDependencies) {
    this.#deps = { ...dependencies, ...anchoring };
    this.#problems = new Problems(dependencies);
    this.#watch = new AnchorWatch(anchoring);
  }

  /** For the ledger's check. */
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
    if (this.#deps.store.tally.charter.byPeerId.has(from)) this.#asked.set(from, anchor);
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
      // An audit fails at a node that serves less than the contract has anchored.
      const served = await ledger().certifiedAnchor();
      if (served === null || served.size < anchor.size) continue;
      if ((await ledger().compare(anchor)) !== "included") continue;
      const document = anchorDocument(store.tally.charter.fingerprint, anchor.size, anchor.root);
      const signature = await signDocument(certifier, document, domain, options);
      this.#signedMs = clock.monotonicMs();
      if (peer === self) this.onSignature(self, signature);
      else tell(peer, { kind: "anchorSignature", signature });
    }
  }

  async #report(options: Options): Promise<void> {
    const { clock, ledger, reports } = this.#deps;
    const { anchored } = ledger();
    const nowMs = clock.monotonicMs();
    const isDue = nowMs - this.#signedMs < WATCH_MS || nowMs - this.#readMs >= WATCH_MS;
    if (anchored === null || !isDue) return;
    this.#readMs = nowMs;
    const seen = await this.#watch.read(anchored.size, options);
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
    // An idle ledger has only its last anchor's own entry to anchor.
    if (anchor === null || anchor.size <= anchored.size + 1)
      return this.#problems.set("anchor", null);
    try {
      const isOnItsWay = (await this.#watch.read(anchored.size, options)) !== null;
      if (!isOnItsWay) await send(await this.#collect(anchor, options), options);
      this.#problems.set("anchor", null);
    } catch (error) {
      if (options.signal.aborted || !(error instanceof Error)) throw error;
      this.#problems.set("anchor", `no anchor reaches the chain: ${error.message}`);
    } finally {
      this.#request = null;
      this.#sendAfterMs = clock.monotonicMs() + Math.min(RETRY_MS, anchorMs);
    }
  }

  async #collect(anchor: Anchor, options: Options): Promise<SignedAnchor> {
    const { self, clock, store, tell } = this.#deps;
    const { charter } = store.tally;
    const signatures = new Map<EvmAddress, Signature>();
    this.#request = { anchor, charter, signatures };
    for (let asks = 0; signatures.size < quorumOf(charter); asks++) {
      if (asks === ASKS_MAX)
        throw new Error(`${signatures.size} of ${quorumOf(charter)} needed trustees sign it`);
      tell(null, { kind: "anchor", anchor });
      this.onAsk(self, anchor);
      await clock.sleep(TICK_MS, options);
    }
    return { ...anchor, charter, signatures: orderSignatures(signatures) };
  }
}
