import type { TallyStore } from "@quorate/ports";
import { LogFiles } from "../log-files.ts";

export const RELEASED_READER: Pick<TallyStore, "restoreCharters" | "advanceCharter"> = {
  restoreCharters: async () => {},
  advanceCharter: async () => "conflict",
};

/**
 * The consensus log's files, plus two no-op methods of etcd's store that are kept for compatibility
 * with release 0.1.0.
 */
export class LogReader extends LogFiles {
  restoreCharters = RELEASED_READER.restoreCharters;
  advanceCharter = RELEASED_READER.advanceCharter;
}
