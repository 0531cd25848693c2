// What the trustees' observers and watches report, for `status`.

import type { NodeStatus } from "@quorate/api";
import {
  ageInWords,
  type BridgeRow,
  describeDoubt,
  describeUnpaid,
  describeWatches,
  watchStateInWords,
} from "@quorate/api/internal";
import { isoTime } from "@quorate/core";
import type { Style } from "../../shell/terminal.ts";
import { fields } from "../../shell/table.ts";

type Route = NonNullable<NodeStatus["routes"]>[number];
type Guard = NonNullable<NodeStatus["guards"]>[number];
type Funds = NonNullable<Guard["funds"]>;
type Line = [name: string, value: string];

/**
 * Funds that were read longer ago than this are shown with their age. An observer pauses for at
 * most 30 s between reads.
 */
const FUNDS_OLD_MS = 120_000;

/** A bridge in a few lines: whether it pays, its deposits, and its funds. */
export function renderBridge(row: BridgeRow, nowMs: number, style: Style): string {
  const { name, tracked, guard, isPaused, watches } = row;
  const summary = [
    tracked && `chain ${tracked.sourceChainId} to chain ${tracked.destinationChainId}`,
    isPaused === true && style.bad("paused"),
    isPaused === false && style.good("open"),
    watches && `watches ${watches}`,
  ];
  const untracked = "not tracked, because no observer reports them to this node";
  const deposits = tracked === undefined ? style.dim(untracked) : describeUnpaid(tracked, nowMs);
  const doubt = tracked === undefined ? null : describeDoubt(tracked, nowMs);
  const isDelayed = tracked?.isLate || tracked?.isReverting || tracked?.isOverdue;
  const funds = guard?.funds;
  const ageMs = funds === undefined ? 0 : nowMs - 1_000 * funds.readAt;
  const age = ageMs > FUNDS_OLD_MS ? style.warn(`, read ${ageInWords(ageMs)} ago`) : "";
  return fields([
    ["bridge", `${style.bold(name)}: ${summary.filter(Boolean).join(", ")}`],
    ["  deposits", isDelayed ? style.warn(deposits) : deposits],
    ["  warning", doubt && style.warn(doubt)],
    ...(funds?.assets ?? []).map((asset): Line => ["  funds", describeAsset(asset, style) + age]),
  ]);
}

/**
 * A route, and each trustee's cursor on it. If any trustee has set an end block or a filter, every
 * trustee's line shows that setting, so that differences stand out.
 */
export function renderRoute(route: Route, { trustees }: NodeStatus, style: Style): string {
  const hasEnd = route.trustees.some(({ endBlock }) => endBlock !== undefined);
  const hasFilter = route.trustees.some(({ where }) => where !== undefined);
  const cursors = trustees.map(({ nodeId }): Line => {
    const own = route.trustees.find((trustee) => trustee.nodeId === nodeId);
    if (own === undefined) return [`  ${nodeId}`, style.dim("no report")];
    const state = own.state === "current" ? style.good(own.state) : style.warn(own.state);
    const parts = [`block ${own.block}`, state];
    const { endBlock, where } = own;
    if (hasEnd)
      parts.push(endBlock === undefined ? style.warn("no end") : `ends at block ${endBlock}`);
    if (hasFilter) parts.push(where === undefined ? style.warn("no filter") : `where ${where}`);
    return [`  ${nodeId}`, parts.join(", ")];
  });
  return fields([
    ["route from", `${route.source} on chain ${route.sourceChainId}, finality ${route.finality}`],
    ["event", route.topic],
    ["to", `${route.consumer} on chain ${route.destinationChainId}`],
    ["end", hasEnd ? null : "none"],
    ...cursors,
  ]);
}

/**
 * A guard as the trustees' watches report it. Each statement begins with its reporters' names, so
 * that a trustee's text can't impersonate another trustee.
 */
export function renderGuard(guard: Guard, style: Style): string {
  const paints = {
    paused: style.bad,
    unpaused: style.good,
    refuted: style.bad,
    overdue: style.warn,
    announced: style.warn,
  };
  const statements = guard.statements.map(({ kind, text, trustees }): Line => {
    const say = `${trustees.join(", ")} ${trustees.length === 1 ? "says" : "say"}`;
    const isState = kind === "paused" || kind === "unpaused";
    return [isState ? "state" : kind, `${say}: ${paints[kind](text)}`];
  });
  const isStateKnown = statements.some(([name]) => name === "state");
  const watches = guard.watches.map(({ nodeId, state, detail, heardAt }): Line => {
    const lapsed = state === "blind" ? style.bad : style.warn;
    const since = state === "stale" ? ` since ${heardAt}` : "";
    const word = (state === "counts" ? style.good : lapsed)(watchStateInWords(state) + since);
    return [`  ${nodeId}`, detail === "" ? word : `${word}: ${detail}`];
  });
  return fields([
    ["guard", `${guard.address} on chain ${guard.chainId}`],
    ["name", guard.name ?? null],
    ["state", isStateKnown ? null : style.warn("unknown: no watch reports it")],
    ...statements,
    ...(guard.funds === undefined ? [] : linesOfFunds(guard.funds, style)),
    ...linesOfApprovals(guard, style),
    ["watches", `${describeWatches(guard)}, as self-reported`],
    ...watches,
  ]);
}

function linesOfApprovals({ approvals }: Guard, style: Style): Line[] {
  if (approvals === undefined) return [];
  const { required, able, summary, waiting } = approvals;
  return [
    ["approvals", able.length < required ? style.warn(summary) : summary],
    ...waiting.map(({ isLate, text }): Line => ["waiting", isLate ? style.warn(text) : text]),
  ];
}

function describeAsset(
  { balance, available, held, isLow }: Funds["assets"][number],
  style: Style,
): string {
  const has = balance === null ? "" : `balance ${balance.text}, `;
  const text = `${has}allowance left ${available.text}, held ${held.text}`;
  return isLow ? style.warn(text) : text;
}

/**
 * An observer that can't read the guard repeats its last report, so each line shows when the funds
 * were read.
 */
function linesOfFunds({ assets, holds, isComplete, block, readAt }: Funds, style: Style): Line[] {
  const when = `at block ${block}, read at ${isoTime(1_000 * readAt)}`;
  const lines = assets.map((asset): Line => ["funds", `${describeAsset(asset, style)}, ${when}`]);
  if (isComplete) return lines;
  const advice = "`quorate guard status` searches further";
  return [...lines, ["holds", style.warn(`${holds.count}, and some may be missing: ${advice}`)]];
}
