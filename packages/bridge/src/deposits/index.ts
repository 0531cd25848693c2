// For Quorate's own packages. These names may change in any release.
export { Doubt, isDoubt, messageOf, SourceSettingError } from "./errors.ts";
export {
  blocksDeposit,
  compareWithSource,
  type Comparison,
  type Finding,
  type GuardSource,
  isClean,
  obstacleToResume,
} from "./guard/compare-with-source.ts";
export { findStartBlock } from "./guard/find-start-block.ts";
export { type OpenHold, OpenHolds } from "./guard/open-holds.ts";
export { type BookEntry, openPaymentBook, type PaymentBook } from "./guard/payment-book.ts";
export { findReleasedHolds } from "./guard/released-holds.ts";
export {
  inTurns,
  type OnProgress,
  openHoldsAmong,
  type Reporter,
  searchGuardEvents,
} from "./guard/search-events.ts";
export { judgeSettlement, type SettlementRefusal } from "./guard/settlement.ts";
export { Health } from "./health.ts";
export { SCAN_LIMITS } from "./limits.ts";
export { describeMissingGuard } from "./pause/channel.ts";
export { type Paused, sendPause } from "./pause/send-pause.ts";
export {
  decimalOf,
  formatAmount,
  hasTokenAmount,
  inCoins,
  isAmount,
  parseAmount,
  withWholeAmounts,
} from "./rules/amount.ts";
export { type ApprovalRule, type HoldApprovals, holdApprovalsOf } from "./rules/approvals.ts";
export { isLowBalance } from "./rules/balance.ts";
export {
  type Evidence,
  evidenceOn,
  judge,
  type Judgement,
  type Standing,
} from "./rules/judge.ts";
export {
  accumulate,
  type Coverage,
  coverageOf,
  describeOverlap,
  routeKeyOf,
  undeclaredOverlaps,
} from "./rules/overlap.ts";
export { isRaise, paymentsToUnspend, slipOfAllowance, slipOfDelay } from "./rules/owner.ts";
export { mismatchesOf, nameOfRoute, routeOf, withIds } from "./rules/route.ts";
export { isAfterEnd, isExcluded } from "./rules/stage.ts";
export type { CheckVerdict } from "./rules/theft.ts";
export {
  type Claim,
  type ClaimVerdict,
  type FinalTransaction,
} from "./rules/verdict.ts";
export {
  AgreedSource,
  type AgreedSourceDependencies,
  describeDoubt,
} from "./source/agreed-source.ts";
export { Auditor } from "./source/auditor.ts";
export {
  composeSource,
  type Environment,
  filterOf,
  type SourceConnection,
} from "./source/compose-source.ts";
export { FinalitySpread } from "./source/finality-spread.ts";
export { findTransaction, type FoundTransaction } from "./source/find-transaction.ts";
export { RouteScope, SCOPE_TABLE } from "./source/route-scope.ts";
export { type DriverOptions, ScanDriver } from "./source/scan-driver.ts";
export {
  type Cursor,
  LEAD_QUEUE_INDEX,
  SCAN_TABLES,
  ScanState,
  URGENT,
} from "./source/scan-state.ts";
export { Scanner, type TransactionSink, type VerifiedTransaction } from "./source/scanner.ts";
export {
  type CheckedDeposits,
  type DepositCheck,
  DepositChecker,
  type DepositFinding,
} from "./standing/deposit-checker.ts";
export { explainNonDeposit } from "./standing/explain-non-deposit.ts";
export type { FoundDeposit, LogStanding, NoDeposit, Settlement } from "./standing/found-deposit.ts";
export { DepositLookUp } from "./standing/look-up.ts";
export { type FinalLog, readDeposits } from "./standing/read-deposits.ts";
export { type DepositStanding, StandingReader } from "./standing/reader.ts";
export { depositedUnitOf, Units } from "./standing/units.ts";
export { type Step, tasksOf } from "./steps.ts";
