import {
  type NodeId,
  type Outlier,
  type QuestionName,
  requiresPreVotes,
  type Trustee,
  type TrusteeFacts,
} from "@quorate/core";
import type { Presence, QuestionStore, TrusteeNotes } from "@quorate/core/ports";
import { verifiedFormats } from "../../shared/tally/announced-formats.ts";
import type { Uses } from "../../shared/uses.ts";
import type { PreVotes } from "../pre-votes/pre-votes.ts";

export interface RosterDependencies
  extends Uses<"clock" | "config" | "logger" | "verify" | "view"> {
  readonly store: Pick<QuestionStore, "notes" | "write">;
  readonly preVotes: Pick<PreVotes, "isOnline" | "isConnected">;
}

/**
 * What the questions know about each trustee. It stores who is an outlier (`core/question/outliers.ts`)
 * and who was last seen with release 0.7.0. Its methods throw if the store fails.
 */
export class Roster {
  readonly #nodeId: NodeId;
  readonly #deps: RosterDependencies;
  #stored: TrusteeNotes | undefined;
  /** Saves verifying a record of presence for each review. */
  readonly #announced = new WeakMap<Presence, boolean | null>();

  constructor(nodeId: NodeId, dependencies: RosterDependencies) {
    this.#nodeId = nodeId;
    this.#deps = dependencies;
  }

  trustees(): readonly TrusteeFacts[] {
    const { config, view, preVotes } = this.#deps;
    return config().set.trustees.map((trustee) => {
      const { nodeId, peerId } = trustee;
      const runsOldRelease = this.#runsOldRelease(trustee);
      const isReached = runsOldRelease ? preVotes.isConnected(nodeId) : preVotes.isOnline(nodeId);
      return {
        nodeId,
        isOnline: nodeId === this.#nodeId || isReached,
        isCatchingUp: !isReached && preVotes.isConnected(nodeId),
        isBanned: view.bans.has(peerId),
        isFaulty: view.bans.get(peerId) === "PROOF",
        isOutlier: this.#find(nodeId) !== undefined,
        runsOldRelease,
      };
    });
  }

  outliers(): readonly Outlier[] {
    return this.#notes.outliers;
  }

  /** Call when a trustee's value for a question differs from t equal ones. */
  noteDissent(nodeId: NodeId, name: QuestionName): void {
    const { clock, logger } = this.#deps;
    const known = this.#find(nodeId);
    if (known?.hasAgreed === false) return;
    this.#put({ nodeId, name, sinceMs: Math.floor(clock.nowMs()), ...known, hasAgreed: false });
    if (known === undefined)
      logger.warn("a trustee's value differs from the others', so it holds no new question", {
        trustee: nodeId,
        question: name,
      });
  }

  /** Call when a trustee's value equals a result. */
  noteAgreement(nodeId: NodeId): void {
    const known = this.#find(nodeId);
    if (known?.hasAgreed === false) this.#put({ ...known, hasAgreed: true });
  }

  /**
   * Stores the releases that were last seen, and ends the outliers whose time is over.
   * @param blockers the trustees whose dissent keeps a question from its result
   */
  refresh(blockers: () => ReadonlySet<NodeId>): void {
    const { set } = this.#deps.config();
    const notes = this.#notes;
    const blocking = notes.outliers.some(({ hasAgreed }) => hasAgreed) ? blockers() : null;
    const outliers = notes.outliers.filter(
      ({ nodeId, hasAgreed }) => set.byNodeId.has(nodeId) && (!hasAgreed || blocking?.has(nodeId)),
    );
    const old = set.trustees.filter((trustee) => this.#runsOldRelease(trustee));
    const onOldRelease = old.map(({ nodeId }) => nodeId);
    if (
      outliers.length < notes.outliers.length ||
      onOldRelease.join() !== notes.onOldRelease.join()
    )
      this.#write({ outliers, onOldRelease });
  }

  /** A trustee that was never seen casts no vote, so no dissent has to reach it yet. */
  #runsOldRelease(trustee: Trustee): boolean {
    const { rules } = this.#deps.config().set;
    if (requiresPreVotes(rules) || trustee.nodeId === this.#nodeId) return false;
    const announced = this.#announcesPreVotes(trustee);
    if (announced !== null) return !announced;
    return this.#notes.onOldRelease.includes(trustee.nodeId);
  }

  /** Null if the trustee's node is not running, or its record of presence is forged. */
  #announcesPreVotes(trustee: Trustee): boolean | null {
    const { config, view, verify } = this.#deps;
    const presence = view.presence.get(trustee.peerId);
    if (presence === undefined) return null;
    const known = this.#announced.get(presence);
    if (known !== undefined) return known;
    const formats = verifiedFormats(config().set.clusterId, trustee, presence, verify);
    const announced = formats === null ? null : requiresPreVotes({ version: formats.rules });
    this.#announced.set(presence, announced);
    return announced;
  }

  get #notes(): TrusteeNotes {
    this.#stored ??= this.#deps.store.notes();
    return this.#stored;
  }

  #find(nodeId: NodeId): Outlier | undefined {
    return this.#notes.outliers.find((one) => one.nodeId === nodeId);
  }

  #put(outlier: Outlier): void {
    const others = this.#notes.outliers.filter(({ nodeId }) => nodeId !== outlier.nodeId);
    this.#write({ ...this.#notes, outliers: [...others, outlier] });
  }

  #write(notes: TrusteeNotes): void {
    this.#deps.store.write({ notes });
    this.#stored = notes;
  }
}
