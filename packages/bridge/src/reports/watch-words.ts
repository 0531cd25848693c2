// Turns the watches' reports into sentences, which `status`, the web page and the list of problems
// all show.

import type { NodeStatus } from "@quorate/api";
import { isoTime } from "@quorate/core";

type Guard = NonNullable<NodeStatus["guards"]>[number];
type Watch = Guard["watches"][number];
export type Statement = Guard["statements"][number];
type Announced = NonNullable<Watch["report"]>["announcements"]["first"][number];
type Said = Omit<Statement, "trustees">;

const LAPSES = new Map([
  ["stopped", "it has stopped"],
  ["source", "the source's endpoints give no current answer"],
  ["destination", "the endpoints of the guard's chain give no current answer"],
  ["behind", "it has not caught up"],
  ["unarmed", "its guardian is not armed"],
  ["funds", "its guardian can't pay for a pause, or can't sign one"],
]);

const ORDER: readonly Statement["kind"][] = [
  "paused",
  "unpaused",
  "refuted",
  "overdue",
  "announced",
];

export const lapsesInWords = (lapses: readonly string[]): string =>
  lapses.map((lapse) => LAPSES.get(lapse) ?? lapse).join("; ");

/** The statements that the watches make about a guard, each with the trustees that make it. */
export function statementsOf(watches: readonly Watch[], funds?: Guard["funds"]): Statement[] {
  const said = watches.flatMap((watch) =>
    [...pauseOf(watch, watches), ...findingsOf(watch, funds)].map((one) => ({ ...one, ...watch })),
  );
  const groups = Map.groupBy(said, ({ kind, text }) => `${kind} ${text}`).values();
  const statements = [...groups].flatMap((group): Statement[] => {
    const trustees = [...new Set(group.map(({ nodeId }) => nodeId))];
    return group.slice(0, 1).map(({ kind, text }) => ({ kind, text, trustees }));
  });
  return statements.sort((a, b) => ORDER.indexOf(a.kind) - ORDER.indexOf(b.kind));
}

/**
 * A watch's statement on whether the guard is paused. A watch that has stopped reporting (`stale`)
 * or might miss a theft (`blind`) never counts as evidence that the guard is unpaused.
 */
function pauseOf(watch: Watch, all: readonly Watch[]): Said[] {
  const seesNoPause = ({ state, report }: Watch): boolean =>
    state !== "stale" && state !== "blind" && report?.isPaused === false;
  if (seesNoPause(watch)) return [{ kind: "unpaused", text: "no pause" }];
  const { state, report } = watch;
  const isOutdated = state === "stale" && all.some(seesNoPause);
  if (report?.isPaused !== true || isOutdated) return [];
  const { pausedBy } = report;
  if (pausedBy === null) return [{ kind: "paused", text: marked(watch, "paused") }];
  const owners = all.filter((one) => one.report?.guardian === pausedBy).map(({ nodeId }) => nodeId);
  const whose = owners.length === 0 ? "" : `, reported as the guardian of ${owners.join(" and ")}`;
  return [{ kind: "paused", text: marked(watch, `paused by ${pausedBy}${whose}`) }];
}

/**
 * The fullest known text of an announced call. This trustee's own watch is preferred, because a
 * report may have only a truncated text. If several announcements match that text,
 * all are listed.
 */
export function wholeCallOf({ call, readyAt, whole }: Announced, funds: Guard["funds"]): string {
  const start = call.replace(/\.\.\.$/, "");
  const own = (funds?.announcements ?? []).filter(
    (one) => one.readyAt === readyAt && one.call.startsWith(start),
  );
  const text =
    own.map((one) => one.call).join(" and ") || (whole?.startsWith(start) ? whole : call);
  if (!text.endsWith("...")) return text;
  return `${withoutCutAddress(text)} (quorate guard status shows the whole call)`;
}

/** Removes the partial address or hash in which a report's truncated text may end. */
const withoutCutAddress = (text: string): string => text.replace(/\b0x[\da-f]{0,63}\.{3}$/i, "...");

function findingsOf(watch: Watch, funds: Guard["funds"]): Said[] {
  if (watch.report === null) return [];
  const { refuted, overdue, announcements } = watch.report;
  const listed = (kind: Said["kind"], count: number, texts: readonly string[]): Said[] => {
    const rest = count > texts.length ? [`${count - texts.length} more`] : [];
    return [...texts, ...rest].map((text) => ({ kind, text: marked(watch, text) }));
  };
  const claims = refuted.first.map(
    ({ kind, ordinal, transactionHash, why }) =>
      `the ${kind === "paid" ? "payment" : "hold"} for ordinal ${ordinal} of ${transactionHash} (${withoutCutAddress(why)})`,
  );
  const calls = announcements.first.map(
    (one) => `${wholeCallOf(one, funds)}, ready at ${isoTime(1_000 * one.readyAt)}`,
  );
  const late =
    overdue === 0 ? [] : [`payments and holds that are not verified in time: ${overdue}`];
  return [
    ...listed("refuted", refuted.count, claims),
    ...listed("overdue", 0, late),
    ...listed("announced", announcements.count, calls),
  ];
}

const marked = ({ state }: Watch, text: string): string =>
  state === "stale" ? `${text}, in a stale report` : text;
