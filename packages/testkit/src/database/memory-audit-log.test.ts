import { auditLogContract } from "../contracts/audit-log.contract.ts";
import { createMemoryAuditLog } from "./memory-audit-log.ts";

auditLogContract("memory", async () => {
  const log = createMemoryAuditLog();
  return { log, other: log, records: async () => log.records() };
});
