// Describes who can approve a guard's held payments, and whose approvals are missing, for `status`
// and the web page.

import type { NodeStatus } from "@quorate/api";

type Guard = NonNullable<NodeStatus["guards"]>[number];
type Watch = Guard["watches"][number];
type Approvals = NonNullable<Guard["approvals"]>;

/** What a node knows of a guard apart from the other trustees' reports. */
export interface OwnKnowledge {
  /** The node id of this node's own trustee. */
  readonly self: string | undefined;
  /**
   * The number of required approvals, as the node read it from the chain. Null for a basic guard,
   * and undefined if not read yet.
   */
  readonly required: number | null | undefined;
}

/**
 * Which trustees can approve the guard's held payments, and which can't. Undefined unless the guard
 * is known to require approvals.
 */
export function approvalsOf(guard: Guard, own: OwnKnowledge): Approvals | undefined {
  const { watches } = guard;
  const required = requiredOf(watches, own);
  if (required === null) return undefined;
  const able: Watch[] = [];
  const unable: { readonly nodeId: string; readonly why: string }[] = [];
  for (const watch of watches) {
    const why = obstacleOf(watch, able);
    if (why === null) able.push(watch);
    else unable.push({ nodeId: watch.nodeId, why });
  }
  const parts = [
    `${able.length} of ${watches.length} watches can approve, and a hold needs ${required}`,
  ];
  for (const [why, group] of Map.groupBy(unable, (one) => one.why))
    parts.push(`not ${group.map(({ nodeId }) => nodeId).join(", ")} (${why})`);
  if (watches.some(({ report }) => (report?.approvals?.guardians ?? 0) > watches.length))
    parts.push("guardians without a node send no reports, and are not counted");
  return {
    required,
    able: able.map(({ nodeId }) => nodeId),
    summary: parts.join("; "),
    waiting: describeWaiting(guard, required),
  };
}

/**
 * How many approvals the guard requires. Other trustees' reports are used only as a last resort,
 * and then their maximum, so that no trustee can hide a shortage.
 */
function requiredOf(watches: readonly Watch[], own: OwnKnowledge): number | null {
  const ownWatch = watches.find(({ nodeId, state }) => nodeId === own.self && state !== "stale");
  const known = ownWatch?.report?.approvals?.required ?? own.required;
  if (known !== undefined) return known;
  const reported = watches.flatMap(({ report }) => report?.approvals?.required ?? []);
  return reported.length === 0 ? null : Math.max(...reported);
}

/**
 * Why a watch can't approve, or null if it can.
 * @param able the watches already found able to approve
 */
function obstacleOf({ state, detail, report }: Watch, able: readonly Watch[]): string | null {
  if (report === null || state === "stale") return state;
  const lapse = report.lapses.some((reason) => reason !== "unarmed") ? detail : null;
  if (report.approvals === undefined) return lapse ?? "it reports no approvals";
  if (!report.approvals.canApprove) return lapse ?? "see the check `watch approvals`";
  const twin = able.find((other) => other.report?.guardian === report.guardian);
  return twin === undefined ? null : `the same guardian as ${twin.nodeId}`;
}

function describeWaiting({ watches, funds }: Guard, required: number): Approvals["waiting"] {
  if (funds?.awaitingApproval === undefined) return [];
  const { count, late, first } = funds.awaitingApproval;
  const nameOf = (guardian: string): string => {
    const owners = watches.filter(({ report }) => report?.guardian === guardian);
    if (owners.length === 0) return guardian;
    return `${guardian} (${owners.map(({ nodeId }) => nodeId).join(" or ")})`;
  };
  const listed = first.map(({ transactionHash, ordinal, isLate, approvals, missing }) => ({
    isLate,
    text: `the hold for ordinal ${ordinal} of ${transactionHash} has ${approvals} of ${required} approvals; missing: ${missing.map(nameOf).join(", ")}`,
  }));
  if (count <= first.length) return listed;
  return [...listed, { isLate: late > first.length, text: `${count - first.length} more` }];
}
