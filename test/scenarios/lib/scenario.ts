import type { LocalServers } from "@quorate/dev/cluster";
import type { CheckReport, Truth } from "./check/judge.ts";
import type { Cluster, ClusterOptions } from "./cluster/cluster.ts";
import type { Defence } from "./cluster/defence.ts";
import type { Trustees } from "./cluster/trustees.ts";
import type { OpenLoad, OpenLoadOptions } from "./load/open-load.ts";

/**
 * One thing that is done to a real cluster, and what must come of it. A file in
 * `test/scenarios/GROUP` exports it as `scenario`, or in a list `scenarios`.
 */
export interface Scenario {
  readonly name: string;
  /** One line: what is done, and what must come of it. */
  readonly summary: string;
  /** Part of the short run, in its short form. */
  readonly short: boolean;
  /** What it attacks or breaks. It is left out where the trustees order the votes. */
  readonly needs?: "etcd" | "PostgreSQL" | "the submitter";
  /** Numbers that `--set NAME=NUMBER` changes, with their defaults. */
  readonly settings?: Readonly<Record<string, number>>;
  /** Defences of the product that `--set undefended=1` takes out: then the attack must succeed. */
  readonly without?: readonly Defence[];
  /** It puts records on the chain that no decision explains. In any other scenario no node may raise UnexplainedRecord. */
  readonly forgesRecords?: boolean;
  /** After so long it has failed. Default 10. */
  readonly minutesMax?: number;
  /** @throws NotRunError when it can't be played on this machine; any other error is a failure. */
  play(context: ScenarioContext): Promise<ScenarioOutcome>;
}

export interface ScenarioOutcome {
  /** Each expectation that was not met, in words. None: it is ok. */
  readonly problems: readonly string[];
  readonly detail: Readonly<Record<string, unknown>>;
  /** Parts that could not be played on this machine, with the reason. The run's exit code is then 3. */
  readonly notRun?: readonly string[];
}

/** What a scenario is given. All that it starts by this is ended for it, however it ends. */
export interface ScenarioContext {
  /** The short form is wanted: the same checks, shorter faults and less load. */
  readonly short: boolean;
  /** The scenario's own, as changed by `--set`. */
  readonly settings: Readonly<Record<string, number>>;
  /** A folder of its own for keys, data and logs. `--dir` keeps it. */
  readonly directory: string;
  /** Aborted when the time is over or somebody stops the run. */
  readonly signal: AbortSignal;
  /** Tells a person how it goes. */
  readonly say: (text: string) => void;
  /**
   * etcd, PostgreSQL and Anvil with a block a second. They are shared with other scenarios of the run: mend what you
   * break. For another chain start your own (`startAnvil` of `@quorate/dev/servers`) and hand it to `cluster`.
   */
  servers(options?: ServerOptions): Promise<LocalServers>;
  /** A new cluster on the servers: keys, contract, trustee set, nodes and submitters, all ready. */
  cluster(options?: ClusterOptions): Promise<Cluster>;
  /**
   * All trustees of a cluster whose nodes are not started (`absent: "all"`): what they decide is in etcd, signed, and the
   * submitter sends it. Cheaper than nodes, for whoever only looks at the chain.
   */
  trustees(cluster: Cluster): Promise<Trustees>;
  /** An open loop of votes by a cluster's trustees. Begins with `start`. */
  load(cluster: Cluster, options?: Partial<OpenLoadOptions>): OpenLoad;
  /** Holds etcd, PostgreSQL and the chain against what is known of the run. Call it when all is quiet. */
  check(cluster: Cluster, truth?: Partial<Truth>): Promise<CheckReport>;
  /** Run at the scenario's end, however it ends; the last one first. */
  readonly atEnd: (task: () => Promise<unknown>) => void;
}

export interface ServerOptions {
  /** Default as many as there are already, or 1. Other servers are started for another number. With 0 the trustees order the votes. */
  readonly etcdMembers?: 0 | 1 | 3;
}

/** This machine lacks something that a scenario needs. */
export class NotRunError extends Error {
  override readonly name = "NotRunError";
}
