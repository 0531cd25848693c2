// Holds the changes of the surface against the upgrade steps of the changelog.

import { headingOf } from "./checkout.ts";
import { breakingChanges } from "./surface.ts";

const STEPS = /^\*\*Upgrade steps\*\*\n([^]*?)(?=^\*\*|^#|$(?![^]))/m;
/** A list item that begins with names in backticks, and goes on after a colon with what to do. */
const STEP = /^- (`[^`]+`(?:(?:,|,? and) `[^`]+`)*): \S+ \S/;

/** Stored data and deployed contracts depend on these lines, so no step excuses their change. */
const PERMANENT = /^(recorder|tag|sql sql\/(schema|additions|migrations)\S+) /;

/**
 * How a step names each kind of line. The first pattern that matches applies.
 * A name begins with that of the whole that it is a part of: `vote --wait`, `chain.rpcUrls`.
 */
const NAMES: readonly (readonly [RegExp, string])[] = [
  [/^route \w+ (\w+ \S+) (?:\d{3}|body|query|path|header)\.([^\s?:]+).*/, "$1 $2"],
  [/^route \w+ (\w+ \S+).*/, "$1"],
  [/^refusal \d+ (\w+)$/, "$1"],
  [/^(?:refusal body|bridge file|helm values)\.([^\s?:]+).*/, "$1"],
  [/^command quorate ((?:[\w-]+ )*?)(?:requires )?(--[\w-]+).*/, "$1$2"],
  [/^command quorate (.+?)(?: (?:requires )?argument .*)?$/, "$1"],
  [/^json quorate (.+?) \$\.?([^\s:]*).*/, "$1 --json $2"],
  [/^csv quorate (.+?):.*/, "$1"],
  [/^setting \w+ (?:requires )?(\S+).*/, "$1"],
  [/^metric \w+ (\w+).*/, "$1"],
  [/^(?:alert|query|export \S+|package file|solidity|contract) (\S+).*/, "$1"],
  [/^package exports \.(\S+) is .*/, "quorate$1"],
  [/^package requires engines .*/, "engines"],
  [/^sql grant .*/, "sql/grants.sql"],
  [/^sql (\S+).*/, "$1"],
];

/** A demand for a field of a request or file is named like that field. */
const DEMANDED_FIELD = /^((?:route \w+ \w+ \S+ body|bridge file)\S*) requires /;

/** The name by which a step refers to a line of the surface. Some lines are their own name. */
export function nameOf(line: string): string {
  const plain = line.replace(DEMANDED_FIELD, "$1.");
  const rule = NAMES.find(([pattern]) => pattern.test(plain));
  return rule === undefined ? plain : plain.replace(...rule).trimEnd();
}

/** The names that begin the upgrade steps of the section above the last release's. */
export function namedBySteps(changelog: string, lastVersion: string): string[] {
  const [upcoming] = changelog.split(headingOf(lastVersion));
  const items = (STEPS.exec(upcoming)?.[1] ?? "").replaceAll(/\n +/g, " ").split("\n");
  const heads = items.flatMap((item) => STEP.exec(item)?.[1] ?? []);
  return heads.flatMap((head) => Array.from(head.matchAll(/`([^`]+)`/g), ([, name]) => name));
}

export interface Unexplained {
  /** The changes that no step can excuse. */
  readonly forbidden: readonly string[];
  /** The other changes, by the name that a step must begin with. */
  readonly withoutStep: Readonly<Record<string, readonly string[]>>;
}

/** The breaking changes that these names do not cover. A name that is gone covers its parts. */
export function unexplainedChanges(
  released: readonly string[],
  current: readonly string[],
  named: readonly string[],
): Unexplained {
  const changes = breakingChanges(released, current);
  const lineOf = (change: string) => change.replace(/^\w+: /, "");
  const remaining = new Set(current.map(nameOf));
  const gone = [...new Set(released.map(nameOf)).difference(remaining)];
  const neededName = (change: string): string => {
    const name = nameOf(lineOf(change));
    const wholes = gone.filter((whole) => isPartOf(name, whole));
    return wholes.toSorted((a, b) => a.length - b.length)[0] ?? name;
  };
  const forbidden = changes.filter((change) => PERMANENT.test(lineOf(change)));
  const open = changes.filter(
    (change) => !forbidden.includes(change) && !named.includes(neededName(change)),
  );
  return { forbidden, withoutStep: Object.fromEntries(Map.groupBy(open, neededName)) };
}

const isPartOf = (name: string, whole: string): boolean =>
  [" ", ".", "["].some((joint) => name.startsWith(whole + joint));
