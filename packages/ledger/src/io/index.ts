export { auditIntoCopy } from "./audit/audited-copy.ts";
export { openAuditIndex } from "./audit/index-file.ts";
export { createLedgerDirectory } from "./directory.ts";
export { findLedgerDamage, type LedgerDamage } from "./find-damage.ts";
export { addLedgerRoutes, type LedgerPolicy, serveNoLedger } from "./routes.ts";
export { type LedgerAccess, ledgerAt } from "./url.ts";
export { type CheckWriter, signAsWriter, writerCheck } from "./writer-signature.ts";
