import {
  LIMITS,
  type PeerId,
  type ReputationEvent,
  type ReputationState,
  reputationAfter,
  SPOTLESS,
  scoreAt,
} from "@quorate/core";
import type { ReputationRow } from "@quorate/core/ports";
import type { Row } from "../row.ts";
import * as col from "../row.ts";
import type { Queries } from "../session.ts";
import type { NewViolation } from "./rows.ts";
import type { Decided } from "./transactions.ts";

const PENALISED = `SELECT peer_id FROM node_reputation WHERE penalty > 0`;

// Selects the votes for the decided value, which improve their trustee's score. A vote that was
// recorded after the decision earns no credit, whichever batch it is in.
const GOOD_VOTES = `
  SELECT v.peer_id, d.revision
  FROM unnest($1::text[], $2::numeric[], $3::bigint[]) AS d (tx_id, value, revision)
  JOIN vote_history v
    ON v.tx_id = d.tx_id AND v.value = d.value AND v.revision <= d.revision
  WHERE v.peer_id = ANY($4::text[])`;

const LOCK_STATES = `
  SELECT * FROM node_reputation WHERE peer_id = ANY($1::text[]) ORDER BY peer_id FOR UPDATE`;

const WRITE_STATES = `
  INSERT INTO node_reputation AS r
    (peer_id, node_id, reputation_score, penalty, penalty_at, proven, violations_count, last_seen)
  SELECT * FROM unnest(
    $1::text[], $2::text[], $3::float8[], $4::float8[], $5::timestamptz[], $6::boolean[],
    $7::integer[], $8::timestamptz[])
  ON CONFLICT (peer_id) DO UPDATE SET
    node_id = COALESCE(excluded.node_id, r.node_id),
    reputation_score = excluded.reputation_score,
    penalty = excluded.penalty, penalty_at = excluded.penalty_at, proven = excluded.proven,
    violations_count = r.violations_count + excluded.violations_count,
    last_seen = CASE WHEN r.total_votes = 0 THEN LEAST(r.last_seen, excluded.last_seen)
      ELSE r.last_seen END`;

const READ = `
  SELECT *, (SELECT COALESCE(max(number), 0) FROM absence WHERE peer_id = r.peer_id) AS absences
  FROM node_reputation r ORDER BY reputation_score, peer_id LIMIT $1`;

/** An event that changes one peer's score, and its revision. */
interface Step {
  readonly peerId: PeerId;
  readonly revision: bigint;
  readonly event: ReputationEvent;
}

/**
 * Applies a batch's new violations and decisions to the scores, with core's rules. Events apply in
 * revision order, with violations before good conduct within a revision, so the result does not
 * depend on batch boundaries.
 * @param prolonging the missed deadlines among `violations` that only extend an existing absence
 */
export async function foldReputations(
  tx: Queries,
  violations: readonly NewViolation[],
  prolonging: ReadonlySet<NewViolation>,
  decided: readonly Decided[],
): Promise<void> {
  const penalties = violations
    .filter(({ verified }) => verified)
    .map((violation): Step => {
      const { peerId, revision, type, detectedAtMs: atMs } = violation;
      const event: ReputationEvent = prolonging.has(violation)
        ? { kind: "still-absent", atMs }
        : { kind: "violation", type, atMs };
      return { peerId, revision, event };
    });
  // The sort is stable, so penalties stay before good conduct within a revision.
  const steps = [...penalties, ...(await goodConduct(tx, decided, penalties))].sort((a, b) =>
    Number(a.revision - b.revision),
  );
  const accused = Map.groupBy(violations, ({ peerId }) => peerId);
  const peerIds = [...new Set([...accused.keys(), ...steps.map(({ peerId }) => peerId)])].sort();
  if (peerIds.length === 0) return;
  const stored = await tx.query("locking reputations", LOCK_STATES, [peerIds]);
  const states = new Map(stored.map((row) => [col.peerIdOf(row, "peer_id"), stateOf(row)]));
  for (const { peerId, event } of steps)
    states.set(peerId, reputationAfter(states.get(peerId) ?? SPOTLESS, event));
  const folded = peerIds.map((peerId) => states.get(peerId) ?? SPOTLESS);
  const charges = peerIds.map((peerId) => accused.get(peerId) ?? []);
  await tx.query("recording reputations", WRITE_STATES, [
    peerIds,
    charges.map((rows) => rows.find(({ nodeId }) => nodeId !== null)?.nodeId ?? null),
    folded.map((state) => scoreAt(state, state.penaltyAtMs)),
    folded.map(({ penalty }) => penalty),
    folded.map(({ penaltyAtMs }) => col.timeParameter(penaltyAtMs)),
    folded.map(({ proven }) => proven),
    charges.map((rows) => rows.filter(({ verified }) => verified).length),
    // The earliest violation's time serves as `last_seen` for a peer without votes. A peer with no
    // new violation has votes, so its value here is ignored.
    charges.map((rows) =>
      col.timeParameter(Math.min(...rows.map(({ detectedAtMs }) => detectedAtMs))),
    ),
  ]);
}

/**
 * Finds the correct votes that reduce a peer's penalty. Only peers with a penalty are looked up,
 * and usually there are none.
 */
async function goodConduct(
  tx: Queries,
  decided: readonly Decided[],
  penalties: readonly Step[],
): Promise<readonly Step[]> {
  if (decided.length === 0) return [];
  const penalised = await tx.query("looking for penalties", PENALISED);
  const peerIds = new Set(penalised.map((row) => col.peerIdOf(row, "peer_id")));
  for (const { peerId } of penalties) peerIds.add(peerId);
  if (peerIds.size === 0) return [];
  const votes = await tx.query("looking up good conduct", GOOD_VOTES, [
    ...col.columnsOf(decided, "txId", "value", "revision"),
    [...peerIds],
  ]);
  return votes.map((row) => ({
    peerId: col.peerIdOf(row, "peer_id"),
    revision: col.bigintOf(row, "revision"),
    event: { kind: "good-conduct" },
  }));
}

/** The reputations, sorted by peer id. */
export async function readReputations(
  queries: Queries,
): Promise<readonly Required<ReputationRow>[]> {
  const rows = await queries.query("reading reputations", READ, [LIMITS.reputationsMax]);
  return rows
    .map((row) => ({
      peerId: col.peerIdOf(row, "peer_id"),
      nodeId: col.nodeIdOrNull(row, "node_id"),
      state: stateOf(row),
      totalVotes: col.numberOf(row, "total_votes"),
      violationsCount: col.numberOf(row, "violations_count"),
      absences: col.numberOf(row, "absences"),
      lastSeenMs: col.timeMsOf(row, "last_seen"),
    }))
    .sort((a, b) => (a.peerId < b.peerId ? -1 : 1));
}

function stateOf(row: Row): ReputationState {
  return {
    penalty: col.numberOf(row, "penalty"),
    penaltyAtMs: col.timeMsOf(row, "penalty_at"),
    proven: col.booleanOf(row, "proven"),
  };
}
