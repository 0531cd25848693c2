import type { TxId } from "@quorate/core";
import type { Change, ChangeSet, ClusterConfig } from "@quorate/core/ports";
import type { Options } from "@quorate/core/runtime";
import { checksOf } from "./node-checks.ts";
import type { TrusteeNodeDependencies, TrusteeNodeOptions } from "./node-dependencies.ts";
import type { NodeParts } from "./node-parts.ts";
import { readChangedConfig } from "./shared/contract/changed-config.ts";
import { FinishedIds } from "./trustee/tally/finished-ids.ts";

/** A key of the store that was deleted while votes still needed the proofs in it. */
export interface DeletedProofs {
  readonly key: string;
  readonly votes: number;
  readonly atMs: number;
}

/**
 * Passes each event of a running node to the parts that need it: a revision of the tally,
 * a gap in the revisions, ids from before this start, a new charter, and results that are final on
 * the chain.
 */
export class Dispatcher {
  readonly #options: TrusteeNodeOptions;
  readonly #deps: TrusteeNodeDependencies;
  readonly #parts: NodeParts;
  readonly #finished = new FinishedIds();
  /** The most recent deletion that this process has seen. */
  deletedProofs: DeletedProofs | null = null;

  constructor(
    options: TrusteeNodeOptions,
    dependencies: TrusteeNodeDependencies,
    parts: NodeParts,
  ) {
    this.#options = options;
    this.#deps = dependencies;
    this.#parts = parts;
  }

