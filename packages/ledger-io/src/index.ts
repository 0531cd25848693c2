export { auditIntoCopy } from "./audit/audited-copy.ts";
export { openAuditIndex } from "./audit/index-file.ts";
export { createLedgerDirectory } from "./directory.ts";
export { addLedgerRoutes } from "./routes.ts";
export { ledgerAt } from "./url.ts";
