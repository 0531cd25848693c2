// What the trustees' observers and watches report, for `status`.

import type { NodeStatus } from "@quorate/api";
import { isoTime } from "@quorate/core";
import type { Style } from "../terminal.ts";
import { fields } from "./table.ts";

type Route = NonNullable<NodeStatus["routes"]>[number];
type Guard = NonNullable<NodeStatus["guards"]>[number];
type Funds = NonNullable<Guard["funds"]>;
type Line = [name: string, value: string];

/** A route, and each trustee's cursor on it. Once a trustee has an end or a filter, each line says its own. */
export function renderRoute(route: Route, { trustees, guards }: NodeStatus, style: Style): string {
  // A node of 0.3.0 lacks `guards`, and drops the ends that it hears.
  const knowsEnds = guards !== undefined;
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
    ["end", knowsEnds && !hasEnd ? "none" : null],
    ...cursors,
  ]);
}

/** A guard as the trustees' watches report it. Who says it comes first, so that no text can pose as another's. */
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
    const word = state === "counts" ? style.good(state) : lapsed(state + since);
    return [`  ${nodeId}`, detail === "" ? word : `${word}: ${detail}`];
  });
  const counting = guard.watches.filter(({ state }) => state === "counts").length;
  return fields([
    ["guard", `${guard.address} on chain ${guard.chainId}`],
    ["state", isStateKnown ? null : style.warn("unknown: no watch reports it")],
    ...statements,
    ...(guard.funds === undefined ? [] : linesOfFunds(guard.funds, style)),
    ...linesOfApprovals(guard, style),
    ["watches", `${counting} of ${watches.length} count, each by its trustee's own word`],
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

/** An observer that can't read the guard repeats its last report, so each line says when that was read. */
function linesOfFunds({ assets, holds, isComplete, block, readAt }: Funds, style: Style): Line[] {
  const when = `at block ${block}, read at ${isoTime(1_000 * readAt)}`;
  const lines = assets.map(({ balance, available, held, isLow }): Line => {
    const has = balance === null ? "" : `balance ${balance.text}, `;
    const text = `${has}allowance left ${available.text}, held ${held.text}`;
    return ["funds", `${isLow ? style.warn(text) : text}, ${when}`];
  });
  if (isComplete) return lines;
  const advice = "`quorate guard status` searches further";
  return [...lines, ["holds", style.warn(`${holds.count}, and some may be missing: ${advice}`)]];
}
