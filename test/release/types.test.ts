import { readFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { buildPackages, type Declarations, declarationsOf } from "./lib/declarations.ts";
import { fixturesOf, readGzipped } from "./lib/fixtures.ts";
import { CURRENT, RELEASED } from "./lib/releases.ts";
import { brokenPromises } from "./lib/types.ts";
import { TYPE_EXCEPTIONS } from "./type-exceptions.ts";

/** A package of a made-up release, as it was released and as it is today. */
const PLANTED = {
  released: `
    export interface Grown { a(): void }
    export interface Shrunk { a?: number; b?: number }
    export interface Harmless { a(): Grown }
    export type Kind = "a" | "b";
    export declare function call(options: { a: number }): void;
    export declare class Service { constructor(parts: { a: number }); }
    export declare class Client { send(request: { a: number }): void; }
    export declare const LIMIT = 1;`,
  today: `
    export interface Grown { a(): void; b(): void }
    export interface Shrunk { a?: number }
    export interface Harmless { a(): Grown; b?(): void }
    export type Kind = "a";
    export declare function call(options: { a: number; b: number }): void;
    export declare class Service { constructor(parts: { a: number; b: number }); }
    export declare class Client { send(request: { a: number; b: number }): void; }
    export declare const LIMIT = 2;`,
};

function withPlanted({ entries, files }: Declarations, text: string): Declarations {
  const file = "planted/dist/index.d.ts";
  return { entries: { ...entries, planted: file }, files: { ...files, [file]: text } };
}

const accepted = Object.values(TYPE_EXCEPTIONS).flat();
const covers = (exception: string, promise: string) => ` ${promise}`.endsWith(` ${exception}`);
const isPlanted = (promise: string) => promise.startsWith("0.0.0 ");
let broken: Map<string, string>;

// One run of the compiler answers for all tests. On a fresh clone it builds the packages first.
beforeAll(() => {
  buildPackages(CURRENT.root);
  const released = RELEASED.map((tag) => [tag.version, readGzipped(fixturesOf(tag).types)]);
  released.push(["0.0.0", withPlanted({ entries: {}, files: {} }, PLANTED.released)]);
  const today = withPlanted(declarationsOf(CURRENT.root), PLANTED.today);
  const program = readFileSync(join(import.meta.dirname, "programs", "later-members.ts"), "utf8");
  broken = brokenPromises(Object.fromEntries(released), today, { "later-members.ts": program });
}, 300_000);

test("a released program still compiles: its calls, and its own implementations of ports", () => {
  const unexplained = [...broken].filter(
    ([promise]) => !isPlanted(promise) && !accepted.some((one) => covers(one, promise)),
  );
  const advice = "Keep the released shape, and make a new member optional. See README.md here";
  expect(Object.fromEntries(unexplained), advice).toEqual({});
});

test("no exception is stale", () => {
  const promises = [...broken.keys()];
  expect(accepted.filter((one) => !promises.some((promise) => covers(one, promise)))).toEqual([]);
});

test("each planted break is found where it is, and nothing else", () => {
  expect([...broken.keys()].filter(isPlanted)).toEqual([
    "0.0.0 planted Grown can be made",
    "0.0.0 planted Shrunk keeps its members",
    "0.0.0 planted Kind can be made",
    "0.0.0 planted call can be used",
    "0.0.0 planted Service can be made",
    "0.0.0 planted Client can be read",
  ]);
});
