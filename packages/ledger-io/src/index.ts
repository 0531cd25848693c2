export { createLedgerDirectory } from "./directory.ts";
export { addLedgerRoutes } from "./routes.ts";
export { ledgerAt } from "./url.ts";
