export type {
  FullAuditLog,
  FullChain,
  FullOutcomeJournal,
  FullRetentionStore,
} from "./full-ports.ts";
