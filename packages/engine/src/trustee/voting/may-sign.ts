import {
  assert,
  attemptOf,
  type Charter,
  equalBytes,
  fitsValueBits,
  isArchived,
  LogPace,
  type NodeId,
  parseQuestionName,
  type PeerId,
  type QuestionName,
  type TxId,
  type TxSnapshot,
  type Value,
  valueBitsOf,
  type Vote,
} from "@quorate/core";
import type { CastOutcome } from "../receipts/refusal.ts";
import type { NodeUses } from "../uses.ts";
import { type CharterForDependencies, charterFor } from "./charter-for.ts";
import { type OwnVoteDependencies, ownVote } from "./own-votes.ts";

/** A vote that this trustee is asked to sign. */
export interface VoteRequest {
  readonly txId: TxId;
  readonly value: Value;
  /** A plain vote that a client has sent, or the node's own vote on an attempt of a question. */
  readonly origin: "client" | "question";
}

/** Why the ordering mode refuses a vote. Only a mode that removes old ids from its tally does. */
export type ScreenRefusal =
  /**
   * The contract holds a result for the id, and either
   * - the id is retired, so the tally no longer has its claim and its votes, or
   * - the vote might contradict the result or a vote that the journal has lost, and this process has
   *   not followed the id since its claim. A restored tally can show a retired id as live.
   */
  | { readonly kind: "ARCHIVED" }
  /** The index of spent keys, the contract or the tally can't be read to rule that out. */
  | { readonly kind: "UNCHECKED" };

/** Returns those of the votes that must not be signed. Never rejects. */
export type Screen = (
  votes: readonly Pick<Vote, "txId" | "value">[],
) => Promise<ReadonlyMap<TxId, ScreenRefusal>>;

export interface AskedQuestions {
  /** False while the node starts or stops. */
  readonly isRunning: boolean;
  /** Whether this node's backend has ever asked the name. Throws if the store fails. */
  has(name: QuestionName): boolean;
}

export interface MaySignDependencies
  extends OwnVoteDependencies,
    CharterForDependencies,
    NodeUses<"clock" | "view"> {
  /** The current charter. */
  readonly set: () => Charter;
  /** Whether the cluster used an id before its migration. */
  readonly isOld: (txId: TxId) => boolean;
  /**
   * Whether the ordering may hold a vote of this trustee that the tally does not show yet. In BFT mode
   * that is so until the node may sign blocks, while it installs a snapshot, and when its log has
   * halted or its state has diverged.
   */
  readonly isRejoining: () => boolean;
  readonly questions: AskedQuestions;
  /** This trustee's vote on an id that the tally has dropped because the id stayed lone. */
  readonly expiredVoteOn: (txId: TxId) => Value | undefined;
  /** False until the journal has been compared with every id in the store. */
  readonly isJournalComplete: () => boolean;
  readonly screen: Screen;
}

/** The answer of stage 2. An outcome is a refusal, or RECORDED if the tally has this very vote. */
export type Judgement = "sign" | "readStore" | CastOutcome;

/** A vote that has passed stages 1 and 2, or repeats a vote in the journal. */
export interface QueuedVote extends Pick<Vote, "txId" | "value"> {
  /** If set, the vote may be signed only under this charter. */
  readonly onlyUnder: Charter | undefined;
  readonly resolve: (outcome: CastOutcome) => void;
}

/** A vote that is in the journal on disk, and may be signed under `set`. */
export interface BoundVote extends QueuedVote {
  readonly set: Charter;
}

const UNREADABLE =
  "the questions can't be read, so no vote is signed on an id that may belong to one";

