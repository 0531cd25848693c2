import type { SQLInputValue } from "node:sqlite";
import type { BlockRange, Coverage } from "@quorate/core";

type Query = (sql: string, ...values: SQLInputValue[]) => readonly Record<string, unknown>[];

/** The table in which a file lists the ranges of blocks whose records it lacks. */
export const HOLE_TABLE = `CREATE TABLE IF NOT EXISTS hole (
  from_block INTEGER PRIMARY KEY,
  through_block INTEGER NOT NULL
);`;

export function readHoles(query: Query): BlockRange[] {
  return query("SELECT * FROM hole ORDER BY from_block").map((row) => ({
    fromBlock: BigInt(row["from_block"] as number),
    throughBlock: BigInt(row["through_block"] as number),
  }));
}

/** Call it inside a transaction. */
export function writeHoles(query: Query, holes: readonly BlockRange[]): void {
  query("DELETE FROM hole WHERE true");
  for (const { fromBlock, throughBlock } of holes)
    query("INSERT INTO hole VALUES (?, ?)", fromBlock, throughBlock);
}

/**
 * The first block after the newest hole, or 0 without a hole. Release 0.6.0 knows no holes, and
 * reads everything below this block again.
 */
export function unbrokenFrom({ holes }: Pick<Coverage, "holes">): bigint {
  return (holes.at(-1)?.throughBlock ?? -1n) + 1n;
}

/**
 * The holes of a file that is unbroken only from this block on. If the table says otherwise,
 * release 0.6.0 wrote the file last, and all earlier blocks count as unread.
 */
export function holesBelow(query: Query, fromBlock: bigint): BlockRange[] {
  if (fromBlock === 0n) return [];
  const holes = readHoles(query);
  if (unbrokenFrom({ holes }) === fromBlock) return holes;
  return [{ fromBlock: 0n, throughBlock: fromBlock - 1n }];
}
