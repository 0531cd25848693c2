import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { leadsTo } from "./leads-to.ts";

export const TLA_DIRECTORY = join(import.meta.dirname, "../../../../tla");

/**
 * A module of `tla/` with those it extends in front, as one text: the checker takes one module, and knows one declaration of
 * variables. TLC reads the files as they are.
 * @param left what the module leaves to be given: becomes a constant of its own
 */
export function loadModule(
  name: string,
  directory: string = TLA_DIRECTORY,
  left: readonly string[] = [],
): string {
  const standard = new Set<string>(["TLC"]);
  const variables: string[] = [];
  const bodies: string[] = [];
  const seen = new Set<string>();
  const load = (module: string): void => {
    if (seen.has(module)) return;
    seen.add(module);
    const file = join(directory, `${module}.tla`);
    if (!existsSync(file)) {
      standard.add(module);
      return;
    }
    const text = withoutComments(readFileSync(file, "utf8"));
    for (const one of /^EXTENDS\s+([^\n]+)$/m.exec(text)?.[1]?.split(",") ?? []) load(one.trim());
    bodies.push(
      text
        .replace(/^[\s\S]*?-+ MODULE [^\n]*\n/, "")
        .replace(/^={4,}[\s\S]*$/m, "")
        .replace(/^EXTENDS[^\n]*\n/m, "")
        .replace(/^VARIABLES?\s+((?:\w+\s*,\s*)*\w+)[ \t]*$/gm, (_, names: string) => {
          variables.push(...names.split(",").map((n) => n.trim()));
          return "";
        }),
    );
  };
  load(name);
  // TLC refuses this. The checker would silently take one of the two.
  const defined: readonly string[] = bodies.join("\n").match(/^\w+(?=(?:\([^)\n]*\))? ==)/gm) ?? [];
  const twice = defined.find((one, i) => defined.indexOf(one) < i);
  if (twice !== undefined) throw new Error(`${name} defines ${twice} twice`);
  const head = [`---- MODULE ${name} ----`, `EXTENDS ${[...standard].join(", ")}`];
  head.push(`VARIABLES ${variables.join(", ")}`);
  if (left.length > 0) head.push(`CONSTANTS ${left.join(", ")}`);
  return [...head, ...bodies, "====", ""].join("\n");
}

const withoutComments = (text: string): string =>
  text.replace(/\(\*[\s\S]*?\*\)/g, "").replace(/\\\*.*$/gm, "");

/** Reads the part of TLC's .cfg language that the files of `tla/` use; anything else is an error. */
export function parseCfg(text: string, file: string) {
  const lists: Record<string, string[]> = {};
  let section: string | undefined;
  const about = /^\\\*\s*(.+)$/m.exec(text)?.[1] ?? "";
  for (const line of text.replace(/\\\*.*$/gm, "").split("\n")) {
    const [, keyword, rest] =
      /^(SPECIFICATION|CONSTANTS|INVARIANTS|PROPERTIES|CHECK_DEADLOCK)\b(.*)$/.exec(line) ?? [];
    if (keyword !== undefined) section = keyword;
    const content = (keyword === undefined ? line : (rest ?? "")).trim();
    if (content === "") continue;
    if (section === undefined) throw new Error(`${file}: ${content} belongs to no section`);
    (lists[section] ??= []).push(content);
  }
  const specification = lists["SPECIFICATION"]?.[0];
  if (specification === undefined) throw new Error(`${file} names no SPECIFICATION`);
  if (lists["CHECK_DEADLOCK"]?.[0] !== "TRUE")
    throw new Error(`${file} must say CHECK_DEADLOCK TRUE: a state without a step is a finding`);
  return {
    /** The first comment: what the instance is for. */
    about,
    specification,
    constants: lists["CONSTANTS"] ?? [],
    invariants: lists["INVARIANTS"] ?? [],
    properties: lists["PROPERTIES"] ?? [],
  };
}

export type Instance = ReturnType<typeof instanceOf>;

/**
 * TLC checks a property `P == [][A]_v` as it stands. tla-checker knows temporal properties of states only, so such a P
 * becomes an assertion in the next-state relation here, which is evaluated for every step that is found: the same thing. Of a
 * property `P ~> Q` it is asserted there that P stays true until Q is (see leadsTo).
 */
export function instanceOf(module: string, cfg: ReturnType<typeof parseCfg>, directory?: string) {
  const plainSource = loadModule(module, directory);
  const boxOf = (name: string): string | undefined =>
    new RegExp(`^${name} == \\[\\]\\[(\\w+)\\]_\\w+$`, "m").exec(plainSource)?.[1];
  /** Properties of whole behaviours. The others are of single steps. */
  const temporal = cfg.properties.filter((name) => boxOf(name) === undefined);
  const steps = cfg.properties.filter((name) => !temporal.includes(name));
  const added = new Set(temporal.flatMap((name) => leadsTo(name, plainSource)));
  const specification = new RegExp(`^${cfg.specification} == .*\\[\\]\\[(\\w+)\\]_`, "m");
  const next = specification.exec(plainSource)?.[1];
  if (next === undefined) throw new Error(`${module} does not define ${cfg.specification}`);
  /** The module with these conditions on every step. */
  const sourceWith = (conditions: readonly string[]): string =>
    plainSource.replace(specification, (line) => {
      const all = [next, ...conditions].map((one) => `  /\\ ${one}`);
      const changed = line.replace(`[][${next}]`, `[][${next}Asserted]`);
      return [...added, `${next}Asserted ==`, ...all, "", changed].join("\n");
    });
  const asserted = [
    ...steps.map((name) => `Assert(${boxOf(name)}, "${name}")`),
    ...temporal.map((name) => `Assert(${name}Stays, "${name}Stays")`),
  ];
  const cfgWith = (invariants: readonly string[], properties: readonly string[]): string =>
    [
      `SPECIFICATION ${cfg.specification}\nCONSTANTS`,
      ...cfg.constants.map((line) => `  ${line}`),
      ...invariants.map((name) => `INVARIANT ${name}`),
      ...properties.map((name) => `PROPERTY ${name}`),
      "",
    ].join("\n");
  const source = asserted.length === 0 ? plainSource : sourceWith(asserted);
  return { source, plainSource, sourceWith, cfgWith, boxOf, temporal };
}
