// The lines of a release's surface that are read from its files, without running it.

import { hash } from "node:crypto";
import { globSync, statSync } from "node:fs";
import { basename, join, matchesGlob } from "node:path";
import { textOf } from "./checkout.ts";

export const digestOf = (text: string): string => hash("sha256", text).slice(0, 16);

/** A comment, or in the group a string, a name or a sign. */
const SOLIDITY_WORD = /\/\/.*|\/\*[^]*?\*\/|("(?:\\.|[^"\\])*"|\w+|\S)/g;

/** Consumers compile these files into their own contracts, so a change of their code needs an upgrade step. */
export function* solidityOf(root: string): Iterable<string> {
  for (const file of globSync("contracts/**/*.sol", { cwd: root })) {
    const words = textOf(root, file).matchAll(SOLIDITY_WORD);
    const code = [...words].flatMap(([, word]) => word ?? []).join(" ");
    for (const [, kind, name] of code.matchAll(/\b(function|event|error|modifier) (\w+)/g))
      yield `solidity ${file} ${kind} ${name}`;
    yield `solidity ${file} has the code ${digestOf(code)}`;
  }
}

/** A recorder's address depends on its bytecode, which includes a hash of the source with its comments. */
export function* recordersOf(root: string): Iterable<string> {
  for (const file of globSync("packages/*/contracts/QuorateRecorder*.sol", { cwd: root }))
    yield `recorder ${basename(file)} has the bytes ${digestOf(textOf(root, file))}`;
}

/** The items of a contract's ABI, including what it inherits. */
export function* abiOf(contract: string, abi): Iterable<string> {
  const listOf = (parameters = []): string => `(${parameters.map(describe).join(", ")})`;
  const describe = ({ type, components, indexed, name }): string =>
    [type.replace("tuple", listOf(components)), indexed && "indexed", name]
      .filter(Boolean)
      .join(" ");
  for (const { type, name = "", inputs, outputs, stateMutability = "" } of abi) {
    const result = outputs?.length > 0 ? ` returns ${listOf(outputs)}` : "";
    yield `abi ${contract} ${type} ${name}${listOf(inputs)} ${stateMutability}${result}`.trim();
  }
}

/** A database runs each script once, so an edit would never reach it. `grants.sql` may grant more. */
export function* sqlOf(root: string): Iterable<string> {
  for (const file of globSync("sql/**/*.sql", { cwd: root })) {
    const code = textOf(root, file)
      .replaceAll(/^ *--.*/gm, "")
      .replaceAll(/\s+/g, " ")
      .trim();
    if (file === "sql/grants.sql") yield* grantsIn(code);
    else yield `sql ${file} has the code ${digestOf(code)}`;
  }
}

function* grantsIn(code: string): Iterable<string> {
  const each = (list: string) => list.replaceAll(/[:"]/g, "").split(/, (?![^(]*\))/);
  for (const [, rights, objects, roles] of code.matchAll(/GRANT (.+?) ON (.+?) TO (.+?);/g))
    for (const right of each(rights))
      for (const object of each(objects))
        for (const role of each(roles)) yield `sql grant ${right} on ${object} to ${role}`;
}

/** What an installation gets and needs. The manual's pages may move. */
export function* packageOf(root: string): Iterable<string> {
  const manifest = JSON.parse(textOf(root, "package.json"));
  yield "package";
  for (const field of ["bin", "exports"])
    for (const [name, file] of Object.entries(manifest[field] ?? {}))
      yield `package ${field} ${name} is ${String(file)}`;
  for (const field of ["dependencies", "peerDependencies", "engines"])
    for (const [name, range] of Object.entries(manifest[field] ?? {}))
      yield `package requires ${field} ${name} ${String(range)}`;

  const listed: readonly string[] = manifest.files ?? [];
  const wanted = listed.filter((entry) => !entry.startsWith("!") && entry !== "dist");
  const banned = listed.filter((entry) => entry.startsWith("!")).map((entry) => entry.slice(1));
  const leftOut = [...banned, "docs/**/*.png", "**/*.md", "**/*.tla", "**/packed-rules/**"];
  for (const file of globSync([...wanted, ...wanted.map((one) => `${one}/**`)], { cwd: root }))
    if (statSync(join(root, file)).isFile() && !leftOut.some((one) => matchesGlob(file, one)))
      yield `package file ${file}`;
}

/** The text of each of the product's source files. */
export function sourcesOf(root: string): string[] {
  return globSync("packages/*/src/**/*.ts", { cwd: root })
    .filter((file) => !/\.test\.ts$|\/testing\/|^packages\/testkit\//.test(file))
    .map((file) => textOf(root, file));
}

/** A string that is a name with a version, such as "quorate/vote/v2". */
const TAG = /(?<=["`])\/?quorate[/.-](?:\$\{[^}]+\}\/)?[a-z-]+[/.]v?\d+(?=["`\s\\]|\$\{)/g;

/** The names of protocols, and the marks in signed bytes. Peers of older releases use them. */
export function* tagsOf(root: string): Iterable<string> {
  for (const text of sourcesOf(root))
    for (const [tag] of text.matchAll(TAG)) yield `tag ${tag.replace(/\$\{.*\}/, "CLUSTER")}`;
}
