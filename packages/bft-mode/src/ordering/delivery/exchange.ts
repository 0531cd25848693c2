import {
  type Batch,
  type Bytes32,
  backoffMs,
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
import type {
  BatchInbox,
  BatchListener,
  BatchSignatures,
  Clock,
  SignatureExchange,
  SignatureRequests,
} from "@quorate/core/ports";
import { News, type Options } from "@quorate/core/runtime";
import type { LocalLog } from "../peers/local-log.ts";
import type { Tell } from "../peers/notes.ts";

export interface ExchangeDependencies {
  readonly self: PeerId;
  readonly clock: Clock;
  readonly tell: Tell;
  readonly store: Pick<LocalLog, "tally">;
  readonly recover: Recover;
  readonly domain: SigningDomain;
  /**
   * Whether this node's state differs from the quorum's. From then on it is given no more batches
   * to sign, and its signatures are dropped.
   */
  readonly hasDiverged?: () => boolean;
  /**
   * Whether this node may sign results now. While it may not, requests to sign results are dropped,
   * and the requesting trustees retry them.
   */
  readonly maySignResults?: () => boolean;
}

/** Maximum signing requests that are kept per requesting trustee. Its oldest is evicted first. */
const ASKED_MAX = 4;
/**
 * Maximum concurrent signing requests from this node. It leaves one slot at each peer free for a
 * certificate of aborts.
 */
const IN_FLIGHT_MAX = ASKED_MAX - 1;
/** A request that lacks signatures after this many ms gives up its slot to another request. */
const FLIGHT_MS = 1_000;
/**
 * Maximum interval between retries of one signing request, in ms. It is well below the 10 s that a
 * certifier waits for a trustee that has come back online.
 */
const REPEAT_MS_MAX = 4_000;
const CERTIFY_TIMEOUT_MS = 5_000;

/** A batch that this node is asked to sign. */
interface Asked {
  readonly batch: Batch;
  readonly askers: Set<PeerId>;
  own: Signature | null;
}

/** A batch that this node wants signed. */
interface Request {
  readonly id: Bytes32;
  readonly batch: Batch;
  readonly signatures: Map<EvmAddress, Signature>;
  readonly onSigned: (signatures: BatchSignatures) => void;
  asks: number;
  /**
   * A request that times out in flight backs off ("resting"), and then waits for a free slot again.
   */
  stage: "waiting" | "in flight" | "resting";
  cancelTimer: (() => void) | null;
}

/**
 * Exchanges signatures on batches between trustees. Any trustee may request them. Each node's
 * cosigner checks the batch against its own tally, as it checks a submitter's batch in etcd mode.
 */
export class Exchange implements BatchInbox, SignatureRequests {
  readonly #deps: ExchangeDependencies;
  /**
   * The batches that any trustee, including this one, has asked this node to sign, each with the
   * signature once it exists.
   */
  readonly #asked = new Map<Bytes32, Asked>();
  readonly #requests = new Set<Request>();
  #listener: BatchListener | null = null;

  constructor(dependencies: ExchangeDependencies) {
    this.#deps = dependencies;
  }

  listen(listener: BatchListener): void {
    this.#listener = listener;
  }

  /**
   * Collects the trustees' signatures on a batch.
   * @returns null if too few trustees have signed within five seconds
   */
  async certify<B extends Batch>(batch: B, options: Options): Promise<Certificate<B> | null> {
    let certificate: Certificate<B> | null = null;
    const ended = new News();
    const end = ended.next(options);
    const cancelTimeout = this.#deps.clock.schedule(CERTIFY_TIMEOUT_MS, () => ended.tell());
    const withdraw = this.request(batch, (signatures) => {
      certificate = { batch, signatures: orderSignatures(signatures) };
      ended.tell();
    });
    await end;
    cancelTimeout();
    withdraw();
    return certificate;
  }

  request(batch: Batch, onSigned: Request["onSigned"]): () => void {
    const id = batchIdOf(batch, this.#deps.store.tally.charter.clusterId);
    const request: Request = {
      id,
      batch,
      onSigned,
      signatures: new Map(),
      asks: 0,
      stage: "waiting",
      cancelTimer: null,
    };
    this.#requests.add(request);
    this.#askWaiting();
    return () => this.#end(request);
  }

  /**
   * Sends waiting requests while slots are free. Those with the fewest attempts go first, so that
   * refused batches do not block new ones.
   */
  #askWaiting(): void {
    for (;;) {
      const byStage = Map.groupBy(this.#requests, ({ stage }) => stage);
      const waiting = byStage.get("waiting");
      const inFlight = byStage.get("in flight")?.length ?? 0;
      if (waiting === undefined || inFlight >= IN_FLIGHT_MAX) return;
      const next = waiting.reduce((best, other) => (other.asks < best.asks ? other : best));
      const restMs = backoffMs(next.asks, FLIGHT_MS, REPEAT_MS_MAX) - FLIGHT_MS;
      next.asks += 1;
      next.stage = "in flight";
      next.cancelTimer = this.#deps.clock.schedule(FLIGHT_MS, () => this.#rest(next, restMs));
      this.#ask({ batch: next.batch, signatures: [] });
    }
  }

  #rest(request: Request, ms: number): void {
    request.stage = ms > 0 ? "resting" : "waiting";
    if (ms > 0) request.cancelTimer = this.#deps.clock.schedule(ms, () => this.#rest(request, 0));
    this.#askWaiting();
  }

  #end(request: Request): void {
    request.cancelTimer?.();
    if (this.#requests.delete(request)) this.#askWaiting();
  }

  #ask(certificate: Certificate): void {
    this.#deps.tell(null, { kind: "ask", certificate: certificateToJson(certificate) });
    this.onAsk(this.#deps.self, certificate);
  }

  onAsk(from: PeerId, { batch, signatures }: Certificate): void {
    if (this.#deps.hasDiverged?.()) return;
    if (batch.kind === "results" && this.#deps.maySignResults?.() === false) return;
    const { store, recover, domain } = this.#deps;
    const id = batchIdOf(batch, store.tally.charter.clusterId);
    const asked = this.#asked.get(id) ?? { batch, askers: new Set(), own: null };
    const isNew = !this.#asked.has(id);
    this.#asked.set(id, asked);
    asked.askers.add(from);
    if (isNew) this.#listener?.onAsked(id, batch);
    const others = [...this.#asked].filter(([other, one]) => other !== id && one.askers.has(from));
    for (const [old, { askers }] of others.slice(0, 1 - ASKED_MAX)) {
      askers.delete(from);
      if (askers.size === 0 && this.#asked.delete(old)) this.#listener?.onWithdrawn(old);
    }
    for (const signature of signatures.slice(0, store.tally.charter.trustees.length)) {
      const signer = recover(signingDigest(id, domain), signature);
      if (signer !== null) this.#listener?.onSignature(id, signer, signature);
    }
    if (asked.own !== null && signatures.length === 0) this.#reply(from, id, asked.own);
  }

  answer: SignatureExchange["answer"] = async (batchId, _, signature) => {
    if (this.#deps.hasDiverged?.()) return;
    const asked = this.#asked.get(batchId);
    if (asked !== undefined) asked.own = signature;
    for (const asker of asked?.askers ?? []) this.#reply(asker, batchId, signature);
  };

  /**
   * Lists the requested batches. They carry no signatures, because those are sent only to the
   * requesters.
   */
  asked: SignatureExchange["asked"] = async () =>
    Array.from(this.#asked, ([id, { batch }]) => ({ id, batch, signatures: new Map() }));

  #reply(to: PeerId, batchId: Bytes32, signature: Signature): void {
    if (to === this.#deps.self) this.onAnswer(to, batchId, signature);
    else this.#deps.tell(to, { kind: "answer", batchId, signature });
  }

  onAnswer(from: PeerId, batchId: Bytes32, signature: Signature): void {
    for (const request of this.#requests)
      if (request.id === batchId) this.#addSignature(request, from, signature);
  }

  /**
   * Counts a signature under the charter that the batch names, which may be the previous charter.
   */
  #addSignature(request: Request, from: PeerId, signature: Signature): void {
    const { store, recover, domain } = this.#deps;
    const { id, batch, signatures } = request;
    const { charters } = store.tally.head;
    const charter = charters.findLast((one) => one.charter.fingerprint === batch.charter)?.charter;
    const signer = charter?.byPeerId.get(from)?.evmAddress;
    if (charter === undefined || signer === undefined || signatures.has(signer)) return;
    if (recover(signingDigest(id, domain), signature) !== signer) return;
    signatures.set(signer, signature);
    if (signatures.size < signaturesNeeded(batch.kind, charter)) return;
    // Aborts are never sent to the contract, so broadcast the signatures. An abort becomes final at
    // each node that sees them.
    if (batch.kind === "aborts") this.#ask({ batch, signatures: orderSignatures(signatures) });
    this.#end(request);
    request.onSigned(signatures);
  }
}
