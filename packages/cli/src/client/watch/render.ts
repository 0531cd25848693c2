import type { NodeStatus, SenderView } from "@quorate/api";
import { isoTime } from "@quorate/core";
import { paintTrustee } from "../render/status.ts";
import { fields, table } from "../../shell/table.ts";
import { paintStatus } from "../render/transaction.ts";
import type { Style } from "../../shell/terminal.ts";
import type { Asked, Snapshot } from "./snapshot.ts";

/** The full-screen view. Transactions come last, so that a short window cuts them off first. */
export function renderScreen(
  { atMs, node, submitter, transactions }: Snapshot,
  style: Style,
): string {
  const time = ["time", `${isoTime(atMs)} ${style.dim("(q quits)")}`] as const;
  const sending = ["submitter", submitterText(submitter)] as const;
  if ("problem" in node) return fields([time, ["node", style.bad(node.problem)], sending]);
  const status = node.value;
  const head = fields([
    time,
    [
      "cluster",
      `${style.bold(status.clusterId)}, epoch ${status.epoch}, ${status.threshold} of ${status.totalNodes}`,
    ],
    ["node", `${status.nodeId}, ${(status.ready ? style.good : style.bad)(readiness(status))}`],
    ["open", `${status.openTransactions} transactions, ${status.pendingVotes} pending votes`],
    sending,
  ]);
  const trustees = status.trustees.map((one) => [
    one.nodeId,
    paintTrustee(one, style),
    one.version ?? "-",
  ]);
  const rows = (transactions ?? []).map((tx) => [
    tx.txId,
    paintStatus(tx.status, style),
    String(tx.votes),
    tx.value ?? "-",
  ]);
  return [
    head,
    table(["TRUSTEE", "STATE", "VERSION"], trustees, style.dim),
    table(["TX", "STATUS", "VOTES", "VALUE"], rows, style.dim),
  ].join("\n\n");
}

/** A one-line summary, for output that is not a terminal. */
export function renderLine({ node, submitter }: Snapshot): string {
  const own = "problem" in node ? `node: ${node.problem}` : nodeText(node.value);
  return `${own}, submitter: ${submitterText(submitter)}`.replaceAll("\n", " ");
}

function nodeText(status: NodeStatus): string {
  const { trustees } = status;
  const online = trustees.filter((one) => one.online && !one.banned);
  const banned = trustees.filter((one) => one.banned).map(({ nodeId }) => nodeId);
  return [
    readiness(status),
    `epoch ${status.epoch}`,
    `${online.length} of ${trustees.length} trustees online`,
    ...(banned.length === 0 ? [] : [`banned: ${banned.join(" ")}`]),
    `${status.openTransactions} open`,
    `${status.pendingVotes} votes pending`,
  ].join(", ");
}

function readiness({ ready, checks }: NodeStatus): string {
  const failed = checks.filter(({ ok }) => !ok).map(({ name, detail }) => `${name}: ${detail}`);
  return ready ? "ready" : `not ready (${failed.join("; ")})`;
}

function submitterText(submitter: Asked<SenderView>): string {
  if ("problem" in submitter) return submitter.problem;
  const { counts, frozen, chain } = submitter.value;
  return [
    `${counts.QUEUED + counts.CERTIFIED} queued`,
    `${counts.ASSIGNED} assigned`,
    `${counts.INCLUDED} included`,
    `${counts.QUARANTINED} quarantined`,
    ...(frozen === null ? [] : [`frozen: ${frozen.reason}`]),
    ...(chain.problem === null ? [] : [`chain: ${chain.problem}`]),
  ].join(", ");
}
