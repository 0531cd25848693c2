export { audit, type AuditOptions, type AuditReport, auditWithIndex } from "./audit.ts";
export type { AuditIndex, AuditProgress, CountedVote } from "./audit-index.ts";
export { claimsOf, claimsWideValue, receiptsDigest, voteClaims } from "./claims.ts";
export { beginsWith, LedgerCopy, StaleLedgerError } from "./copy.ts";
export { cosignerKey, MANIFEST, originOf, policyOf } from "./documents.ts";
export {
  type Claim,
  type ClaimOf,
  isBefore,
  type Place,
  parseEntry,
  positionAfter,
  txIdsOf,
} from "./entry.ts";
export type { Crypto } from "./fold.ts";
export { createMemoryLedgerStore, judgeAppend, tileIn } from "./memory-store.ts";
export { parseReply, parseRequest, type Reply, type Request, rollCallBytes } from "./messages.ts";
export { MODES, Modes } from "./writing/modes.ts";
export { type Outcome, Outcomes } from "./outcomes.ts";
export { sampleLedger } from "./sample.ts";
export { selfTest } from "./self-test.ts";
export {
  headIn,
  isLonger,
  LedgerError,
  type ReadEntry,
  readText,
  Shard,
  type ShardHead,
  shardsOf,
} from "./shard.ts";
export { isUncompared } from "./unexplained/gaps.ts";
export type { Table } from "./table.ts";
export { readManifest } from "./read-manifest.ts";
export { cosignCheckpoint } from "./writing/cosign.ts";
export { type HealthDependencies, LedgerHealth, ledgerMetrics } from "./writing/ledger-health.ts";
export { banClaims, charterClaims, shardClaim } from "./writing/own-claims.ts";
export { Round, type RoundDependencies, type SignedAnchor } from "./writing/round.ts";

// Re-exported because release 0.1.0 exported them from this package. New code imports them from
// core.
export { fieldsOfPart, readPart } from "@quorate/core";
