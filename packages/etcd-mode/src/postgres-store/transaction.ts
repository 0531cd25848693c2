import { assert } from "@quorate/core";
import { StoreError } from "@quorate/core/ports";
import type { Row } from "./row.ts";

/** Runs one statement. `doing` describes its purpose, for error messages. */
export interface Queries {
  query(doing: string, text: string, values?: readonly unknown[]): Promise<readonly Row[]>;
}

// Under READ COMMITTED each statement sees what others committed before it. That is enough, because
// all decisions are made under row locks. Both settings are the usual defaults, but are set
// explicitly. READ WRITE is left out, because it would override an operator's
// `default_transaction_read_only`.
const BEGIN =
  "BEGIN TRANSACTION ISOLATION LEVEL READ COMMITTED; SET LOCAL synchronous_commit TO on";

/**
 * Matches `SELECT … FOR UPDATE`, the only kind of statement that is sent before BEGIN is answered.
 * After a failed BEGIN, a write would be auto-committed.
 */
const ONLY_LOCKS = /^\s*SELECT\b[^;]*\bFOR UPDATE$/;

/**
 * One database transaction, which begins when this object is constructed. Statements that are
 * issued together, as by `Promise.all`, run in that order and share one round trip. Once one has
 * failed, all later ones reject with its error.
 */
export class Transaction implements Queries {
  readonly #session: Queries;
  readonly #begun: Promise<unknown>;
  /** Resolves once all statements so far have succeeded, or rejects with the first failure. */
  #answered: Promise<unknown>;
  #isOpen = true;

  constructor(session: Queries) {
    this.#session = session;
    this.#begun = session.query("beginning a transaction", BEGIN).catch((error: unknown) => {
      // If BEGIN fails, report UNAVAILABLE, so that the connection is discarded.
      if (!(error instanceof StoreError)) throw error;
      const how = { retryable: true, server: "postgres", cause: error } as const;
      throw new StoreError("UNAVAILABLE", error.message, how);
    });
    this.#begun.catch(reportedLater);
    this.#answered = this.#begun;
  }

  query(doing: string, text: string, values?: readonly unknown[]): Promise<readonly Row[]> {
    const send = async (): Promise<readonly Row[]> => {
      assert(this.#isOpen, "a statement is sent before its transaction ends");
      return await this.#session.query(doing, text, values);
    };
    const isFirst = this.#answered === this.#begun;
    const sent = isFirst && ONLY_LOCKS.test(text) ? send() : this.#begun.then(send);
    sent.catch(reportedLater);
    const rows = this.#answered.then(() => sent);
    this.#answered = rows;
    return rows;
  }

  /**
   * Runs `body`, after which no more statements are accepted. Resolves when all its statements have
   * succeeded.
   */
  async run<T>(body: (tx: Queries) => Promise<T>): Promise<T> {
    try {
      const result = await body(this);
      await this.#answered;
      return result;
    } finally {
      this.#isOpen = false;
    }
  }
}

function reportedLater(): void {}
