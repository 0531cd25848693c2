import type { Charter, TxId, VerifiedVote } from "@quorate/core";
import type { StandaloneViolation } from "@quorate/core/ports";
import type { Block } from "../../consensus/messages.ts";
import { areChartersValid } from "./charter-change.ts";
import { CLOCKS } from "./clocks.ts";
import { verifyBlockPart } from "./heard-votes.ts";
import { formatPayload, type Payload, parsePayload, payloadLimitsOf } from "./payload.ts";
import { areReportsValid } from "./reports.ts";
import { areGenuine, NO_REPORTS, type SignedReports } from "./signed-reports.ts";
import type { VotePlace } from "./state.ts";
import { keyOf, type TallyDependencies, type TallyState } from "./tally-state.ts";

/** A block's votes on one id, in the block's order, and the position of each. */
export interface IdVotes {
  readonly votes: VerifiedVote[];
  readonly places: VotePlace[];
}

/** A payload whose signatures are verified. */
export interface Opened extends Payload {
  readonly byId: ReadonlyMap<TxId, IdVotes>;
  readonly offences: readonly StandaloneViolation[];
}

/** Reads the next block's payload, and verifies its signatures. Null if any of it is malformed or forged. */
export function openBlock(
  block: Block,
  tally: TallyState,
  dependencies: TallyDependencies,
): Opened | null {
  const { verify, heard } = dependencies;
  const read = parsePayload(block.payload, tally.charter.rules.version);
  const charters = tally.charters();
  // Reject padding, and payloads that cost more to verify than an honest leader's.
  if (!read.ok || formatPayload(read.value).length !== block.payload.length) return null;
  const { parts, evidence, timeMs, signed = NO_REPORTS } = read.value;
  const voteCount = parts.reduce((n, { part }) => n + part.votes.length, 0);
  if (voteCount > payloadLimitsOf(tally.charter.rules).votes) return null;
  if (!areGenuine(signed, tally, verify)) return null;
  if (!areReportsValid(read.value, block.proposer, charters, verify)) return null;
  const byId = new Map<TxId, IdVotes>();
  for (const [at, { part }] of parts.entries()) {
    const set = charters.get(part.votes[0].epoch);
    const genuine = set && verifyBlockPart(part, set, verify, heard);
    if (!genuine) return null;
    genuine.forEach((vote, index) => {
      const { txId } = vote.vote;
      const onId = byId.getOrInsertComputed(txId, () => ({ votes: [], places: [] }));
      onId.votes.push(vote);
      onId.places.push([block.height, at, index]);
    });
  }
  const offences = evidence.flatMap((one) => tally.offenceOf(one, timeMs) ?? []);
  const follows = areChartersValid(tally.charter, read.value, block, dependencies);
  return follows && offences.length === evidence.length ? { ...read.value, byId, offences } : null;
}

/** Whether no trustee has the same value twice among these votes on one id. */
function areDistinct(votes: readonly VerifiedVote[]): boolean {
  const voters = new Set(votes.map(({ vote }) => vote.nodeId));
  return voters.size === votes.length || new Set(votes.map(keyOf)).size === votes.length;
}

/** Whether each report tells the log something new, about blocks that it has. */
function areNew({ timers, confirmations }: SignedReports, tally: TallyState): boolean {
  return (
    timers.every(
      ({ signer, marks }) =>
        CLOCKS.every((clock) => marks[clock] <= tally.head.height) &&
        CLOCKS.some((clock) => marks[clock] > tally.marksOf(signer)[clock]),
    ) && confirmations.every((one) => tally.awaitsAll(one))
  );
}

/**
 * Whether a block is valid in the current state. Every entry must change something, or a Byzantine
 * proposer could fill the disks.
 * @param opening the charter that restarts the log with this block, if the contract holds one
 */
export function fitsState(
  block: Block,
  opened: Opened,
  tally: TallyState,
  opening?: Charter,
): boolean {
  const { byId, confirmed, marks } = opened;
  const { expired = [], charter: next, signed = NO_REPORTS } = opened;
  const restarting = next?.charter.restart && next.charter;
  if (restarting?.fingerprint !== opening?.fingerprint) return false;
  // The reports of the old segment may rely on blocks that the restart has dropped.
  if (restarting && signed.timers.length + signed.confirmations.length > 0) return false;
  const isNew = (vote: VerifiedVote): boolean => tally.standingOf(vote) === "NEW";
  return (
    opened.state === tally.head.stateHash &&
    block.rejoins.length <= tally.charter.trustees.length &&
    new Set(confirmed).size === confirmed.length &&
    byId.values().every(({ votes }) => areDistinct(votes) && votes.every(isNew)) &&
    confirmed.every((txId) => tally.awaitsWordOf(block.proposer, txId)) &&
    areNew(signed, tally) &&
    new Set(expired).size === expired.length &&
    expired.every((txId) => tally.awaitsExpiryBy(block.proposer, txId)) &&
    CLOCKS.every((clock) => marks[clock] < block.height)
  );
}
