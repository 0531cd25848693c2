import type { HistoryLineage } from "@quorate/ports";

import { bigintOf, bigintOrNull, numberOf, textOf } from "../row.ts";
import type { Queries } from "../session.ts";

const READ = `SELECT revision, revision_offset, restarts, lineage_id FROM projector_position`;
const MOVE = `UPDATE projector_position SET revision = $1, updated_at = now()`;
const ADOPT = `UPDATE projector_position SET lineage_id = $1`;
// History begins again where it had come to: what the other etcd brings is later than all of it.
const RESTART = `
  UPDATE projector_position SET
    lineage_id = $1, restarts = restarts + 1, revision_offset = COALESCE(revision, 0),
    updated_at = now()`;
const NOTE_RESTART = `
  INSERT INTO history_restart (from_lineage, to_lineage, revision_offset, reason)
  SELECT lineage_id, $1, COALESCE(revision, 0), $2 FROM projector_position`;

/** Where history stands. */
export interface Position {
  /** In etcd's own revisions; null before the first batch of this lineage. */
  readonly revision: bigint | null;
  /** What is added to etcd's revisions in the tables. */
  readonly offset: bigint;
  readonly lineage: HistoryLineage;
}

/** @param lock "FOR UPDATE" keeps every other projector from moving it until the transaction ends. */
export async function readPosition(
  queries: Queries,
  lock: "" | "FOR UPDATE" = "",
): Promise<Position> {
  const [row = {}] = await queries.query("reading the position", `${READ} ${lock}`);
  const stored = bigintOrNull(row, "revision");
  const offset = bigintOf(row, "revision_offset");
  const restarts = numberOf(row, "restarts");
  const id = row["lineage_id"] === null ? null : textOf(row, "lineage_id");
  // Right after a restart the stored revision is the last one of the etcd before.
  const fresh = stored === null || (restarts > 0 && stored === offset);
  return { revision: fresh ? null : stored - offset, offset, lineage: { id, restarts } };
}

/** @param revision as the tables count, with the offset */
export async function movePosition(tx: Queries, revision: bigint): Promise<void> {
  await tx.query("moving the position", MOVE, [revision]);
}

/** Must hold the lock on the position. */
export async function setLineage(
  tx: Queries,
  { id, reason }: { readonly id: string; readonly reason: string | null },
): Promise<void> {
  if (reason !== null) await tx.query("noting the restart of history", NOTE_RESTART, [id, reason]);
  await tx.query("beginning a lineage", reason === null ? ADOPT : RESTART, [id]);
}