/**
 * Every reason for which this trustee refuses to sign a vote. Above all, a vote is binding for ever:
 * no second value is signed for an id, even if a client asks for one or the tally loses the first
 * (I6). A vote passes three stages:
 *
 *     1. objectionTo    when it is requested, and again when it stops being parked
 *     2. judge          when it joins the queue of the next frame
 *     3. bind           just before that frame is signed
 *
 * A request gets here only if it is well formed, and only in a running node. A node does not start,
 * or exits, if another process has its key, or if its journals were copied or lost.
 *
 * Between 1 and 2, `Intake` may park a valid vote on a new id, or refuse it as OVERLOADED. Either way
 * the client must repeat it. Which votes a question requests is decided in `core/question` and
 * `QuestionCaster`.
 *
 * After stage 3 the publisher drops a frame that fails its own verification, because the charter has
 * just changed (UNKNOWN_TRUSTEE). The quota of lone ids and the tally's rules, such as bans, apply
 * after signing.
 *
 * The publisher also repeats a vote that is in the journal. If the tally lacks it, it does so under
 * the vote's own charter. If the tally wants another charter, it does so only if it can read which one
 * (WRONG_EPOCH otherwise). The value is binding already, so a repeat skips stages 1 and 2.
 */
export class MaySign {
  readonly #nodeId: NodeId;
  readonly #deps: MaySignDependencies;
  readonly #publicKey: Uint8Array;
  readonly #pace = new LogPace();
  #isStopped = false;

  constructor(nodeId: NodeId, dependencies: MaySignDependencies) {
    this.#nodeId = nodeId;
    this.#deps = dependencies;
    this.#publicKey = dependencies.signer.publicKey;
  }

  /**
   * Stage 1: returns why the node must not accept the request, or null. It is synchronous, so that
   * no question is asked in between. `NameUses` refuses a question on the name of an accepted vote.
   * @param parked the value of this trustee's parked vote on the id
   */
  objectionTo({ txId, value, origin }: VoteRequest, parked: Value | undefined): CastOutcome | null {
    const { isOld, isRejoining, expiredVoteOn } = this.#deps;
    // The new contract would accept an id from before the migration again.
    if (isOld(txId)) return { kind: "ARCHIVED" };
    // The new vote could contradict an earlier one that the node has yet to learn of.
    if (isRejoining()) return { kind: "REJOINING" };
    const ofQuestions = origin === "client" ? this.#objectionOfQuestions(txId) : null;
    return ofQuestions ?? secondValue(expiredVoteOn(txId), value) ?? secondValue(parked, value);
  }

  /** Whether the id is an attempt of a question that this node's backend has asked. It never throws. */
  belongsToQuestion(txId: TxId): boolean {
    return this.#objectionOfQuestions(txId)?.kind === "ID_OF_QUESTION";
  }

  /** A text must not be both a plain id and part of a question, or it could get two results. */
  #objectionOfQuestions(txId: TxId): CastOutcome | null {
    const { questions, journal, logger, clock } = this.#deps;
    if (!questions.isRunning) return { kind: "STOPPED" };
    try {
      // The id is an attempt of a question, on which only the node votes.
      const attempt = attemptOf(txId);
      if (attempt !== null && questions.has(attempt.name))
        return { kind: "ID_OF_QUESTION", name: attempt.name };
      // The id is a question's name. Release 0.7.0 accepted both, and its vote is binding already.
      const name = parseQuestionName(txId);
      if (name.ok && questions.has(name.value) && journal.get(txId) === undefined)
        return { kind: "ID_OF_QUESTION", name: name.value };
      return null;
    } catch (error) {
      if (this.#pace.isDue(UNREADABLE, clock.monotonicMs())) logger.error(UNREADABLE, { error });
      return { kind: "UNCHECKED" };
    }
  }

