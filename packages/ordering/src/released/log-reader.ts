import type { TallyStore } from "@quorate/ports";
import { LogFiles } from "../log-files.ts";

export const RELEASED_READER: Pick<TallyStore, "restoreCharters" | "advanceCharter"> = {
  restoreCharters: async () => {},
  advanceCharter: async () => "conflict",
};

/** The log's files, with the two methods of etcd's store that release 0.1.0 gave them. They do nothing. */
export class LogReader extends LogFiles {
  restoreCharters = RELEASED_READER.restoreCharters;
  advanceCharter = RELEASED_READER.advanceCharter;
}
