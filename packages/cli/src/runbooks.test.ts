import { globSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { nodeSchema, settingsOf, submitterSchema } from "@quorate/platform/settings";
import type { Command } from "commander";
import { describe, expect, it } from "vitest";
import { buildProgram } from "./program.ts";
import { appInvocation } from "./shell/app.ts";
import { recordingTerminal } from "./testing/test-terminal.ts";

const ROOT = fileURLToPath(new URL("../../../", import.meta.url));
const RUNBOOKS = join(ROOT, "deploy/runbooks");
const program = await buildProgram({ terminal: recordingTerminal(), setExitCode: () => {} });

/** Each `quorate …` that a text tells its reader to type, without shell comments. */
function commandsIn(text: string): readonly string[] {
  const blocks = [...text.matchAll(/```sh\n([^]*?)```/g)].flatMap(([, b]) => (b ?? "").split("\n"));
  const inline = [...text.replaceAll(/```sh\n[^]*?```/g, "").matchAll(/`([^`]+)`/g)].map(
    ([, code]) => code ?? "",
  );
  return [...blocks, ...inline]
    .map((line) => line.replace(/\s+#.*$/, "").trim())
    .filter((line) => line.startsWith("quorate "));
}

/** Why a command line is none of ours; null when it is. */
function problemOf(line: string): string | null {
  const words = (line.match(/"[^"]*"|\S+/g) ?? []).slice(1);
  let command: Command = program;
  let given = 0;
  for (const word of words) {
    const next = command.commands.find((c) => c.name() === word);
    if (next === undefined) break;
    command = next;
    given += 1;
  }
  if (command === program) return `${line}: no such command`;
  const rest = words.slice(given);
  const positional: string[] = [];
  const options = new Set<string>();
  for (let i = 0; i < rest.length; i++) {
    const word = rest[i] ?? "";
    if (!word.startsWith("-")) {
      positional.push(word);
      continue;
    }
    const option = command.options.find((o) => o.long === word || o.short === word);
    if (option === undefined) return `${line}: no option ${word}`;
    options.add(option.long ?? word);
    if (option.required) i += 1;
  }
  const missing = command.options.filter((o) => o.mandatory && !options.has(o.long ?? ""));
  if (missing.length > 0) return `${line}: without ${missing.map((o) => o.long).join(", ")}`;
  const needed = command.registeredArguments.filter((argument) => argument.required).length;
  const takes = command.registeredArguments.length;
  const fits = positional.length >= needed && positional.length <= takes;
  return fits ? null : `${line}: ${positional.length} arguments`;
}

const problemsIn = (lines: readonly { name: string; line: string }[], check: typeof problemOf) =>
  lines
    .filter(({ line }) => check(line) !== null)
    .map(({ name, line }) => `${name}: ${check(line)}`);

describe("a runbook", () => {
  const files = readdirSync(RUNBOOKS).filter((name) => name.endsWith(".md"));
  const lines = files.flatMap((name) =>
    commandsIn(readFileSync(join(RUNBOOKS, name), "utf8")).map((line) => ({ name, line })),
  );

  it("tells nobody to type what this command line does not know", () => {
    expect(lines.length).toBeGreaterThan(50);
    expect(problemsIn(lines, problemOf)).toEqual([]);
  });

  it("would be caught with a wrong command, option, argument, or one left out", () => {
    for (const wrong of [
      "quorate submisions list",
      "quorate submissions list --status QUEUED",
      "quorate tx",
      "quorate tx a b",
      'quorate ban lift trustee-1 --because "x"',
      "quorate submissions retry TX",
    ])
      expect(problemOf(wrong), wrong).not.toBeNull();
    expect(problemOf('quorate submissions retry TX --reason "a reason"')).toBeNull();
  });
});

const APP_SETTINGS = { node: settingsOf(nodeSchema), submitter: settingsOf(submitterSchema) };

/** `quorate node` and `quorate submitter` take their flags from their settings. */
function problemOfApp(sentence: string, app: keyof typeof APP_SETTINGS): string | null {
  const settings = APP_SETTINGS[app];
  const flags = ["config", "set", "help", "version", ...settings.map(({ flag }) => flag)];
  const [line = ""] = sentence.split(/[;|)]|, /);
  for (const [, flag] of line.matchAll(/ \[?--([a-z-]+)/g))
    if (!flags.includes(flag)) return `${sentence}: no --${flag}`;
  for (const [, key] of line.matchAll(/ --set ([a-z][\w.]*)=/g))
    if (!settings.some(({ path }) => path === key)) return `${sentence}: no setting ${key}`;
  return null;
}

/** Why a command that a sentence names is none of ours. Where it ends is a guess, so that its arguments are not looked at. */
function problemWithin(sentence: string): string | null {
  const words = sentence.split(/\s+/).slice(1);
  const bare = words.map((word) => word.replace(/\W+$/, ""));
  if (appInvocation(bare) !== null)
    return problemOfApp(sentence, bare[0] === "node" ? "node" : "submitter");
  let command: Command = program;
  let hasFlags = false;
  for (const word of words) {
    const flag = /^\[?(--[a-z-]+)/.exec(word)?.[1];
    const next = command.commands.find((c) => c.name() === word.replace(/\W+$/, ""));
    if (flag !== undefined) {
      hasFlags = true;
      if (!command.options.some(({ long }) => long === flag)) return `${sentence}: no ${flag}`;
    } else if (next !== undefined) command = next;
    else if (!hasFlags && command.commands.length > 0 && /^[a-z]/.test(word))
      return `${sentence}: no command ${word}`;
    if (/[;|)]|,$/.test(word)) break;
  }
  return null;
}

const CODE = /```[^]*?```|`[^`]+`/g;
const isSpan = (code: string): boolean => !code.startsWith("```");

/** Puts each code span on one line. Code blocks keep their lines. */
const unwrapped = (page: string): string =>
  page.replaceAll(CODE, (code) => (isSpan(code) ? code.replaceAll(/\n */g, " ") : code));

/** The code spans that begin with one of our commands, such as `cluster upgrade`, each with `quorate` before it. */
function unprefixedIn(page: string): readonly string[] {
  // A span that begins with `node` runs Node itself.
  const names = program.commands.map((one) => one.name()).filter((name) => name !== "node");
  return (unwrapped(page).match(CODE) ?? [])
    .filter(isSpan)
    .map((span) => span.slice(1, -1))
    .filter((code) => names.some((name) => code.startsWith(`${name} `)))
    .map((code) => `quorate ${code}`);
}

describe("messages, help and pages", () => {
  const patterns = ["packages/*/{src,page}", "archive", "docs", "deploy"].map(
    (top) => `${top}/**/*.{ts,md,yml,sh,service}`,
  );
  const files = globSync(patterns, { cwd: ROOT }).filter((name) => !name.endsWith(".test.ts"));
  const pages = globSync(
    ["*.md", "{packages,test}/*/*.md", "packages/*/src/*/*.md", "test/*/*/*.md", "tla/*.md"],
    { cwd: ROOT },
  );
  const namedIn = (text: string): readonly string[] =>
    Array.from(
      text
        .replaceAll(/npm run (-s )?quorate --|\$\{COMMAND\}/g, "quorate")
        .replaceAll(/npm run (-s )?demo -- /g, "quorate demo ")
        .replaceAll(/ \\\n\s*/g, " ")
        .matchAll(/(?<![\w/@-])quorate [a-z][^\n`"]*/g),
      ([line]) => line.replace(/\s+#.*|\s{3,}.*/, ""),
    );
  const namedInPage = (page: string) => [...namedIn(unwrapped(page)), ...unprefixedIn(page)];
  const named = [...files, ...pages].flatMap((name) => {
    const whole = readFileSync(join(ROOT, name), "utf8");
    // An upgrade step begins with the last release's names, which may be gone.
    const text =
      name === "CHANGELOG.md" ? whole.replaceAll(/^- `(?:[^:\n]|\n {2})+`: /gm, "- ") : whole;
    const lines = name.endsWith(".md") ? namedInPage(text) : namedIn(text);
    return lines.map((line) => ({ name, line }));
  });

  it("name no command or option that there is not", () => {
    expect(named.length).toBeGreaterThan(200);
    expect(problemsIn(named, problemWithin)).toEqual([]);
    for (const wrong of ["quorate cluster init my.json --postgres URL", "quorate trustee ad CARD"])
      expect(problemWithin(wrong), wrong).not.toBeNull();
  });

  it("are read past a list of URLs, and onto a continued line", () => {
    const [line = ""] = namedIn("quorate cluster create --rpc http://a,http://b \\\n  --gone");
    expect(problemWithin(line)).toMatch(/no --gone$/);
  });

  it.each([
    ["on a span's next line", "`quorate audit URL\n  --gone`", "no --gone"],
    ["without the prefix", "run `cluster upgrad` first", "no command upgrad"],
    ["in a flag without the prefix", "`dev up --keep --gone`", "no --gone"],
    ["of the demo's script", "`npm\nrun demo -- --gone`", "no --gone"],
    ["of the node", "`quorate node --config a.json --postgres URL`", "no --postgres"],
    ["of the submitter", "`quorate submitter --postgres URL --listen A`", "no --listen"],
    ["in a setting", "`quorate node --set api.port=1 --set api.gone=1`", "no setting api.gone"],
  ])("would be caught with a mistake %s", (_where, page, problem) => {
    expect(namedInPage(page).map(problemWithin)).toEqual([expect.stringContaining(problem)]);
  });
});
