import { describeWatches, watchStateInWords } from "@quorate/api/internal";
import { clockTime, type Tone } from "../shared/format.ts";
import type { Guard } from "../shared/meaning.ts";
import { Badge, Prose } from "../shared/parts.tsx";
import { Funds } from "./funds.tsx";

const STATEMENTS: Readonly<Record<Guard["statements"][number]["kind"], readonly [label: string, tone: Tone]>> = {
  paused: ["paused", "bad"],
  unpaused: ["open", "good"],
  refuted: ["refuted", "bad"],
  overdue: ["overdue", "warn"],
  announced: ["announced", "warn"],
};

const WATCH_TONES: Readonly<Record<Guard["watches"][number]["state"], Tone>> = {
  counts: "good",
  "does not count": "warn",
  blind: "bad",
  stale: "warn",
  "no watch": "quiet",
  "no report": "quiet",
};

/** Shows a guard's state, as reported by the trustees' watches. */
export function GuardDetail({ guard, nowMs }: { guard: Guard; nowMs: number }) {
  const { statements, watches } = guard;
  const isStateKnown = statements.some(({ kind }) => kind === "paused" || kind === "unpaused");
  return (
    <>
      <h3>State</h3>
      <ul class="conditions">
        {!isStateKnown && <li><Badge tone="warn">unknown</Badge> No watch reports whether it is paused.</li>}
        {statements.map(({ kind, text, trustees }) => (
          <li key={`${kind} ${text}`}>
            <Badge tone={STATEMENTS[kind][1]}>{STATEMENTS[kind][0]}</Badge>{" "}
            <b>{trustees.join(", ")} {trustees.length === 1 ? "says" : "say"}:</b> <Prose text={text} />
          </li>
        ))}
      </ul>
      <h3>Watches: {describeWatches(guard)}, as self-reported</h3>
      <ul class="watches">
        {watches.map(({ nodeId, state, detail, heardAt }) => (
          <li key={nodeId} data-watch={nodeId}>
            {nodeId} <Badge tone={WATCH_TONES[state]}>{watchStateInWords(state)}</Badge>{" "}
            <small>{detail}{state === "stale" && `, since ${clockTime(heardAt)}`}</small>
          </li>
        ))}
      </ul>
      <Approvals guard={guard} />
      <Funds guard={guard} nowMs={nowMs} />
    </>
  );
}

function Approvals({ guard: { approvals } }: { guard: Guard }) {
  if (approvals === undefined) return null;
  const { required, able, summary, waiting } = approvals;
  const isShort = able.length < required;
  return (
    <>
      <h3>Approvals</h3>
      <ul class="conditions">
        <li><Badge tone={isShort ? "warn" : "good"}>{isShort ? "too few" : "enough"}</Badge> {summary}</li>
        {waiting.map(({ isLate, text }) => (
          <li key={text}><Badge tone={isLate ? "warn" : "quiet"}>{isLate ? "late" : "waiting"}</Badge> <Prose text={text} /></li>
        ))}
      </ul>
    </>
  );
}
