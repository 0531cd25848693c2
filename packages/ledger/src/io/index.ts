export { auditIntoCopy } from "./audit/audited-copy.ts";
export { openAuditIndex } from "./audit/index-file.ts";
export { createLedgerDirectory } from "./directory.ts";
export { findLedgerDamage } from "./find-damage.ts";
export { type LedgerReader, ledgerReader } from "./reader.ts";
export { addLedgerRoutes, serveLedger, serveNoLedger } from "./routes.ts";
export { type LedgerAccess, ledgerAt } from "./url.ts";
export { type CheckWriter, signAsWriter, writerCheck } from "./writer-signature.ts";
