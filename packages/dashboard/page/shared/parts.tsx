import type { Check, TransactionUpdate } from "@quorate/api";
import type { ComponentChildren, JSX, TargetedMouseEvent } from "preact";
import { splitAtCode } from "./code-spans.ts";
import { Code } from "./copyable.tsx";
import { type Tone, toneOf, words } from "./format.ts";
import { checkInWords, type Guards, outcomeOf } from "./meaning.ts";

export function Badge({ tone, children }: { tone: Tone; children: ComponentChildren }) {
  return <span class={`badge ${tone}`}>{children}</span>;
}

/** The icons' SVG paths, drawn as strokes on a 24 × 24 grid. */
const ICONS = {
  check: "M6 12.5l4 4 8-9",
  alert: "M12 6v7.5M12 17.5v.1",
  cross: "M7.5 7.5l9 9M16.5 7.5l-9 9",
  pause: "M9 7v10M15 7v10",
  clock: "M12 6.5v6l4 2.5",
  search: "M16 16l5 5M18 11a7 7 0 1 1-14 0 7 7 0 0 1 14 0",
  theme: "M20 14.5A8.5 8.5 0 1 1 9.5 4 7 7 0 0 0 20 14.5",
  leave: "M10 4H5v16h5M15 8l4 4-4 4M19 12H10",
} as const;
export type IconName = keyof typeof ICONS;

export const Icon = ({ name }: { name: IconName }) => (
  <svg class="icon" viewBox="0 0 24 24" aria-hidden="true"><path d={ICONS[name]} /></svg>
);

export function Status({ code }: { code: string }) {
  return <Badge tone={toneOf(code)}>{words(code)}</Badge>;
}

/** A sentence whose commands, addresses and hashes are set in monospace. */
export const Prose = ({ text }: { text: string }) => (
  <>{splitAtCode(text).map((part, at) => (at % 2 === 0 ? part : <Code key={at} text={part} />))}</>
);

export function Outcome({ tx, guards }: { tx: TransactionUpdate; guards: Guards }) {
  const { tone, label } = outcomeOf(tx, guards);
  return <Badge tone={tone}>{label}</Badge>;
}

export function Tile(props: { label: string; value: ComponentChildren; note?: string; tone?: Tone }) {
  return (
    <div class={`tile ${props.tone ?? ""}`}>
      <dt>{props.label}</dt>
      <dd>{props.value}</dd>
      <dd class="note">{props.note ?? ""}</dd>
    </div>
  );
}

export function Section(props: {
  id: string;
  title: string;
  aside?: ComponentChildren;
  children: ComponentChildren;
}) {
  return (
    <section aria-labelledby={`${props.id}-title`} id={props.id}>
      <header>
        <h2 id={`${props.id}-title`}>{props.title}</h2>
        <div class="aside">{props.aside}</div>
      </header>
      {props.children}
    </section>
  );
}

/** Makes a click anywhere in a row follow the link in its header, unless the reader selects text. */
function followRowLink({ target, currentTarget }: TargetedMouseEvent<HTMLElement>): void {
  const isOnControl = target instanceof Element && target.closest("a, button") !== null;
  if (!isOnControl && getSelection()?.isCollapsed) currentTarget.querySelector<HTMLElement>("th a")?.click();
}

/**
 * A table whose rows become cards on a phone. `kind` selects the CSS layout: `feed` expects numbers
 * in columns 3 and 4, and `list` expects a state in column 2.
 */
export function Table<Row>(props: {
  kind: "cards" | "feed" | "list";
  rows: readonly Row[];
  /** The text to show instead of the table if there are no rows. */
  empty?: string | undefined;
  /**
   * Maps each column heading to the function that renders its cells. The first column is the row's
   * header.
   */
  columns: Readonly<Record<string, (row: Row) => ComponentChildren>>;
  attributesOf: (row: Row, index: number) => JSX.IntrinsicElements["tr"] & { key: string };
}) {
  if (props.rows.length === 0) return props.empty === undefined ? null : <p class="empty">{props.empty}</p>;
  const columns = Object.entries(props.columns);
  return (
    <table class={props.kind}>
      <thead>
        <tr>{columns.map(([name]) => <th key={name} scope="col">{name}</th>)}</tr>
      </thead>
      <tbody>
        {props.rows.map((row, index) => ({ row, ...props.attributesOf(row, index) })).map(({ row, key, ...attributes }) => (
          // Pass `key` explicitly, because it is ignored inside a spread. Without it, the focus
          // would stay at the same position when the rows move.
          <tr key={key} {...attributes} onClick={followRowLink}>
            {columns.map(([name, cell], at) =>
              at === 0 ? <th key={name} scope="row">{cell(row)}</th> : <td key={name} data-label={name}>{cell(row)}</td>,
            )}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

export function Bar({ share, label }: { share: number; label: string }) {
  const tone = share >= 0.9 ? "good" : share >= 0.6 ? "warn" : "bad";
  return (
    <span class="bar">
      <meter class={tone} min={0} max={1} value={share} aria-hidden="true" />
      <span>{label}</span>
    </span>
  );
}

export function Checks({ checks }: { checks: readonly Check[] }) {
  return (
    <ul class="checks">
      {checks.map(({ name, ok, detail }) => (
        <li key={name} class={ok ? "good" : "bad"}>
          <strong>{name}</strong> {checkInWords({ name, ok, detail })}
        </li>
      ))}
    </ul>
  );
}

export type Fact = readonly [name: ComponentChildren, value: ComponentChildren];

export function Facts({ facts }: { facts: readonly Fact[] }) {
  if (facts.length === 0) return null;
  return (
    <dl class="facts">
      {facts.map(([name, fact], index) => (
        <div key={index}>
          <dt>{name}</dt>
          <dd>{fact}</dd>
        </div>
      ))}
    </dl>
  );
}
