import type { DatabaseSync } from "node:sqlite";
import type { ArgumentFilter } from "@quorate/chain-evm/internal";
import { atomically } from "@quorate/sqlite";
import { SourceSettingError } from "../errors.ts";
import type { ScanState } from "./scan-state.ts";

/** One of the `additions` of each file with a `RouteScope`. It has at most one row. */
export const SCOPE_TABLE = `
  CREATE TABLE scope (
    route TEXT NOT NULL, end_block INTEGER, end_passed INTEGER NOT NULL, filter TEXT NOT NULL
  ) STRICT;`;

export interface ScopeSettings {
  /** What was stored for another route is forgotten. */
  readonly route: string;
  readonly endBlock: number | undefined;
  readonly filter: ArgumentFilter | undefined;
  /** The flag `--lift-end`. It names the end that it lifts, so it does nothing if it is left in place. */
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
 * Which logs a reader takes: `source.endBlock` and `source.where`, as its state file has them.
 *
 *     no end ◄─ settings ─► a future end ─ the cursor reaches it ─► a passed end ─ --lift-end ─┐
 *        ▲                       ▲─────────────────────────────────────────────────────────────┘
 *
 * A successor may pay the logs after a passed end. So that end outlasts its setting, and a cursor
 * that goes back.
 */
export class RouteScope {
  readonly #database: DatabaseSync;
  readonly #scan: ScanState;
  #problem: string | null = null;

  /** Make it before anything moves the cursor back. */
  constructor(database: DatabaseSync, scan: ScanState) {
    this.#database = database;
    this.#scan = scan;
    this.notePassedEnd();
  }

  /** The last block whose logs count. */
  get endBlock(): number | undefined {
    return this.#row()?.endBlock ?? undefined;
  }

  /** Whether the cursor stands at the end. */
  get hasEnded(): boolean {
    return this.#scan.cursor().block >= (this.endBlock ?? Infinity);
  }

  /** Why the end is not the one of the settings. Null if it is. */
  get problem(): string | null {
    return this.#problem;
  }

  /**
   * Takes the settings of a start.
   * @returns whether blocks may have been read with another filter
   * @throws SourceSettingError for an end behind the cursor. Nothing is stored then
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
        `source.endBlock ${end} is behind the cursor: blocks up to ${cursor.block} are read, and their logs may be paid. ` +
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

  /** Call it when the cursor has advanced. */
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
