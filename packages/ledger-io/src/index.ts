export { auditIntoCopy } from "./audit/audited-copy.ts";
export { openAuditIndex } from "./audit/index-file.ts";
export { createLedgerDirectory } from "./directory.ts";
export { findLedgerDamage, type LedgerDamage } from "./find-damage.ts";
export { addLedgerRoutes } from "./routes.ts";
export { ledgerAt } from "./url.ts";
