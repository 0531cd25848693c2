import {
  type Batch,
  type Bytes32,
  batchIdOf,
  type Certificate,
  certificateToJson,
  type EvmAddress,
  orderSignatures,
  type PeerId,
  type Recover,
  type Signature,
  type SigningDomain,
  signaturesNeeded,
  signingDigest,
} from "@quorate/core";
import { News } from "@quorate/engine";
import type { Change, Clock, SignatureExchange } from "@quorate/ports";
import type { LogStore, Tell } from "./log-store.ts";

export type Options = { readonly signal: AbortSignal };

export interface ExchangeDependencies {
  readonly self: PeerId;
  readonly clock: Clock;
  readonly tell: Tell;
  readonly store: Pick<LogStore, "publish" | "tally">;
  readonly recover: Recover;
  readonly domain: SigningDomain;
}

/** Batches of one trustee that wait here. Its oldest gives way. */
const ASKED_MAX = 4;
/** A batch is asked for again after so long, and so often. */
const AGAIN_MS = 1_000;
const ASKS = 5;

/** Any trustee may ask for signatures. Each node's cosigner judges the batch by its own tally, as it judges a submitter's. */
export class Exchange implements Pick<SignatureExchange, "answer" | "asked"> {
  readonly #deps: ExchangeDependencies;
  /** What others, or this node, have asked for, with this node's signature. */
  readonly #asked = new Map<Bytes32, { readonly askers: Set<PeerId>; own: Signature | null }>();
  /** What this node waits for. */
  readonly #awaited = new Map<Bytes32, Map<EvmAddress, Signature>>();
  readonly #answers = new News();

  constructor(dependencies: ExchangeDependencies) {
    this.#deps = dependencies;
  }

  /** @returns null if too few trustees have signed within five seconds */
  async certify<B extends Batch>(batch: B, options: Options): Promise<Certificate<B> | null> {
    const { clock, store } = this.#deps;
    const id = batchIdOf(batch, store.tally.charter.clusterId);
    const needed = signaturesNeeded(batch.kind, store.tally.charter);
    const signatures = this.#awaited.get(id) ?? new Map<EvmAddress, Signature>();
    this.#awaited.set(id, signatures);
    for (let asks = 0, dueMs = 0; signatures.size < needed && !options.signal.aborted; ) {
      if (clock.monotonicMs() >= dueMs) {
        if (asks++ === ASKS) break;
        dueMs = clock.monotonicMs() + AGAIN_MS;
        this.#ask({ batch, signatures: [] });
        continue;
      }
      const cancel = clock.schedule(dueMs - clock.monotonicMs(), () => this.#answers.tell());
      await this.#answers.next(options).finally(cancel);
    }
    this.#awaited.delete(id);
    if (signatures.size < needed) return null;
    const certificate = { batch, signatures: orderSignatures(signatures).slice(0, needed) };
    // An abort reaches no contract. It is final at each node that has seen these signatures.
    if (batch.kind === "aborts") this.#ask(certificate);
    return certificate;
  }

  #ask(certificate: Certificate): void {
    this.#deps.tell(null, { kind: "ask", certificate: certificateToJson(certificate) });
    this.onAsk(this.#deps.self, certificate);
  }

  onAsk(from: PeerId, { batch, signatures }: Certificate): void {
    const { store, recover, domain } = this.#deps;
    const id = batchIdOf(batch, store.tally.charter.clusterId);
    const asked = this.#asked.get(id) ?? { askers: new Set(), own: null };
    const changes: Change[] = this.#asked.has(id) ? [] : [{ kind: "batch", id, batch }];
    this.#asked.set(id, asked);
    asked.askers.add(from);
    const others = [...this.#asked].filter(([other, one]) => other !== id && one.askers.has(from));
    for (const [old, { askers }] of others.slice(0, 1 - ASKED_MAX)) {
      askers.delete(from);
      if (askers.size === 0 && this.#asked.delete(old))
        changes.push({ kind: "batch", id: old, batch: null });
    }
    for (const signature of signatures.slice(0, store.tally.charter.trustees.length)) {
      const signer = recover(signingDigest(id, domain), signature);
      if (signer !== null) changes.push({ kind: "signature", batchId: id, signer, signature });
    }
    if (changes.length > 0) store.publish(changes);
    if (asked.own !== null && signatures.length === 0) this.#reply(from, id, asked.own);
  }

  answer: SignatureExchange["answer"] = async (batchId, _, signature) => {
    const asked = this.#asked.get(batchId);
    if (asked !== undefined) asked.own = signature;
    for (const asker of asked?.askers ?? []) this.#reply(asker, batchId, signature);
  };

  /** The watch has told of every batch. */
  asked: SignatureExchange["asked"] = async () => [];

  #reply(to: PeerId, batchId: Bytes32, signature: Signature): void {
    if (to === this.#deps.self) this.onAnswer(to, batchId, signature);
    else this.#deps.tell(to, { kind: "answer", batchId, signature });
  }

  onAnswer(from: PeerId, batchId: Bytes32, signature: Signature): void {
    const { store, recover, domain } = this.#deps;
    const signatures = this.#awaited.get(batchId);
    const signer = store.tally.charter.byPeerId.get(from)?.evmAddress;
    if (signatures === undefined || signer === undefined || signatures.has(signer)) return;
    if (recover(signingDigest(batchId, domain), signature) === signer)
      signatures.set(signer, signature);
    this.#answers.tell();
  }
}
