import type { NodeId, QuestionName } from "../../ids.ts";
import type { Outlier } from "../../question/outliers.ts";
import type { AttemptRecord, Question, QuestionState } from "../../question/question.ts";
import type { FeedPlace } from "./feed-file.ts";

/**
 * The record of an id that has the form of an attempt, although this node's backend has not asked
 * the name. It is the result if the backend asks later.
 */
export interface UnaskedRecord extends AttemptRecord {
  readonly name: QuestionName;
}

/** How far the node has applied its outcome feed to the questions. */
export interface FeedProgress extends FeedPlace {
  /** Whether the feed has listed a result without its id, which may belong to any question. */
  readonly hasUnnamed: boolean;
}

/** What a node remembers about the trustees, for all its questions. */
export interface TrusteeNotes {
  readonly outliers: readonly Outlier[];
  /** The trustees that were last seen with release 0.7.0, which sends no pre-votes. */
  readonly onOldRelease: readonly NodeId[];
}

export interface QuestionWrites {
  /** Each replaces the stored question of its name. */
  readonly questions?: readonly Question[];
  /** A record of a known name and attempt is ignored. */
  readonly records?: readonly UnaskedRecord[];
  readonly progress?: FeedProgress;
  /** They replace the stored notes. */
  readonly notes?: TrusteeNotes;
}

export interface QuestionPage {
  readonly states: readonly QuestionState[];
  /** The last name of the previous page, or null for the first page. */
  readonly after: QuestionName | null;
  readonly limit: number;
}

/**
 * Stores the questions that this node's backend has asked, permanently. No method's cost may grow
 * with the number of questions that it does not return. Any method may throw an error that names
 * the file and the remedy.
 */
export interface QuestionStore {
  /**
   * Call this before any other method. Creates an empty store if there never was one, and rejects if
   * the store has lost synced writes. Idempotent.
   */
  open(): Promise<void>;
  /**
   * Writes all or nothing, and reads see the writes at once. A crash may undo the newest calls,
   * each as a whole, until the next `sync`.
   */
  write(writes: QuestionWrites): void;
  /**
   * Makes all earlier writes durable, without blocking the event loop. Concurrent calls may share
   * one sync, and a call without new writes is free.
   */
  sync(): Promise<void>;
  close(): Promise<void>;

  get(name: QuestionName): Question | undefined;
  /** The questions in these states (`stateOf`), in the order of their names' character codes. */
  list(page: QuestionPage): readonly Question[];
  counts(): Readonly<Record<QuestionState, number>>;
  /**
   * The alarming questions (`isAlarming`) whose `changedAtMs` is later than this, newest first.
   * @param limit applies to each state, and apart from that to its questions with a second record,
   * so that many alarms of one kind hide none of another
   */
  alarmsSince(timeMs: number, limit: number): readonly Question[];
  /** The name's unasked records, lowest attempt first. */
  recordsOf(name: QuestionName): readonly AttemptRecord[];
  /** The unasked records that follow one, or the first ones, by name and then by attempt. */
  listRecords(after: UnaskedRecord | null, limit: number): readonly UnaskedRecord[];
  progress(): FeedProgress | null;
  /** Both lists are empty in a new store. */
  notes(): TrusteeNotes;
}