  /** Handles one revision of the tally. The numbered stages must keep their order. */
  async onChanges(unverified: ChangeSet, options: Options): Promise<void> {
    const { response, board, view, events, review, outcomeFeed, muted } = this.#parts;
    const { absences, aborts, metrics, committed } = this.#parts;

    // 1. Any trustee may be able to write to the tally, so drop forged bans and violations first.
    const set = response.sift(unverified);

    // 2. Count the votes before the view changes, because an id's previous status tells whether a
    // vote is late.
    board.note(set, view);

    // 3. Update the view and the indexes beside it. Nothing is awaited here, so other tasks never
    // see one without the other. `muted` verifies bans itself, and notes which ids the view holds.
    const touched = view.apply(set);
    if (touched.size > 0) this.#deps.idlePace.noteWork();
    events.applied.tell(set);
    review.onChanges(set);
    outcomeFeed.onChanges(set);
    muted.onChanges(unverified);

    // 4. Adopt a new charter before the steps act on this revision. This is the only wait.
    for (const change of set.changes) {
      if (change.kind !== "config") this.#onChange(change);
      else this.reconfigure(await readChangedConfig(this.#deps, options));
    }

    // 5. Run the parts that read the updated view and charters.
    this.#runSteps(set, touched);
    absences.onChanges(set);
    aborts.onChanges(set);
    events.handled.tell(unverified);
    metrics.activeVotes.set({}, this.openTransactions);

    // 6. Wake the listeners last, so that a waiting client reads the node's new state.
    committed.tell(set, touched);
  }

  /**
   * Reads the tally as start-up does, after the store has compacted revisions that the watch has missed.
   * @returns the revision after which the watch continues
   */
  async reload(options: Options): Promise<bigint> {
    const { charters, gossip } = this.#deps;
    const { view, earlier, response, muted, outcomeFeed, announcer } = this.#parts;
    const { events, cosigner, voter, committed } = this.#parts;
    const { store } = this.#parts.mode;
    const { revision, bans } = await store.readBans(options);
    this.reconfigure(await charters.readChanged(options));
    await events.reloading.run(options);
    const presence = await store.readPresence(options);

    // Empty the view, and tell the steps which ids have left it.
    const nothing: ChangeSet = { revision, changes: [] };
    const forgotten = new Set(view.recent());
    view.skipTo(revision);
    view.load(presence);
    events.emptied.tell();
    this.#runSteps(nothing, forgotten);

    // Fill it again, and tell the steps which ids it holds now.
    await earlier.reload(revision, options);
    response.onGap(bans);
    muted.load(new Map([...bans, ...view.banRecords]), view.recent());
    const loaded = new Set(view.recent());
    this.#runSteps(nothing, loaded);

    cosigner.onGap();
    voter.reviewAll();
    outcomeFeed.onGap();
    announcer.onPresence(view.presence.get(gossip.localPeerId) ?? null);
    this.#refreshAuthors();
    events.reloaded.tell(revision);
    committed.tell(nothing, forgotten.union(loaded));
    return revision;
  }

  /** Call with open ids from before this start, once the sweep has put them into the view. */
  onFound(txIds: readonly TxId[]): void {
    const { lone, deadlines, publisher, intake, voter } = this.#parts;
    for (const step of [lone, deadlines, publisher, intake, voter]) step.onView(txIds);
  }

  /** Call with ids that this node has seen in the contract at a final block. */
  onConfirmed(txIds: ReadonlySet<TxId>, block: bigint): void {
    const { mayCosign, events, follower, outcomeFeed, committed, view } = this.#parts;
    mayCosign.forgetRecorded([...txIds], block);
    events.observed.tell({ kind: "confirmed", txIds });
    follower.onConfirmed(block);
    outcomeFeed.onConfirmed(txIds, block);
    committed.tell({ revision: view.revision, changes: [] }, txIds);
    this.#forgetFinished(txIds);
  }

  /** Call with the configuration whenever the verified charters may have changed. */
  reconfigure(config: ClusterConfig): void {
    const { current, events, response, voter } = this.#parts;
    const isNewCharter = current.config.set !== config.set;
    current.config = config;
    events.observed.tell({ kind: "charters", config });
    if (isNewCharter) response.onCharter();
    if (isNewCharter) voter.reviewAll();
    this.refreshTrustees();
    const { epoch, fingerprint } = config.set;
    if (isNewCharter) this.#deps.logger.info("charter changed", { epoch, fingerprint });
  }

  /** Recomputes which peers may publish votes, and the metrics of each trustee. */
  refreshTrustees(): void {
    const { gossip } = this.#deps;
    const { board, current, view, intake } = this.#parts;
    this.#refreshAuthors();
    const status = { ...gossip.status(), self: gossip.localPeerId };
    const checks = checksOf(this.#options, this.#deps, this.#parts);
    board.refresh(current.config.set, view, status, checks);
    board.noteFaults(this.#parts.preVotes.faults());
    board.noteParked(intake.parkedVotes);
  }

  get openTransactions(): number {
    return this.#parts.deadlines.openTransactions + this.#parts.lone.size;
  }

  /** Tells the steps of a vote's path and of a result's path which ids have changed in the view. */
  #runSteps(set: ChangeSet, touched: ReadonlySet<TxId>): void {
    const { mode, publisher, admission, deadlines, lone, intake, voter } = this.#parts;
    const { seen, mayCosign, cosigner, confirmations, events } = this.#parts;
    for (const step of [mode.recorder, publisher, admission, deadlines, lone]) step.onView(touched);
    if (!mode.decisions.isOwnTally) seen.onView(touched);
    mayCosign.onView(touched);
    for (const step of [intake, cosigner]) step.onChanges(set, touched);
    confirmations.onView(touched);
    events.touched.tell(touched);
    voter.onView(touched);
  }

  #refreshAuthors(): void {
    const { authors, current, deadlines, view } = this.#parts;
    const counting = this.#deps.charters.counting();
    authors.refresh(current.config.set, counting, () => deadlines.openEpochs());
    for (const presence of view.presence.values()) authors.locate(presence);
  }

  #onChange(change: Change): void {
    const { accusations, announcer, authors, view } = this.#parts;
    if (change.kind === "vote") accusations.recorded(change.vote, change.peerId);
    else if (change.kind === "unreadable") this.#onUnreadable(change);
    else if (change.kind === "presence") {
      if (change.peerId === this.#deps.gossip.localPeerId) announcer.onPresence(change.presence);
      else authors.locate(view.presence.get(change.peerId));
    }
  }

  #onUnreadable({ key, problem, lostVotes }: Extract<Change, { kind: "unreadable" }>): void {
    const { logger, clock } = this.#deps;
    logger.error("an unreadable etcd key is ignored", { key, problem });
    if (lostVotes === undefined) return;
    this.#parts.metrics.proofsDeleted.inc({});
    this.deletedProofs = { key, votes: lostVotes, atMs: clock.nowMs() };
  }

  /**
   * Drops old confirmed ids from memory, except those that still await the submitter's CONFIRMED or
   * a deadline.
   */
  #forgetFinished(confirmed: Iterable<TxId>): void {
    const { view, deadlines, seen } = this.#parts;
    const nowMs = this.#deps.clock.monotonicMs();
    this.#finished.add(confirmed, nowMs);
    for (const txId of this.#finished.takeOld(nowMs)) {
      const status = view.status(txId);
      if (status === "SUBMITTED" || deadlines.isOpen(txId)) {
        this.#finished.add([txId], nowMs);
      } else if (status === "CONFIRMED") {
        view.forget(txId);
        seen.forget(txId);
      }
    }
  }
}
