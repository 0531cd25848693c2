import type {
  AskRefusal,
  NodeId,
  Outlier,
  Question,
  QuestionName,
  QuestionRequest,
  QuestionState,
  Stance,
  TxId,
  Value,
  Wait,
} from "@quorate/core";
import type { QuestionPage, QuestionStore } from "@quorate/core/ports";
import type { Options } from "../../shared/uses.ts";
import type { Loss } from "../outcomes/known-results.ts";
import type { PendingQuestions } from "../pre-votes/pre-votes.ts";

export interface QuestionOptions {
  /** How long the node votes on a question after it was asked or resumed, in ms. */
  readonly expireAfterMs: number;
  /** Maximum questions that are waiting or disputed. */
  readonly openMax: number;
}

/** What a node needs to keep questions. */
export interface QuestionPorts extends QuestionOptions {
  readonly store: QuestionStore;
}

/** Where one trustee stands on a question, as far as this node knows. */
export interface TrusteeView {
  readonly nodeId: NodeId;
  readonly stance: Stance;
  /** Null if it is not known. A dry run shows no other trustee's value before the result. */
  readonly value: Value | null;
  /** Its vote on the current attempt, which may be for an earlier value. A dry run shows none. */
  readonly vote: Value | null;
  readonly isReady: boolean;
  readonly isOnline: boolean;
  readonly isCorrected: boolean;
  readonly isConfirmed: boolean;
  /** Whether its dissent keeps this node from voting. */
  readonly holds: boolean;
  /** The dissenters that hold the question at its node, as it reports them. */
  readonly heldBy: readonly NodeId[];
  readonly runsOldRelease: boolean;
}

/** A question as a backend sees it. Times are in ms since the Unix epoch. */
export interface QuestionView
  extends Pick<
    Question,
    "name" | "value" | "result" | "secondRecord" | "askedAtMs" | "expiresAtMs" | "changedAtMs"
  > {
  readonly state: QuestionState;
  /** The result's attempt, or else the current one. */
  readonly attempt: number;
  /** Set while the question is waiting or disputed. */
  readonly wait: Wait | null;
  /**
   * While the question is open, every trustee of the charter, in its order. Afterwards only this
   * trustee, and those whose last known value differs from its own.
   */
  readonly trustees: readonly TrusteeView[];
  /** This trustee's vote on the current attempt, if it is for an earlier value. That vote stands. */
  readonly standingVote: Value | null;
  /**
   * Set if the question's result was final, and is not now. `result` is then null, and the state is
   * `waiting`, or `withdrawn` once the result is dropped.
   */
  readonly lost: Loss | null;
}

/** The other meaning that a new question's name has at this node. */
export type NameUse =
  /** It is a plain id on which this trustee has voted, or which has a record. */
  | { readonly as: "votedId" | "recordedId" }
  /** It is the id of an attempt of the question `name`. */
  | { readonly as: "attempt"; readonly name: QuestionName }
  /** A record of the plain id `txId` would count as the question's result. */
  | { readonly as: "prefix"; readonly txId: TxId };

/**
 * Why a node can't tell whether an id is a plain id or a question's retry: its tally can't be read,
 * is behind, or does not know the id although the contract has recorded it.
 */
export type UncheckedCause = "unreadable" | "behind" | "unknown";

export type NameRefusal =
  | { readonly kind: "NAME_USED"; readonly use: NameUse }
  /** The same request may succeed later. */
  | {
      readonly kind: "NAME_UNCHECKED";
      readonly txId: TxId;
      readonly attempt: number;
      readonly cause: UncheckedCause;
    };

/** The answer to one request. A refusal has stored nothing. */
export type Asked =
  | { readonly kind: "ASKED"; readonly question: QuestionView }
  | AskRefusal
  | NameRefusal
  | { readonly kind: "QUESTIONS_FULL"; readonly openMax: number };

/** The answer to a confirmation. A question that has its result needs none, and is `CONFIRMED`. */
export type Confirmed =
  | { readonly kind: "CONFIRMED" | "NOT_DISPUTED"; readonly question: QuestionView }
  | { readonly kind: "QUESTION_UNKNOWN" };

/**
 * The questions of this node's backend. Every method throws or rejects if the store fails, and
 * while the node starts or stops. The error's message is meant for the caller.
 */
export interface Questions {
  /**
   * Gives or corrects values, in one transaction, and resolves once they are durable. Idempotent.
   * @param options.isDryRun stores and sends nothing, and answers as the request would be answered
   * @returns an answer for each request, in order
   */
  ask(
    requests: readonly QuestionRequest[],
    options?: { readonly isDryRun: boolean },
  ): Promise<readonly Asked[]>;
  /** Confirms this trustee's values against the present dissenters. Durable and idempotent. */
  confirm(names: readonly QuestionName[]): Promise<readonly Confirmed[]>;
  /**
   * Takes this trustee's values back, and stops its further votes. Durable and idempotent, and without
   * effect on a question that has ended.
   * @returns null for an unknown name
   */
  withdraw(names: readonly QuestionName[]): Promise<readonly (QuestionView | null)[]>;
  get(name: QuestionName): QuestionView | null;
  list(page: QuestionPage): readonly QuestionView[];
  /** Resolves when the question may have changed, when the node stops, or when the signal aborts. */
  nextChange(name: QuestionName, options: Options): Promise<void>;
  /** The question of which the id is an attempt, or null if this node's backend has not asked it. */
  nameOf(txId: TxId): QuestionName | null;
  /** Whether the node knows a record of one of the name's attempts, asked here or not. */
  hasRecord(name: QuestionName): boolean;
  /** By their stored states, in which a lost result still counts. */
  counts(): Readonly<Record<QuestionState, number>>;
  /** The waiting and disputed questions, from memory. Just after a start, some may be missing. */
  openQuestions(): Iterable<Question>;
  /** The questions that have ended in an alarming way (`isAlarming`), newest first. */
  alarmsSince(timeMs: number, limit: number): readonly Question[];
  /** The trustees whose dissent holds no new question. This trustee may be one of them. */
  outliers(): readonly Outlier[];
  /**
   * The names without a record that await this trustee's value, or its decision in a dispute, in the
   * order of their character codes.
   */
  pending(after: QuestionName | null, limit: number): PendingQuestions;
  /** Whether `pending` lists the name for lack of this trustee's value. */
  isPending(name: QuestionName): boolean;
}
