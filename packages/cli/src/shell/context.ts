import type { NodeSettings } from "@quorate/platform/settings";
import type { Terminal } from "./terminal.ts";

/** The process that runs a command. */
export interface Host {
  readonly terminal: Terminal;
  readonly setExitCode: (code: number) => void;
}

/**
 * What every command is given. The commands for clients and clusters import neither the bridge's
 * code nor the local cluster's, so program.ts passes in the little that they need of both.
 */
export interface CommandContext extends Host {
  /** Lists the guards that the node of a configuration knows. @throws if it does not answer */
  readonly readGuards: (
    configFile: string,
    cluster: Pick<NodeSettings, "clusterId" | "chain">,
  ) => Promise<readonly ListedGuard[]>;
  /** Finds the directory of the cluster that `dev up` runs here, if there is one. */
  readonly findDevCluster: () => Promise<string | undefined>;
}

/** A guard that the cluster's trustees observe or watch. Addresses are in lower case. */
export interface ListedGuard {
  readonly address: string;
  /** The guard's guardians according to the chain. Null if they can't be read. */
  readonly guardians: readonly string[] | null;
  /** The guardian that each trustee's watch has last reported as its own. */
  readonly reports: readonly { readonly nodeId: string; readonly guardian: string }[];
  /** The guardians last reported by departed trustees, as far as the node remembers them. */
  readonly formerReports: ListedGuard["reports"];
}
