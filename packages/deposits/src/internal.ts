// For Quorate's own packages. These names may change in any release.
export { Doubt, isDoubt, messageOf } from "./errors.ts";
export { Health } from "./health.ts";
export { SCAN_LIMITS } from "./limits.ts";
export { routeOf } from "./route.ts";
export { AgreedSource, describeDoubt } from "./source/agreed-source.ts";
export { Auditor } from "./source/auditor.ts";
export { composeSource, type Environment, type SourceConnection } from "./source/compose-source.ts";
export { FinalitySpread } from "./source/finality-spread.ts";
export { findTransaction, type FoundTransaction } from "./source/find-transaction.ts";
export { type DriverOptions, ScanDriver } from "./source/scan-driver.ts";
export { type Cursor, ScanState, URGENT } from "./source/scan-state.ts";
export { type TransactionSink, type VerifiedTransaction } from "./source/scanner.ts";
export { type Step, tasksOf } from "./steps.ts";
