import {
  attemptId,
  attemptIds,
  attemptOf,
  LIMITS,
  parseTxId,
  type QuestionName,
  type QuestionRequest,
  type TxId,
  type TxSnapshot,
  unwrap,
  withClaim,
} from "@quorate/core";
import type { OutcomeJournal, QuestionStore, TallyFeed, VoteJournal } from "@quorate/core/ports";
import { eachInBatches } from "@quorate/core/runtime";
import { isAbortFinal } from "./question-facts.ts";
import type { NameRefusal, NameUse, UncheckedCause } from "./questions.ts";

export interface NameUseDependencies {
  readonly questions: Pick<QuestionStore, "get" | "recordsOf">;
  readonly journal: Pick<VoteJournal, "get" | "hasIdWithPrefix">;
  readonly outcomes: Pick<OutcomeJournal, "get">;
  readonly tally: Pick<TallyFeed, "read">;
  /** Whether the node knows that its tally lacks blocks of the log. */
  readonly isBehind: () => boolean;
  /** Whether the node has accepted a vote on the id that the journal may not have yet. */
  readonly isVoting: (txId: TxId) => boolean;
  /** False if `isVoting` is false for every id from `NAME:2` on, of any name. */
  readonly isVotingOnLaterIds: () => boolean;
  /** Whether the node knows a final record of the id, or the cluster used it before a migration. */
  readonly isRecorded: (txId: TxId) => boolean;
}

/**
 * An id from `NAME:2` on that has this trustee's vote, or the name's first record. It is a
 * question's retry if an abort precedes it. Otherwise it is a plain id that only looks like one,
 * such as `rate-12:30`.
 */
export interface LaterId {
  readonly attempt: number;
  readonly hasRecord: boolean;
}

/** What the tally has shown about a name's `LaterId`. */
export interface Verdict {
  readonly attempt: number;
  readonly finding: "retry" | "plain" | UncheckedCause;
}

/** How long a request waits for the tally, in ms. It is well below a client's timeout. */
const READ_MS = 3_000;

/**
 * Finds the other meaning that a new question's name already has. A text must not be both a name
 * and a plain id, or it could get two results. `MaySign` guards the plain votes.
 *
 * Only this trustee's own requests and the contract's records count. If other trustees' votes did,
 * any one of them could destroy a name by voting on it first.
 */
export class NameUses {
  readonly #deps: NameUseDependencies;

  constructor(dependencies: NameUseDependencies) {
    this.#deps = dependencies;
  }

  /** The lowest later id of each name that is not asked yet. Most names have none. */
  laterIdsOf(names: readonly QuestionName[]): ReadonlyMap<QuestionName, LaterId> {
    const laterIds = new Map<QuestionName, LaterId>();
    for (const name of names) {
      const later = this.#deps.questions.get(name) === undefined ? this.#laterIdOf(name) : null;
      if (later !== null) laterIds.set(name, later);
    }
    return laterIds;
  }

  /** Looks for an abort before each of these ids. It never rejects. */
  async judge(
    laterIds: ReadonlyMap<QuestionName, LaterId>,
  ): Promise<ReadonlyMap<QuestionName, Verdict>> {
    const signal = AbortSignal.timeout(READ_MS);
    const verdicts = new Map<QuestionName, Verdict>();
    await eachInBatches([...laterIds], async ([name, later]) => {
      const finding = await this.#findAbort(name, later, signal).catch(() => "unreadable" as const);
      verdicts.set(name, { attempt: later.attempt, finding });
    });
    return verdicts;
  }

  /**
   * Returns why a new question must be refused, or null. It is synchronous, so that no vote is
   * accepted between this check and the question's write.
   * @param isAsked whether this trustee has asked a name, also earlier in the same batch
   * @param verdicts from `judge`. Null if `laterIdsOf` has found none in this very tick
   */
  refusalOf(
    request: QuestionRequest,
    isAsked: (name: QuestionName) => boolean,
    verdicts: ReadonlyMap<QuestionName, Verdict> | null,
  ): NameRefusal | null {
    const { name } = request;
    const use = this.#useAsId(name, isAsked);
    if (use !== null) return { kind: "NAME_USED", use };
    const later = verdicts === null ? null : this.#laterIdOf(name);
    if (later === null) return null;

    const verdict = verdicts?.get(name);
    const { attempt } = later;
    const txId = attemptId(name, attempt);
    // The vote or the record may have arrived while the tally was read.
    const finding = verdict?.attempt === attempt ? verdict.finding : "behind";
    if (finding === "plain") return { kind: "NAME_USED", use: { as: "prefix", txId } };
    // A restored etcd may lack the attempts for ever. A backend that has computed the recorded value
    // then shows that the record is this question's.
    const isRecordedValue = this.#deps.questions.recordsOf(name)[0]?.value === request.value;
    const isRetry = finding === "retry" || (finding === "unknown" && isRecordedValue);
    return isRetry ? null : { kind: "NAME_UNCHECKED", txId, attempt, cause: finding };
  }

  #useAsId(name: QuestionName, isAsked: (name: QuestionName) => boolean): NameUse | null {
    const { journal, isVoting, isRecorded } = this.#deps;
    const txId = unwrap(parseTxId(name));
    const asAttempt = attemptOf(txId);
    if (asAttempt !== null && isAsked(asAttempt.name))
      return { as: "attempt", name: asAttempt.name };
    if (isRecorded(txId)) return { as: "recordedId" };
    return isVoting(txId) || journal.get(txId) !== undefined ? { as: "votedId" } : null;
  }

  #laterIdOf(name: QuestionName): LaterId | null {
    const { questions, journal, isVoting, isVotingOnLaterIds } = this.#deps;
    const firstRecord = questions.recordsOf(name)[0]?.attempt;
    // For most names, this one query replaces 63.
    const mayHaveVotes = journal.hasIdWithPrefix(`${name}:`);
    if (firstRecord === undefined && !mayHaveVotes && !isVotingOnLaterIds()) return null;
    for (let attempt = 2; attempt <= LIMITS.questionAttemptsMax; attempt++) {
      if (attempt === firstRecord) return { attempt, hasRecord: true };
      const txId = attemptId(name, attempt);
      const hasVoted = isVoting(txId) || (mayHaveVotes && journal.get(txId) !== undefined);
      if (hasVoted) return { attempt, hasRecord: false };
    }
    return null;
  }

  /** The tally keeps an abort for ever, also after it has retired the result that followed. */
  async #findAbort(
    name: QuestionName,
    { attempt, hasRecord }: LaterId,
    signal: AbortSignal,
  ): Promise<Verdict["finding"]> {
    const { outcomes, tally, isBehind } = this.#deps;
    const earlier = attemptIds(name).slice(0, attempt - 1);
    if (earlier.some((txId) => isAbortFinal(txId, outcomes))) return "retry";
    const read = async (txId: TxId): Promise<TxSnapshot> =>
      (await tally.read(txId, { signal })).snapshot;
    const wasBehind = isBehind();
    // A tally that has the recorded attempt's decision also has every abort that led to it.
    const lacksDecision = hasRecord && !isSubmitted(await read(attemptId(name, attempt)));
    if ((await Promise.all(earlier.map(read))).some(isAborted)) return "retry";
    if (wasBehind) return "behind";
    return lacksDecision ? "unknown" : "plain";
  }
}

function isSubmitted({ claim, decision }: TxSnapshot): boolean {
  return claim !== null || decision?.kind === "SUBMIT";
}

function isAborted(snapshot: TxSnapshot): boolean {
  return withClaim(snapshot).status === "ABORTED_BYZANTINE" || snapshot.decision?.kind === "ABORT";
}
