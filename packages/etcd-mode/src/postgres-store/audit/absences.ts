import { type Absence, absenceAfterSilence, absenceAfterVote, type PeerId } from "@quorate/core";
import * as col from "../row.ts";
import type { Queries } from "../session.ts";
import type { NewViolation } from "./rows.ts";
import type { NewVotes } from "./votes.ts";

const NEWEST = `
  SELECT a.* FROM unnest($1::text[]) AS peer (id),
    LATERAL (SELECT * FROM absence WHERE peer_id = peer.id ORDER BY number DESC LIMIT 1) AS a`;

const WRITE = `
  INSERT INTO absence (peer_id, first_violation, number, missed, last_missed_at, returned_at)
  SELECT * FROM unnest(
    $1::text[], $2::bigint[], $3::integer[], $4::bigint[], $5::timestamptz[], $6::timestamptz[])
  ON CONFLICT (peer_id, number) DO UPDATE SET
    missed = excluded.missed, last_missed_at = excluded.last_missed_at, returned_at = excluded.returned_at`;

interface Stretch extends Absence {
  readonly peerId: PeerId;
  readonly firstViolation: bigint;
}

/**
 * Updates each trustee's periods of absence from a batch's new votes and missed deadlines. Events
 * apply in revision order, with votes first within a revision. The caller must hold the row lock of
 * `projector_position`.
 * @returns the missed deadlines that only extend an existing absence
 */
export async function foldAbsences(
  tx: Queries,
  votes: readonly NewVotes[],
  violations: readonly NewViolation[],
): Promise<ReadonlySet<NewViolation>> {
  const silences = violations.filter(({ type, verified }) => verified && type === "SILENT_FAILURE");
  const events = [...votes, ...silences].sort((a, b) => Number(a.revision - b.revision));
  const prolonging = new Set<NewViolation>();
  if (events.length === 0) return prolonging;

  const newest = await readNewest(tx, new Set(events.map(({ peerId }) => peerId)));
  const changed = new Map<bigint, Stretch>();
  const keep = (stretch: Stretch): void => {
    newest.set(stretch.peerId, stretch);
    changed.set(stretch.firstViolation, stretch);
  };
  for (const event of events) {
    const { peerId } = event;
    const before = newest.get(peerId);
    if ("issuedAtMs" in event) {
      if (before?.returnedAtMs === null)
        keep({ ...before, ...absenceAfterVote(before, event.issuedAtMs) });
      continue;
    }
    const after = absenceAfterSilence(before, event);
    const isProlonged = before?.number === after.number;
    if (isProlonged) prolonging.add(event);
    keep({ ...after, peerId, firstViolation: isProlonged ? before.firstViolation : event.id });
  }
  if (changed.size > 0) await write(tx, [...changed.values()]);
  return prolonging;
}

export function absenceOf(row: col.Row): Absence {
  return {
    number: col.numberOf(row, "number"),
    missed: col.numberOf(row, "missed"),
    lastMissedAtMs: col.timeMsOf(row, "last_missed_at"),
    returnedAtMs: col.orNull(col.timeMsOf)(row, "returned_at"),
  };
}

async function readNewest(tx: Queries, peerIds: Iterable<PeerId>): Promise<Map<PeerId, Stretch>> {
  const newest = new Map<PeerId, Stretch>();
  for (const row of await tx.query("reading absences", NEWEST, [[...peerIds]])) {
    const peerId = col.peerIdOf(row, "peer_id");
    const firstViolation = col.bigintOf(row, "first_violation");
    newest.set(peerId, { ...absenceOf(row), peerId, firstViolation });
  }
  return newest;
}

async function write(tx: Queries, stretches: readonly Stretch[]): Promise<void> {
  await tx.query("recording absences", WRITE, [
    ...col.columnsOf(stretches, "peerId", "firstViolation", "number", "missed"),
    stretches.map(({ lastMissedAtMs }) => col.timeParameter(lastMissedAtMs)),
    stretches.map(({ returnedAtMs: ms }) => (ms === null ? null : col.timeParameter(ms))),
  ]);
}
