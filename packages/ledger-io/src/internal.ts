// Exports for Quorate's own packages only. They may change in any release.
export { type LedgerReader, ledgerReader } from "./reader.ts";
export { createLedgerFileServer, serveLedger } from "./routes.ts";
