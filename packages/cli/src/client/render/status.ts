import type { NodeStatus, Problem, TrusteeView } from "@quorate/api";
import { bridgeRowsOf, describeTrustees, verdictOf } from "@quorate/api/internal";
import type { SubmitterHealth } from "../../shell/submitter-health.ts";
import type { Style } from "../../shell/terminal.ts";
import { renderAborts } from "./aborts.ts";
import { renderBridge, renderGuard, renderRoute } from "./observed.ts";
import { fields, table } from "../../shell/table.ts";
import { paintHealth } from "./transaction.ts";

/** Formats a trustee's state as a short, coloured label. */
export function paintTrustee(trustee: Partial<TrusteeView>, style: Style): string {
  if (trustee.banned) return style.bad(`banned: ${trustee.banReason ?? "unknown reason"}`);
  if (trustee.absence) return style.warn("absent");
  return trustee.online ? style.good("online") : style.warn("offline");
}

/** Whether the node has lost etcd, so that its view of trustees and transactions may be stale. */
export const isBlind = ({ checks }: Pick<NodeStatus, "checks">): boolean =>
  checks.some(({ name, ok }) => name === "etcd" && !ok);

type Status = NodeStatus & { readonly problems: readonly Problem[] };

/**
 * How many problems `status` lists without `--all`, so that it fits a screen. Announced guard
 * changes are listed even beyond this number.
 */
const PROBLEMS_MAX = 4;
const ALWAYS_SHOWN: readonly string[] = ["DangerousGuardChange", "GuardChangeAnnounced"];
const ABORTS_MAX = 5;

/**
 * The text of `quorate status`: the verdict, the problems, recent aborts, and each bridge.
 * @param view `all` adds every check, trustee, route and guard
 */
export function renderStatus(
  status: Status,
  submitter: SubmitterHealth,
  style: Style,
  view: { readonly all: boolean; readonly nowMs: number },
): string {
  const warnings = status.faultBounds.warnings.map((w) => style.warn(`warning: ${w}`));
  if (isBlind(status))
    warnings.push(style.warn("warning: trustees and transactions are as last seen in etcd"));
  const parts = [
    renderVerdict(status, submitter, style, view.nowMs),
    renderProblems(status.problems, view.all ? Infinity : PROBLEMS_MAX, style),
    warnings.join("\n"),
    renderAborts(status.aborts, view.all ? Infinity : ABORTS_MAX, style),
    ...bridgeRowsOf(status).map((row) => renderBridge(row, view.nowMs, style)),
    ...(view.all
      ? renderDetails(status, submitter, style)
      : [renderNode(status, submitter, style)]),
  ];
  return parts.filter((part) => part !== "").join("\n\n");
}

function renderVerdict(
  status: Status,
  submitter: SubmitterHealth,
  style: Style,
  nowMs: number,
): string {
  const { tone, headline, detail } = verdictOf(status, status.problems, nowMs);
  if (tone === "good" && submitter.state === "unknown")
    return style.warn(`This node works, but the submitter may not: ${submitter.text}`);
  // Omit the verdict's detail if the list of problems below repeats it.
  const isRepeated = status.problems.some(({ cause }) => detail.startsWith(cause));
  return style.bold(style[tone](headline)) + (isRepeated ? "" : `\n${detail}`);
}

function renderProblems(problems: readonly Problem[], max: number, style: Style): string {
  // Announced guard changes are always shown, because the reader must be able to vet each of them.
  const shown = problems.filter(({ alert }, at) => at < max || ALWAYS_SHOWN.includes(alert));
  const lines = shown.map(({ alert, severity, cause, remedy, since }) => {
    const paint = severity === "critical" ? style.bad : style.warn;
    return `${paint(`${alert}: ${cause}${since === null ? "" : `, since ${since}`}`)}\n  ${remedy}`;
  });
  const rest = problems.filter((problem) => !shown.includes(problem));
  const names = [...new Set(rest.map(({ alert }) => alert))].join(", ");
  if (rest.length > 0) lines.push(`and ${rest.length} more (${names}): see quorate status --all`);
  return lines.join("\n");
}

