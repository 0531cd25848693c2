import {
  BANNED,
  NODE_API,
  type NodeStatus,
  type Problem,
  problemOf,
  problemsOfChecks,
} from "@quorate/api";
import { isoTime, type TxStatus } from "@quorate/core";
import type { TallyView, TrusteeNode } from "@quorate/engine";
import type { Clock } from "@quorate/ports";
import { type OpsServer, serve } from "@quorate/telemetry";
import { problemsOfSubmitter, type SubmitterLinkContext, shared } from "./submitter-routes.ts";
import { type StatusContext, statusJson } from "./views.ts";

/** As the alert ClockSkew has it. */
const CLOCK_OFFSET_MS = 2_000;
/** After the settle window a submitter claims at once. A standby needs about this long to take over. */
const UNCLAIMED_MS = 20_000;
/** Finality takes a quarter of an hour on Ethereum, and longer on its rollups. */
const UNCONFIRMED_MS = 3_600_000;
const DELIVER = ["StoreTampered", "This node's log names one, and how to deliver it."] as const;

export function addProblemRoute(
  app: OpsServer["app"],
  context: StatusContext &
    SubmitterLinkContext & { readonly clock: Clock; readonly node: TrusteeNode },
): void {
  const ofSubmitter = shared(context, problemsOfSubmitter);
  serve(app, NODE_API.routes.problems, async () => {
    const submitter = await ofSubmitter();
    const { view, missingConfirmations: missing } = context.node;
    const others = { submitter, view, missing, nowMs: context.clock.nowMs() };
    return { problems: problemsOf(statusJson(context), others) };
  });
}

/** The one summary of health. The page and `quorate status` show it as it is. */
export function problemsOf(
  status: NodeStatus,
  others: {
    view: Pick<TallyView, "withStatus" | "record">;
    nowMs: number;
    submitter: Problem[];
    missing: number;
  },
): Problem[] {
  const waiting = (state: TxStatus, longerThanMs: number): number[] =>
    others.view
      .withStatus(state)
      .flatMap((txId) => others.view.record(txId)?.thresholdAtMs ?? [])
      .filter((ms) => others.nowMs - ms > status.rules.settleMs + longerThanMs);
  const falsely = `etcd calls ${others.missing} results confirmed that the contract lacks`;
  return [
    ...problemsOfChecks(status.nodeId, status.checks),
    ...others.submitter,
    ...stuck("no submitter takes the decided results", waiting("THRESHOLD_REACHED", UNCLAIMED_MS)),
    ...stuck("claimed results do not become final", waiting("SUBMITTED", UNCONFIRMED_MS)),
    ...(others.missing > 0 ? [problemOf("critical", DELIVER, falsely)] : []),
    ...quorum(status),
    ...status.trustees.flatMap((trustee) => ofTrustee(trustee, status)),
  ].toSorted((a, b) => Number(b.severity === "critical") - Number(a.severity === "critical"));
}

/** A node sees this without a link to the submitter. */
function stuck(what: string, sinceMs: readonly number[]): Problem[] {
  if (sinceMs.length === 0) return [];
  const cause = `${what}: ${sinceMs.length} wait`;
  const remedy = "Ask the submitter's operator to start it, or to run its doctor.";
  const since = isoTime(sinceMs.reduce((a, b) => Math.min(a, b)));
  return [problemOf("critical", ["SubmissionsStuck", remedy], cause, since)];
}

function quorum({ trustees, threshold }: NodeStatus): Problem[] {
  // An absent trustee's node may be online, and still it gives no vote.
  const voting = trustees.filter((t) => t.online && !t.banned && !t.absence).length;
  const remedy = "Bring back the trustees that are offline, absent or banned.";
  const cause = `${voting} trustees vote, and ${threshold} are needed`;
  if (voting < threshold)
    return [problemOf("critical", ["QuorumLost", remedy], `${cause}: nothing is decided`)];
  if (voting > threshold || voting === trustees.length) return [];
  return [problemOf("warning", ["QuorumAtRisk", remedy], `${cause}: none may fail`)];
}

function ofTrustee(trustee: NodeStatus["trustees"][number], own: NodeStatus): Problem[] {
  const { nodeId, absence, clockOffsetMs } = trustee;
  const warn = (alert: string, what: string, remedy: string, since?: string) => [
    problemOf("warning", [alert, remedy], `${nodeId} ${what}`, since),
  ];
  if (trustee.banned)
    return [problemOf("critical", BANNED, `${nodeId} is banned for ${trustee.banReason}`)];
  if (absence) return warn("TrusteeAbsent", "is absent", absence.advice, absence.since);
  if (!trustee.online)
    return warn("ProcessUnhealthy", "is offline", "Ask its operator to start its node.");
  const offMs = nodeId === own.nodeId ? 0 : Math.abs(clockOffsetMs ?? 0);
  if (offMs <= CLOCK_OFFSET_MS) return [];
  const what = `and ${own.nodeId} have clocks that are ${Math.round(offMs / 1_000)} s apart`;
  return warn("ClockSkew", what, "Check the time service on both machines.");
}
