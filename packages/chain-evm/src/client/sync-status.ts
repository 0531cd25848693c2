import { isRecord } from "@quorate/core";
import type { Clock } from "@quorate/ports";
import { nullOn, type RpcCall, RpcFailure } from "../rpc/json-rpc.ts";

// An endpoint that is still syncing answers as of an old block: it knows no contract, an old nonce, an
// old charter. So it counts as unreachable, and callers wait or take the next one.

/** Some clients report a sync whenever they import a few blocks at once. */
const LAG_BLOCKS_MAX = 10;
/** An endpoint with a head this young is current, whatever height its peers have claimed. */
const CURRENT_HEAD_MS = 60_000;

/** A status has one of these. Arbitrum's client counts batches in place of blocks. */
const STATUS_FIELDS: readonly string[] = ["currentBlock", "batchSeen"];

interface SyncStatus {
  /** NaN where the client names no heights. */
  readonly current: number;
  readonly highest: number;
}

/** Passes unless the endpoint reports a sync and is clearly behind. @throws RpcFailure */
export async function checkCaughtUp(call: RpcCall, clock: Pick<Clock, "nowMs">): Promise<void> {
  const status = await syncStatus(call);
  if (status === null) return;
  const isBehind = status.current === 0 || status.highest - status.current > LAG_BLOCKS_MAX;
  if (!isBehind) return;
  const head = await call("eth_getBlockByNumber", ["latest", false]);
  const headMs = isRecord(head) ? 1_000 * numberOf(head["timestamp"]) : Number.NaN;
  if (clock.nowMs() - headMs < CURRENT_HEAD_MS) return;
  throw stillSyncing(status);
}

/**
 * For a caller that is about to blame the settings for something that the endpoint lacks. Here any
 * unfinished sync is the better explanation.
 * @throws RpcFailure
 */
export async function checkNotSyncing(call: RpcCall): Promise<void> {
  const status = await syncStatus(call);
  if (status === null) return;
  // geth goes on reporting a sync while it only indexes transactions.
  const hasAllBlocks = status.current > 0 && status.current >= status.highest;
  if (!hasAllBlocks) throw stillSyncing(status);
}

/** Null if the endpoint is not syncing, or does not tell: many providers refuse the method. */
async function syncStatus(call: RpcCall): Promise<SyncStatus | null> {
  const answer = await call("eth_syncing", []).catch(nullOn(RpcFailure));
  if (!isRecord(answer) || !STATUS_FIELDS.some((field) => field in answer)) return null;
  return { current: numberOf(answer["currentBlock"]), highest: numberOf(answer["highestBlock"]) };
}

function numberOf(field: unknown): number {
  return typeof field === "string" || typeof field === "number" ? Number(field) : Number.NaN;
}

function stillSyncing({ current, highest }: SyncStatus): RpcFailure {
  // A percentage and not the heights, because the log repeats a message whenever its text changes.
  const progress = highest > 0 ? ` (${Math.floor((100 * current) / highest)} % of the blocks)` : "";
  return new RpcFailure(
    "unreachable",
    `the endpoint is still syncing${progress}: wait until it has caught up, or use another one`,
  );
}
