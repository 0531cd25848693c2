export { audit, type AuditOptions, type AuditReport, auditWithIndex } from "./audit.ts";
export { claimsOf, claimsWideValue, receiptsDigest, voteClaims } from "./claims.ts";
export { beginsWith, LedgerCopy, namesResults, StaleLedgerError } from "./copy.ts";
export { cosignerKey, MANIFEST, originOf, policyOf } from "./documents.ts";
export {
  type Claim,
  type ClaimOf,
  type Decision,
  isBefore,
  parseEntry,
  type Place,
  positionAfter,
  txIdsOf,
} from "./entry.ts";
export { WINDOW } from "./fold.ts";
export { createMemoryLedgerStore, judgeAppend, tileIn } from "./memory-store.ts";
export { parseReply, parseRequest, type Reply, type Request, rollCallBytes } from "./messages.ts";
export { readManifest } from "./read-manifest.ts";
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
export { isUncompared, uncomparedReason } from "./unexplained/gaps.ts";
export { CheckpointPace } from "./writing/checkpoint-pace.ts";
export { cosignCheckpoint } from "./writing/cosign.ts";
export { type HealthDependencies, LedgerHealth, ledgerMetrics } from "./writing/ledger-health.ts";
export { banClaims, charterClaims, shardClaim } from "./writing/own-claims.ts";
export { Round, type RoundDependencies, type SignedAnchor } from "./writing/round.ts";