  /**
   * Stage 2: compares the vote with this trustee's earlier ones. After "sign", queue the vote without
   * any wait, or a second value could pass too. After "readStore", call `readStore` and judge the
   * vote again: meanwhile the node may have stopped, or queued another value.
   * @param queued the value of this trustee's vote on the id that awaits its outcome
   * @param stored the result of `readStore`
   */
  judge(
    { txId, value }: VoteRequest,
    queued: Value | undefined,
    stored?: TxSnapshot | "unreadable",
  ): Judgement {
    const { view, journal, isJournalComplete } = this.#deps;
    const read = stored === "unreadable" ? undefined : stored;
    const set = this.charterOf(txId);
    assert(
      fitsValueBits(value, valueBitsOf(set)),
      "the journal takes only values of the cluster's width",
    );
    if (!this.#isMember(set)) return { kind: "NOT_A_TRUSTEE" };
    if (this.#isStopped) return { kind: "STOPPED" };
    // The id's votes are purged, so an earlier vote of this trustee may be among them.
    if (view.isArchived(txId) || (read && isArchived(read))) return { kind: "ARCHIVED" };

    const earlier = queued ?? journal.get(txId)?.value;
    const recorded = ownVote((read?.votes ?? view.votes(txId)).get(this.#nodeId), this.#deps);
    // An earlier vote may have left the view, or be missing from a journal that was once lost.
    const mayHaveVoted = earlier !== undefined || journal.hasGaps || !isJournalComplete();
    const isUnknown = recorded === undefined && queued === undefined && stored === undefined;
    if (mayHaveVoted && isUnknown) return "readStore";
    const second = secondValue(earlier ?? recorded?.value, value);
    if (second !== null) return second;
    if (recorded?.value !== value) return "sign";
    return recorded.epoch === this.charterOf(txId, read).epoch ? { kind: "RECORDED" } : "sign";
  }

  /**
   * Reads the id for `judge`. If the store fails, it rejects and nothing is signed, unless the
   * journal has this trustee's value for the id.
   */
  readStore(txId: TxId): Promise<TxSnapshot | "unreadable"> {
    const isInJournal = this.#deps.journal.get(txId) !== undefined;
    return this.#deps.store.read(txId).then(
      ({ snapshot }) => snapshot,
      (error: unknown) => {
        if (!isInJournal) throw error;
        return "unreadable";
      },
    );
  }

  /**
   * Stage 3: lets the ordering mode screen the votes, and writes the rest to the journal, because any
   * vote that might have been published must survive a crash. It resolves each vote that it refuses.
   * Never rejects.
   * @returns the votes that may be signed now
   */
  async bind(votes: readonly QueuedVote[]): Promise<readonly BoundVote[]> {
    const { screen, journal, logger } = this.#deps;
    const refused = await screen(votes);
    const entries: (BoundVote & Pick<Vote, "epoch">)[] = [];
    for (const { txId, value, onlyUnder, resolve } of votes) {
      const refusal = refused.get(txId);
      if (refusal !== undefined) {
        resolve(refusal);
        continue;
      }
      const set = onlyUnder ?? this.charterOf(txId);
      entries.push({ txId, value, onlyUnder, resolve, set, epoch: set.epoch });
    }
    try {
      if (entries.length > 0) await journal.append(entries);
      return entries;
    } catch (error) {
      logger.error("the vote journal can't be written, so nothing is signed", { error });
      for (const { resolve } of entries) resolve({ kind: "JOURNAL_FAILED" });
      return [];
    }
  }

  /** Whether a vote that the tally has refused for its charter may be repeated under this one. */
  mayRepeatUnder(set: Charter): boolean {
    return this.#isMember(set) && !this.#isStopped;
  }

  /** Whether new votes can be signed and would count. Questions keep their votes until then. */
  wouldCount(peerId: PeerId): boolean {
    const { isRejoining, set, view } = this.#deps;
    return !isRejoining() && set().byPeerId.has(peerId) && !view.bans.has(peerId);
  }

  /** The charter under which to vote on the id, by the view unless the store has been read. */
  charterOf(txId: TxId, read?: TxSnapshot): Charter {
    const { view, set, sets } = this.#deps;
    const tx = read ?? { txId, record: view.record(txId), votes: view.votes(txId) };
    return charterFor(tx, { set: set(), sets: sets() }, this.#deps);
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  /** Refuses further votes at stage 2. Those that are queued are still signed. */
  stop(): void {
    this.#isStopped = true;
  }

  /** Whether the charter has this trustee's name with this key. Another key would not verify. */
  #isMember(set: Charter): boolean {
    const member = set.byNodeId.get(this.#nodeId);
    return member !== undefined && equalBytes(member.publicKey, this.#publicKey);
  }
}

/** Refuses a value that differs from this trustee's earlier one. */
function secondValue(earlier: Value | undefined, value: Value): CastOutcome | null {
  const isSecond = earlier !== undefined && earlier !== value;
  return isSecond ? { kind: "ALREADY_VOTED", value: earlier } : null;
}
