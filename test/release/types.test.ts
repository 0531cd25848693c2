import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { buildPackages, type Declarations, declarationsOf } from "./lib/declarations.ts";
import { fixturesOf, readGzipped } from "./lib/fixtures.ts";
import { CURRENT, RELEASED } from "./lib/releases.ts";
import { brokenPromises } from "./lib/types.ts";
import { TYPE_EXCEPTIONS } from "./type-exceptions.ts";

/** Two packages of a made-up release, as they were released and as they are today. */
const PLANTED = {
  released: {
    "base/internal": `export interface Inner { a: number }`,
    base: `export interface Moved { a: number } export interface Imported { a: number }`,
    planted: `
      import type { Imported } from "base";
      import type { Inner } from "base/internal";
      export interface Outer { inner: Inner }
      export type { Imported };
      export type { Moved } from "base";
      export interface Grown { a(): void }
      export interface Shrunk { a?: number; b?: number }
      export interface Harmless { a(): Grown }
      export interface Twice { a(): Promise<bigint>; b: readonly { c: string }[] }
      export type Kind = "a" | "b";
      export type Event = { kind: "a"; at: number } | { kind: "b" };
      export declare function call(options: { a: number }): { code: "a" };
      export declare function drop(): { code: "a" };
      export declare class Service { constructor(parts: { a: number }); }
      export declare class Client { send(request: { a: number }): void; }
      export declare const LIMIT = 1;
      export declare const GONE = 1;`,
  },
  today: {
    "base/internal": `export interface Inner { a?: number }`,
    base: `export interface Moved { a: number } export interface Imported { a: number }`,
    planted: `
      import type { Inner } from "base/internal";
      export interface Outer { inner: Inner }
      export interface Imported { a: number; b: number }
      export interface Moved { a: number; b: number }
      export interface Grown { a(): void; b(): void; c(): void }
      export interface Shrunk { a?: number }
      export interface Harmless { a(): Grown; b?(): void }
      export interface Twice { a?(): Promise<bigint | string>; b: readonly { c?: string }[] }
      export type Kind = "a";
      export type Event = { kind: "a"; at?: number } | { kind: "b" } | { kind: "c" };
      export declare function call(options: { a: number; b: number }, c: 1): { code: "a" | "b" };
      export declare function drop(): void;
      export declare class Service { constructor(parts: { a: number; b: number }); }
      export declare class Client { send(request: { a: number; b: number }): void; }
      export declare const LIMIT = 2;`,
  },
};

function withPlanted({ entries, files }: Declarations, texts): Declarations {
  const all = { entries: { ...entries }, files: { ...files } };
  for (const [name, text] of Object.entries(texts)) {
    all.entries[name] = `${name}/dist/index.d.ts`;
    all.files[all.entries[name]] = text;
  }
  return all;
}

const PROGRAMS = join(import.meta.dirname, "programs");
const accepted = Object.values(TYPE_EXCEPTIONS).flat();
const isPlanted = (change: string) => change.startsWith("0.0.0 ");
let broken: Map<string, string>;

// One run of the compiler answers for all tests. On a fresh clone it builds the packages first.
beforeAll(() => {
  buildPackages(CURRENT.root);
  const released = RELEASED.map((tag) => [tag.version, readGzipped(fixturesOf(tag).types)]);
  released.push(["0.0.0", withPlanted({ entries: {}, files: {} }, PLANTED.released)]);
  const today = withPlanted(declarationsOf(CURRENT.root), PLANTED.today);
  const programs = readdirSync(PROGRAMS).map((name) => [
    name,
    readFileSync(join(PROGRAMS, name), "utf8"),
  ]);
  broken = brokenPromises(Object.fromEntries(released), today, Object.fromEntries(programs));
}, 300_000);

test("a released program still compiles: its calls, and its own implementations of ports", () => {
  const unexplained = [...broken].filter(
    ([change]) => !isPlanted(change) && !accepted.includes(change),
  );
  const advice = "Keep the released shape, and make a new member optional. See README.md here";
  expect(Object.fromEntries(unexplained), advice).toEqual({});
});

test("no exception is stale", () => {
  expect(accepted.filter((change) => !broken.has(change))).toEqual([]);
});

test("no exception excuses an unnamed change, or a port that demands more", () => {
  const forbidden = /^\S+\.ts:| \w+ has changed$|@quorate\/ports .* required$/;
  expect(accepted.filter((change) => forbidden.test(change))).toEqual([]);
});

test("each planted break is named by its member, and nothing else", () => {
  const found = [...broken.keys()]
    .filter(isPlanted)
    .map((one) => one.replace("0.0.0 planted ", ""));
  expect(found.toSorted()).toEqual([
    "Client.send(0).b is new and required",
    "Event gains a case",
    "Event.at is now optional",
    "GONE has changed",
    "Grown.b is new and required",
    "Grown.c is new and required",
    "Imported.b is new and required",
    "Kind loses a case",
    "Moved.b is new and required",
    "Outer.inner.a is now optional",
    "Service(0).b is new and required",
    "Shrunk.b is gone",
    "Twice.a is now optional",
    "Twice.a() gains a case",
    "Twice.b[].c is now optional",
    "call().code gains a case",
    "call(0).b is new and required",
    "call(1) is new and required",
    "drop() gains a case",
  ]);
});
