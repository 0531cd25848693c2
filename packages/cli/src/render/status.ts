import type { NodeStatus, Problem, TrusteeView } from "@quorate/api";
import { healthLine, type SubmitterHealth } from "../submitter-health.ts";
import type { Style } from "../terminal.ts";
import { renderGuard, renderRoute } from "./observed.ts";
import { fields, table } from "./table.ts";

export function paintHealth(health: SubmitterHealth, style: Style): string {
  const line = healthLine(health);
  if (health.state === "ready") return style.good(line);
  return health.state === "unknown" ? style.warn(line) : style.bad(line);
}

/** A trustee's state in a word. */
export function paintTrustee(trustee: Partial<TrusteeView>, style: Style): string {
  if (trustee.banned) return style.bad(`banned: ${trustee.banReason ?? "unknown reason"}`);
  if (trustee.absence) return style.warn("absent");
  return trustee.online ? style.good("online") : style.warn("offline");
}

/** Without etcd a node knows only what it saw before. */
export const isBlind = ({ checks }: Pick<NodeStatus, "checks">): boolean =>
  checks.some(({ name, ok }) => name === "etcd" && !ok);

/** A node and its cluster for a person. */
export function renderStatus(
  status: NodeStatus & { readonly problems: readonly Problem[] },
  submitter: SubmitterHealth,
  style: Style,
): string {
  const { problems, log } = status;
  const { safety, liveness } = status.faultBounds;
  const head = fields([
    ["node", `${style.bold(status.nodeId)} (${status.peerId})`],
    ["cluster", `${status.clusterId}, epoch ${status.epoch}`],
    ["threshold", `${status.threshold} of ${status.totalNodes}`],
    ["tolerates", `safety ${safety} (liars), liveness ${liveness} (absent)`],
    ["version", status.version],
    ["this node", status.ready ? style.good("ready") : style.bad("not ready")],
    [
      "log",
      log
        ? `block ${log.height}, next leader ${log.leader}; ${log.connected} trustees connected, ${log.needed} needed`
        : null,
    ],
    [log ? "delivery" : "submitter", paintHealth(submitter, style)],
    ["open", `${status.openTransactions} transactions, ${status.pendingVotes} pending votes`],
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
  const warnings = status.faultBounds.warnings.map((w) => style.warn(`warning: ${w}`));
  const said = problems.map(({ alert, severity, cause, remedy, since }) => {
    const paint = severity === "critical" ? style.bad : style.warn;
    return `${paint(`${alert}: ${cause}${since === null ? "" : `, since ${since}`}`)}\n  ${remedy}`;
  });
  if (isBlind(status))
    warnings.push(style.warn("warning: trustees and transactions are as last seen in etcd"));
  const calm =
    submitter.state === "unknown"
      ? style.warn(`this node works, but the submitter may not: ${submitter.text}`)
      : "no problems";
  const routes = (status.routes ?? []).map((route) => renderRoute(route, status, style));
  const guards = (status.guards ?? []).map((guard) => renderGuard(guard, style));
  const observed = [...routes, ...guards];
  // Last, where the eye is after the command.
  return [head, checks, trustees, ...observed, ...warnings, said.join("\n") || calm].join("\n\n");
}
