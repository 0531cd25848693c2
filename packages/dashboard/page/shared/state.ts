import type { NodeStatus, Problem, SubmitterOverview } from "@quorate/api";

/** The submitter's state, fetched either through the node or from the submitter directly. */
export type SubmitterView = Omit<SubmitterOverview, "configured">;

/** What every view of a node's page may show. Each list and dialog asks for its own rows. */
export interface State {
  readonly status: NodeStatus;
  /** True while the node does not answer. Everything else is then what it last reported. */
  readonly isStale: boolean;
  readonly problems: readonly Problem[];
  /** Null if the node has no submitter, or has not answered yet. */
  readonly submitter: SubmitterView | null;
  readonly explorerUrl: string | null;
  readonly nowMs: number;
}

/** Whether the node has lost its connection to etcd, so that its counts may be out of date. */
export const isBlind = ({ checks }: NodeStatus): boolean =>
  checks.some(({ name, ok }) => name === "etcd" && !ok);

/** Whether the node is catching up, and so can't tell which trustees are online. */
export const isBehind = ({ problems }: State): boolean =>
  problems.some(({ alert }) => alert === "NodeBehind");
