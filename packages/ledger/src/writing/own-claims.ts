import {
  type Charter,
  type PeerId,
  type SignedCharter,
  type SigningDomain,
  toBase64,
  type Verify,
} from "@quorate/core";
import type { BanEntry } from "@quorate/core/ports";
import { claimsOf } from "../claims.ts";
import type { LedgerCopy } from "../copy.ts";
import type { Claim } from "../entry.ts";

// Builds the entries that the ledger's writer inserts itself, and that come from no commit. Used in
// both ordering modes.

export interface ShardStart {
  readonly first: Charter;
  readonly domain: SigningDomain;
  /** Identifies the ordered history that the entries' revisions refer to. */
  readonly lineage: string;
  /** The shard's start time, whose UTC year names the shard. */
  readonly timeMs: number;
}

/** Builds the first entry of a new shard. All queued entries must have been stored first. */
export function shardClaim({ head, fold }: LedgerCopy, start: ShardStart): Claim {
  const { first, domain, lineage, timeMs } = start;
  return {
    type: "shard",
    year: new Date(timeMs).getUTCFullYear(),
    clusterId: first.clusterId,
    charter: first.fingerprint,
    ...domain,
    lineage,
    timeMs,
    previous: head && { ...head, root: toBase64(head.root) },
    before: head === null ? 0 : fold.state.shard.before + head.size,
  };
}

/** Builds an entry for each charter that the current shard does not contain yet. */
export function charterClaims({ fold }: LedgerCopy, all: readonly SignedCharter[]): Claim[] {
  return all.slice(fold.state.charters.size).map((charter) => ({ type: "charter", charter }));
}

/** Builds the entries that carry the existing bans over into a new shard. */
export function banClaims(
  bans: Iterable<readonly [PeerId, BanEntry]>,
  verify: Verify,
): readonly Claim[] {
  const changes = Array.from(bans, ([peerId, ban]) => ({ kind: "ban", peerId, ban }) as const);
  return claimsOf(changes, verify);
}
