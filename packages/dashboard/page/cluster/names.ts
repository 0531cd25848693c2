// Finds the names in the verdict's sentences, so that each can be a link.

import type { NodeStatus } from "@quorate/api";
import { bridgeRowsOf } from "@quorate/api/internal";
import { idOfRow } from "../bridge/stages.ts";
import type { Address } from "../shared/address.ts";

/** Maps each name to the change of the address that shows it. */
export type Names = ReadonlyMap<string, Partial<Address>>;
type Entry = readonly [name: string, target: Partial<Address>];

const TRUSTEES = {
  view: "consensus",
  text: undefined,
  only: undefined,
  after: undefined,
  detail: undefined,
} as const;

/**
 * The names that a problem may have. A question or an id may be named like any word, so each is
 * looked for only in the problems of its kind.
 */
export function namesIn(status: NodeStatus | null, alert = ""): Names {
  if (status === null) return new Map();
  const isAboutQuestions = alert.startsWith("Question") || alert === "TrusteeDisagrees";
  const isAboutIds = alert.startsWith("Transaction") || alert === "TrusteeAbsent";
  return new Map([
    ...bridgeRowsOf(status).map(
      (row): Entry => [row.name, { detail: { kind: "bridge", name: idOfRow(row) } }],
    ),
    ...status.trustees.map(({ nodeId }): Entry => [nodeId, TRUSTEES]),
    ...(isAboutIds ? idsIn(status) : []).map(
      (name): Entry => [name, { detail: { kind: "id", name } }],
    ),
    ...(isAboutQuestions ? questionsIn(status) : []).map(
      (name): Entry => [name, { detail: { kind: "question", name } }],
    ),
  ]);
}

function idsIn({ aborts, trustees }: NodeStatus): string[] {
  const missed = trustees.flatMap(({ absence }) => absence?.missed ?? []);
  return [...aborts.newest.map(({ txId }) => txId), ...missed];
}

function questionsIn({ questions }: NodeStatus): string[] {
  if (!questions) return [];
  const {
    held,
    split,
    overdue,
    overruled,
    expired,
    exhausted,
    recordedTwice,
    dissenters = [],
  } = questions;
  const lists = [held, split, overdue, overruled, expired, exhausted, recordedTwice];
  return [
    ...lists.flatMap((some) => some?.names ?? []),
    ...dissenters.flatMap(({ outlier, results }) => [
      ...(outlier ? [outlier.name] : []),
      ...results.names,
    ]),
  ];
}

/** Splits a text so that every second part is a whole name. */
export function splitAtNames(text: string, names: Names): readonly string[] {
  if (names.size === 0) return [text];
  const longestFirst = [...names.keys()].toSorted((a, b) => b.length - a.length);
  const choice = longestFirst.map((name) => name.replaceAll(/\W/g, String.raw`\$&`)).join("|");
  // A full stop or a colon ends a name only before a space.
  return text.split(RegExp(String.raw`(?<![\w.:-])(${choice})(?![\w-]|[.:]\S)`));
}

/** Begins a sentence with a capital, unless its first word is a name, which must stay as it is. */
export function capitalised(text: string, names: Names): string {
  const [word] = /^[a-z]+(?= )/.exec(text) ?? [];
  const isName = word === undefined || word === "etcd" || names.has(word);
  return isName ? text : text.charAt(0).toUpperCase() + text.slice(1);
}