const readinessOf = ({ ready }: Status, style: Style): string =>
  ready ? style.good("ready") : style.bad("not ready");

/** The health of delivery. It leaves out the cause if the list of problems gives it. */
function deliveryOf({ problems }: Status, submitter: SubmitterHealth, style: Style): string {
  const causes = problems.map(({ cause }) => cause).join("\n");
  const isListed = submitter.text.split("; ").every((part) => causes.includes(part));
  if (submitter.state !== "not ready" || !isListed) return paintHealth(submitter, style);
  return style.bad("not ready: see the problems above");
}

function renderNode(status: Status, submitter: SubmitterHealth, style: Style): string {
  const { nodeId, clusterId, version, log } = status;
  return fields([
    [
      "node",
      `${style.bold(nodeId)} of ${clusterId}, version ${version}, ${readinessOf(status, style)}`,
    ],
    ["trustees", describeTrustees(status)],
    [log ? "delivery" : "submitter", deliveryOf(status, submitter, style)],
    ["open", `${status.openTransactions} transactions, ${status.pendingVotes} pending votes`],
    ["questions", describeQuestions(status)],
  ]);
}

/** Counts the questions that are open or need attention. Null if there is none. */
function describeQuestions({ questions }: Status): string | null {
  if (!questions) return null;
  const { waiting, overdue, disputed, held, overruled, expired, exhausted } = questions;
  const counts: readonly (readonly [number, string])[] = [
    [waiting, overdue.count > 0 ? `waiting (${overdue.count} overdue)` : "waiting"],
    [disputed.count, held?.count ? `disputed (${held.count} held)` : "disputed"],
    [overruled.count, "overruled in the last day"],
    [expired?.count ?? 0, "expired in the last day"],
    [exhausted.count, "exhausted in the last day"],
  ];
  const parts = counts.filter(([count]) => count > 0).map((part) => part.join(" "));
  return parts.length === 0 ? null : parts.join(", ");
}

function renderDetails(status: Status, submitter: SubmitterHealth, style: Style): string[] {
  const { log } = status;
  const { safety, liveness } = status.faultBounds;
  const head = fields([
    ["node", `${style.bold(status.nodeId)} (${status.peerId})`],
    ["cluster", `${status.clusterId}, epoch ${status.epoch}`],
    ["threshold", `${status.threshold} of ${status.totalNodes}`],
    ["tolerates", `${safety} faulty trustees (safety), ${liveness} offline (liveness)`],
    ["version", status.version],
    ["this node", readinessOf(status, style)],
    [
      "log",
      log
        ? `block ${log.height}, next leader ${log.leader}; ${log.connected} trustees connected, ${log.needed} needed`
        : null,
    ],
    [log ? "delivery" : "submitter", deliveryOf(status, submitter, style)],
    ["open", `${status.openTransactions} transactions, ${status.pendingVotes} pending votes`],
    ["questions", describeQuestions(status)],
  ]);
  const checks = table(
    ["CHECK", "", "DETAIL"],
    status.checks.map((c) => [c.name, c.ok ? style.good("ok") : style.bad("not ok"), c.detail]),
    style.dim,
  );
  const trustees = table(
    ["TRUSTEE", "STATE", "VERSION", "API", "PEER"],
    status.trustees.map((t) => [
      t.nodeId,
      paintTrustee(t, style),
      t.version ?? "-",
      t.apiUrl ?? "-",
      t.peerId,
    ]),
    style.dim,
  );
  const routes = status.routes.map((route) => renderRoute(route, status, style));
  const guards = status.guards.map((guard) => renderGuard(guard, style));
  return [head, checks, trustees, ...routes, ...guards];
}
