import type { PeerId, PreVote, QuestionName } from "@quorate/core";
import type { Clock, PreVoteLink } from "@quorate/core/ports";
import { encodeMessage, type Fetch, type LookUp, PAGE_BYTES, sizeOf } from "./messages.ts";
import type { OwnChanges, Page } from "./own-changes.ts";

/**
 * Pushes are limited by a token bucket, so an idle question never waits, and under load changes are
 * batched. A push costs every peer a message, so its interval grows with their number. It stays well
 * below the default settle window, within which dissent must arrive.
 */
const PUSHES = { minMs: 25, msPerPeer: 10, maxMs: 200, burst: 4, burstMsMin: 200 };
/** Pushes are not acknowledged, so their rate is below the 2.5 MB a second that a peer reads. */
const BYTES_PER_MS = 1_000;

export interface SenderDependencies {
  readonly clock: Clock;
  readonly link: PreVoteLink;
  readonly own: OwnChanges;
  readonly pageMax: number;
  /** The peers that get pushes. */
  readonly peers: () => Iterable<PeerId>;
}

/** Sends this trustee's pre-votes: new ones to all peers, and earlier ones to a peer that asks. */
export class Sender {
  /** See `Changes.isLoaded`. */
  isLoaded = false;
  readonly #deps: SenderDependencies;
  /** The number up to which changes were pushed. */
  #pushed = 0;
  #paidAtMs = -Infinity;
  #cancelPush: (() => void) | null = null;

  constructor(dependencies: SenderDependencies) {
    this.#deps = dependencies;
  }

  /** Pushes the new changes, now or with the next batch. */
  pushSoon(): void {
    const { clock, own } = this.#deps;
    if (this.#cancelPush !== null || this.#pushed === own.head) return;
    const burstMs = Math.max(PUSHES.burstMsMin, PUSHES.burst * this.#intervalMs);
    const waitMs = this.#paidAtMs - clock.monotonicMs() - burstMs;
    if (waitMs <= 0) this.push();
    else this.#cancelPush = clock.schedule(Math.ceil(waitMs), () => this.push());
  }

  /** Sends every peer the first page of the new changes, which may be empty. A peer fetches the rest. */
  push(): void {
    const { clock, link, own, pageMax, peers } = this.#deps;
    this.stop();
    const data = this.#encode(this.#pushed, own.pageAfter(this.#pushed, pageMax), 0);
    this.#pushed = own.head;
    const costMs = Math.max(this.#intervalMs, data.length / BYTES_PER_MS);
    this.#paidAtMs = Math.max(this.#paidAtMs, clock.monotonicMs()) + costMs;
    for (const peerId of peers()) link.send(peerId, data);
  }

  get #intervalMs(): number {
    const forPeers = PUSHES.msPerPeer * [...this.#deps.peers()].length;
    return Math.min(Math.max(forPeers, PUSHES.minMs), PUSHES.maxMs);
  }

  /** Cancels a push that waits. */
  stop(): void {
    this.#cancelPush?.();
    this.#cancelPush = null;
  }

  /** Tells one peer this node's series and newest change. */
  announce(peerId: PeerId): void {
    this.#sendUnnumbered(peerId, [], 0);
  }

  /**
   * @param find this trustee's pre-vote on a name that is not offered. What it throws is passed on
   * @returns how many pre-votes were read
   */
  answer(
    peerId: PeerId,
    request: Fetch | LookUp,
    find: (name: QuestionName) => PreVote | null,
  ): number {
    const { link, own, pageMax } = this.#deps;
    if (request.series !== link.startId) {
      this.announce(peerId);
      return 0;
    }
    if (request.kind === "fetch") {
      const after = Math.min(request.after, own.head);
      const page = own.pageAfter(after, pageMax);
      link.send(peerId, this.#encode(after, page, request.id));
      return page.preVotes.length;
    }
    const preVotes = request.names.flatMap((name) => own.get(name) ?? find(name) ?? []);
    // A correct peer asks for at most a page. See `lookUpMaxOf`.
    const bytes = preVotes.reduce((sum, preVote) => sum + sizeOf(preVote), 0);
    if (bytes <= 2 * PAGE_BYTES) this.#sendUnnumbered(peerId, preVotes, request.id);
    return request.names.length;
  }

  #sendUnnumbered(peerId: PeerId, preVotes: readonly PreVote[], answers: number): void {
    this.#deps.link.send(peerId, this.#encode(0, { through: 0, preVotes }, answers));
  }

  #encode(after: number, page: Page, answers: number): Uint8Array {
    const { link, own } = this.#deps;
    const { head, forgotten } = own;
    const state = { series: link.startId, isLoaded: this.isLoaded, head, forgotten };
    return encodeMessage({ kind: "changes", ...state, ...page, after, answers });
  }
}
