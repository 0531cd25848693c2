export { Doubt } from "./errors.ts";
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
export { describeMissingGuard } from "./pause/channel.ts";
export { type Paused, sendPause } from "./pause/send-pause.ts";
export { decimalOf, formatAmount, inCoins, isAmount, parseAmount } from "./rules/amount.ts";
export { type ApprovalRule, type HoldApprovals, holdApprovalsOf } from "./rules/approvals.ts";
export { isLowBalance } from "./rules/balance.ts";
export {
  accumulate,
  type Coverage,
  coverageOf,
  describeOverlap,
  routeKeyOf,
  undeclaredOverlaps,
} from "./rules/overlap.ts";
export { isRaise, paymentsToUnspend, slipOfAllowance, slipOfDelay } from "./rules/owner.ts";
export { mismatchesOf, routeOf, withIds } from "./rules/route.ts";
export type { CheckVerdict } from "./rules/theft.ts";
export { AgreedSource } from "./source/agreed-source.ts";
export {
  composeSource,
  type Environment,
  filterOf,
  type SourceConnection,
} from "./source/compose-source.ts";
export { findTransaction } from "./source/find-transaction.ts";
export type { FoundDeposit, LogStanding, NoDeposit, Settlement } from "./standing/found-deposit.ts";
export { DepositLookUp } from "./standing/look-up.ts";
export { type FinalLog, readDeposits } from "./standing/read-deposits.ts";
export { depositedUnitOf, Units } from "./standing/units.ts";
