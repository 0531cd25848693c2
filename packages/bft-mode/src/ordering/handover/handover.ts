import type { PeerId, SignedCharter } from "@quorate/core";
import type { Clock, Logger, NodeCharters } from "@quorate/core/ports";
import type { Replica } from "../../consensus/state.ts";
import type { Mempool } from "../mempool/mempool.ts";
import { COST_MS } from "../peers/costs.ts";
import type { LocalLog } from "../peers/local-log.ts";
import type { NoteOf, Tell } from "../peers/notes.ts";
import type { PeerNetwork } from "../peers/peer-network.ts";
import { fittingOneBlock, maySkipCharters } from "../replicated/charter-change.ts";
import type { TallyDependencies } from "../replicated/tally-state.ts";
import { CharterRelay } from "./charter-relay.ts";
import { guestsOf } from "./guests.ts";
import { SegmentKeeper } from "./segment-keeper.ts";
import { StatusBoard } from "./status-board.ts";
import { restartAdvice, unableToSign, whyUnready, writeSurvey } from "./survey.ts";

export interface HandoverDependencies extends TallyDependencies {
  readonly self: PeerId;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly store: LocalLog;
  readonly tell: Tell;
  readonly network: PeerNetwork;
  readonly mempool: Mempool;
  readonly charters: NodeCharters;
  readonly replica: () => Replica;
}

/**
 * Moves the consensus log from one charter to the next. The contract decides which charter is next,
 * and this class decides when to switch: the old trustees keep signing blocks until enough of the
 * new ones are ready.
 */
export class Handover {
  readonly segments: SegmentKeeper;
  readonly #deps: HandoverDependencies;
  readonly #board: StatusBoard;
  readonly #relay: CharterRelay;

  constructor(dependencies: HandoverDependencies) {
    const shared = { ...dependencies, verified: () => dependencies.charters.verified() };
    this.#deps = dependencies;
    this.segments = new SegmentKeeper(shared);
    this.#board = new StatusBoard({ ...shared, segments: this.segments });
    this.#relay = new CharterRelay(shared);
  }

  /**
   * Broadcasts and stores this node's status. Call it every few seconds, between two events of the
   * driver.
   */
  beat(): void {
    const { store, charters, tell, replica } = this.#deps;
    this.segments.refreshHalt();
    const report = this.#board.beat(replica());
    tell(null, { kind: "status", epoch: charters.verified().length, ...report });
    this.#relay.beat();
    writeSurvey(store.blocks, this.#board.survey(replica()));
    this.review();
  }

  /**
   * Recomputes which peers outside the committee to connect to, and which charter to report in this
   * node's next block.
   */
  review(): void {
    const { network, store, mempool, clock } = this.#deps;
    network.setGuests(guestsOf({ ...this.#deps, nowMs: clock.nowMs() }), store);
    const due = this.#dueCharters();
    mempool.attest([], due.at(-1) ?? null, due.slice(0, -1));
  }

  onConnect(peer: PeerId): void {
    this.#board.forget(peer);
    this.#relay.forget(peer);
  }

  onStatus(from: PeerId, note: NoteOf<"status">): void {
    this.#board.onReport(from, note);
    this.#relay.onEpoch(from, note.epoch);
  }

  /**
   * Handles a charter that a peer has sent.
   * @returns the estimated CPU cost of handling the message, in ms
   */
  onCharter(from: PeerId, { signed }: NoteOf<"charter">): number {
    this.#relay.onCharter(from, signed);
    return COST_MS.fault * (1 + signed.signatures.length);
  }

  /**
   * Whether a connected trustee reports that it is catching up or rejoining. It signs no new result
   * until it has finished.
   */
  isBehind(peer: PeerId): boolean {
    const node = this.#board.survey(this.#deps.replica()).nodes.get(peer);
    return node !== undefined && !(node.isCurrent && node.hasJournal);
  }

  /** The connected trustees that report that they cannot sign blocks. */
  get unableToSign(): readonly PeerId[] {
    const { self, network, replica } = this.#deps;
    const unable = unableToSign(this.#board.survey(replica()));
    return unable.filter((peer) => peer === self || network.isConnected(peer));
  }

  /**
   * Tells the operator why the consensus log has not adopted the contract's charter. Null if it
   * has, or is about to.
   */
  get problem(): string | null {
    const { store, charters, replica } = this.#deps;
    const { charter } = store.tally;
    const { end, isOpening, isDropped } = this.segments.segment;
    const held = charters.verified()[charter.epoch - 1]?.charter ?? charter;
    if (held.fingerprint !== charter.fingerprint)
      return `the log's charter ${charter.epoch} differs from the one that this node's endpoints show in the contract: check chain.rpcUrls`;
    if (isDropped)
      return `a restart of the log has dropped blocks that this node has: stop it, move its folder of blocks aside, and start it again`;
    if (end !== null)
      return `the log restarts after block ${end.height}, which this node has yet to fetch`;
    const survey = this.#board.survey(replica());
    const advice = isOpening ? null : restartAdvice(survey, (peer) => store.tally.nameOf(peer));
    if (this.segments.isHaltedByOperator)
      return `the operator has halted its log: ${advice ?? 'see "quorate log status"'}`;
    if (advice !== null) return advice;
    const next = this.#candidates().at(-1)?.charter;
    if (isOpening || next === undefined) return null;
    const why = whyUnready(next, survey);
    return why && `votes on new ids wait, because ${why}`;
  }

  /** The charters that this node's next block should name, in order. */
  #dueCharters(): readonly SignedCharter[] {
    const { store, charters, replica } = this.#deps;
    const { charter: opening, isOpening } = this.segments.segment;
    if (isOpening) return charters.verified().slice(store.tally.charter.epoch, opening.epoch);
    const candidates = this.#candidates();
    if (candidates.length === 0) return [];
    const status = this.#board.survey(replica());
    const newestReady = candidates.findLastIndex(
      ({ charter }) => whyUnready(charter, status) === null,
    );
    return candidates.slice(0, newestReady + 1);
  }

  /**
   * The contract's charters that the consensus log could adopt through proposers' reports, without
   * a restart.
   */
  #candidates(): readonly SignedCharter[] {
    const { charter: adopted } = this.#deps.store.tally;
    const pending = this.#deps.charters.verified().slice(adopted.epoch);
    const restartAt = pending.findIndex(({ charter }) => charter.restart !== undefined);
    const reachable = restartAt < 0 ? pending : pending.slice(0, restartAt);
    return maySkipCharters(adopted) ? fittingOneBlock(reachable) : reachable.slice(0, 1);
  }
}
