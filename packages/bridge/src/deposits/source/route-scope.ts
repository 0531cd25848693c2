import type { DatabaseSync } from "node:sqlite";
import { atomically } from "@quorate/platform/sqlite";
import type { ArgumentFilter } from "../../chain/source/argument-filter.ts";
import { SourceSettingError } from "../errors.ts";
import type { ScanState } from "./scan-state.ts";

/**
 * The table that stores a `RouteScope`, in at most one row. Add it to the `additions` of the state
 * file's format.
 */
export const SCOPE_TABLE = `
  CREATE TABLE scope (
    route TEXT NOT NULL, end_block INTEGER, end_passed INTEGER NOT NULL, filter TEXT NOT NULL
  ) STRICT;`;

export interface ScopeSettings {
  /** The route's name. A scope that was stored for a different route is discarded. */
  readonly route: string;
  readonly endBlock: number | undefined;
  readonly filter: ArgumentFilter | undefined;
  /**
   * The value of `--lift-end`: the end block to remove. It must match the stored end, so a flag
   * that is left in place does not lift a later end.
   */
  readonly liftEnd?: number | undefined;
}

interface Row {
  readonly route: string;
  readonly endBlock: number | null;
  readonly isPassed: number;
  readonly filter: string;
}

const NO_FILTER = "[]";

/**
 * Stores `source.endBlock` and `source.where`, which select a scanner's logs, in its state file.
 *
 *     no end ◄─ settings ─► a future end ─ the cursor reaches it ─► a passed end ─ --lift-end ─┐
 *        ▲                       ▲─────────────────────────────────────────────────────────────┘
 *
 * The next route may pay the logs after a passed end. So a passed end stays in force even if the
 * setting is removed or the cursor moves back.
 */
export class RouteScope {
  readonly #database: DatabaseSync;
  readonly #scan: ScanState;
  #problem: string | null = null;

  /**
   * Construct this before anything moves the cursor back, so that it can record whether the cursor
   * had reached the end block.
   */
  constructor(database: DatabaseSync, scan: ScanState) {
    this.#database = database;
    this.#scan = scan;
    this.notePassedEnd();
  }

  /** The last block whose events belong to the route. */
  get endBlock(): number | undefined {
    return this.#row()?.endBlock ?? undefined;
  }

  /** Whether the cursor has reached the route's end block. */
  get hasEnded(): boolean {
    return this.#scan.cursor().block >= (this.endBlock ?? Infinity);
  }

  /** Why the effective end block differs from `source.endBlock`, or null if they are equal. */
  get problem(): string | null {
    return this.#problem;
  }

  /**
   * Applies and stores the settings at start-up.
   * @returns whether earlier blocks may have been read with a different filter
   * @throws SourceSettingError if the end block is behind the cursor. Nothing is stored then
   */
  follow({ route, endBlock: wanted, filter, liftEnd }: ScopeSettings): boolean {
    const row = this.#row();
    const before = row?.route === route ? row : undefined;
    const isBinding = before?.isPassed === 1 && before.endBlock !== liftEnd;
    const passed = (isBinding ? before.endBlock : null) ?? Infinity;
    const end = Math.min(wanted ?? Infinity, passed);
    const cursor = this.#scan.cursor();
    if (end < cursor.block)
      throw new SourceSettingError(
        `source.endBlock ${end} is behind the cursor: blocks up to ${cursor.block} have already been read, and their logs may be paid. ` +
          "Agree with the other trustees on a future block. If they have ended the route there already, " +
          "keep that source.endBlock, check that source.startBlock is after any reorg of a final block, and then move the state file aside",
      );
    this.#problem =
      end < (wanted ?? Infinity)
        ? `the route has ended at block ${end}, so set source.endBlock to that again. Only if no other consumer pays later deposits, restart once with --lift-end ${end}`
        : null;
    const topics = filter === undefined ? NO_FILTER : JSON.stringify(filter.topics);
    atomically(this.#database, () => {
      this.#database.exec("DELETE FROM scope");
      this.#database
        .prepare("INSERT INTO scope VALUES (?, ?, ?, ?)")
        .run(route, end === Infinity ? null : end, Number(isBinding), topics);
      if (end !== Infinity) this.#scan.dropLeadsAfter(end);
      this.notePassedEnd();
    });
    return cursor.hash !== null && topics !== (before?.filter ?? NO_FILTER);
  }

  /**
   * Records that the cursor has reached the end block, if it has. Call this whenever the cursor
   * advances.
   */
  notePassedEnd(): void {
    this.#database.exec(
      "UPDATE scope SET end_passed = 1 WHERE end_passed = 0 AND end_block <= (SELECT block FROM cursor)",
    );
  }

  #row(): Row | undefined {
    const row: unknown = this.#database
      .prepare("SELECT route, end_block AS endBlock, end_passed AS isPassed, filter FROM scope")
      .get();
    return row as Row | undefined;
  }
}
