import { isRecord } from "@quorate/core";
import type { Clock } from "@quorate/core/ports";
import { nullOn, type RpcCall, RpcFailure } from "../rpc/json-rpc.ts";

// An endpoint that is still syncing answers from an old block, with a missing contract, an old
// nonce or an old charter. So it is treated as unreachable, and callers wait or use another
// endpoint.

/**
 * A syncing endpoint may be this many blocks behind and still be used. Some clients report a sync
 * whenever they import a few blocks at once.
 */
const LAG_BLOCKS_MAX = 10;
/**
 * An endpoint whose head is less than this many ms old is up to date, whatever height its peers
 * claim.
 */
const CURRENT_HEAD_MS = 60_000;

/**
 * A sync status contains one of these fields. Arbitrum's client counts batches instead of blocks.
 */
const STATUS_FIELDS: readonly string[] = ["currentBlock", "batchSeen"];

interface SyncStatus {
  /** NaN if the client reports no block heights. */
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
 * Throws if the endpoint has any blocks left to sync. Call it before blaming the configuration for
 * data that the endpoint lacks, because an unfinished sync is the likelier cause.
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
  // Show a percentage instead of block heights, because the logger suppresses only identical
  // repeats of a message.
  const progress = highest > 0 ? ` (${Math.floor((100 * current) / highest)} % of the blocks)` : "";
  return new RpcFailure(
    "unreachable",
    `the endpoint is still syncing${progress}: wait until it has caught up, or use another one`,
  );
}
