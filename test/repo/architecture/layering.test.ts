import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import {
  APPS,
  BRIDGE_FOLDERS,
  BRIDGE_MODULES,
  FIXED_VENDORS,
  FOLDERS,
  LAUNCHERS,
  LAYERS,
  LOCAL_CLUSTERS,
} from "./layers.ts";
import { declared, find, lint, read, REPOSITORY } from "./lint.ts";

const FILES = find("packages/*/src/**/*.ts", "test/**/*.ts").filter(
  (file) => !file.endsWith(".generated.ts"),
);

test("the layers hold, no import is a circle, and no export is a default", () => {
  expect(FILES).toContain("packages/core/src/tally/decide.ts");
  expect(lint(REPOSITORY, FILES)).toEqual([]);
});

test.each(find("packages/*/package.json").map(dirname))(
  "%s depends on its layer only",
  (folder) => {
    const name = basename(folder);
    expect(Object.keys(LAYERS)).toContain(name);
    const packages = [...LAYERS[name]!, ...(LAUNCHERS.includes(name) ? APPS : [])];
    const isAllowed = (one: string): boolean => {
      if (one.startsWith("@quorate/")) return packages.includes(basename(one));
      if (one === "vitest" || one === "fast-check") return name === "testkit";
      return FIXED_VENDORS[name]?.includes(one) ?? true;
    };
    expect(declared(folder).filter((one) => !isAllowed(one))).toEqual([]);
  },
);

test.each(APPS)("%s reaches no app and no testkit, and only cli starts local servers", (app) => {
  const reached = new Set(LAYERS[app]);
  // A set's iterator also visits what is added on the way.
  for (const name of reached) for (const next of LAYERS[name]!) reached.add(next);
  const forbidden = [...APPS, "testkit", ...(app === "cli" ? [] : LOCAL_CLUSTERS)];
  expect(forbidden.filter((name) => reached.has(name))).toEqual([]);
});

test.each(Object.entries(FOLDERS))("no two folders of %s may import each other", (_name, rules) => {
  const folders = Object.keys(rules);
  for (const [i, folder] of folders.entries())
    expect(folders.slice(0, i), folder).toEqual(expect.arrayContaining(rules[folder]));
});

const PRODUCT = FILES.filter((file) => /^packages\/(?!.*(\/testing\/|\.test\.ts$))/.test(file));

const importsOf = (file: string): readonly string[] =>
  Array.from(read(file).matchAll(/(?:from |import |import\()"([.@][^"]+)"/g), (match) => match[1]!);

test("no two folders of cli import each other, at any level", () => {
  const edges = new Map<string, string>();
  for (const file of PRODUCT.filter((one) => one.startsWith("packages/cli/")))
    for (const path of importsOf(file).filter((one) => one.startsWith("."))) {
      const from = dirname(file).split("/");
      const to = dirname(join(dirname(file), path)).split("/");
      const level = from.findIndex((name, i) => name !== to[i]);
      if (level === -1 || level >= to.length) continue;
      const pair = [from, to].map((names) => names.slice(0, level + 1).join("/"));
      edges.set(pair.join(" "), `${file} imports ${path}`);
    }
  expect(edges.has("packages/cli/src/cluster/trustee packages/cli/src/cluster/access")).toBe(true);
  const mutual = [...edges].filter(([pair]) => edges.has(pair.split(" ").reverse().join(" ")));
  expect(mutual.map(([, example]) => example)).toEqual([]);
});

test("only the bridge's folders import its packages and its contract access", () => {
  const isBridge = (path: string) => BRIDGE_MODULES.some((one) => `${path}/`.startsWith(`${one}/`));
  const folders = PRODUCT.filter((file) => importsOf(file).some(isBridge)).map(
    (file) => BRIDGE_FOLDERS.find((one) => file.startsWith(`packages/${one}/`)) ?? file,
  );
  expect(new Set(folders)).toEqual(new Set(BRIDGE_FOLDERS));
});

test("names are in kebab-case, an index.ts is at a package's root, and no export is a star", () => {
  const name = /\/[a-z0-9]+(-[a-z0-9]+)*(\.contract|\.d)?(\.integration)?(\.test)?\.ts$/;
  expect(FILES.filter((file) => !name.test(file))).toEqual([]);
  expect(FILES.filter((file) => /(?<!^packages\/[^/]+\/src)\/index\.ts$/.test(file))).toEqual([]);
  expect(FILES.filter((file) => /^\s*export\s+(type\s+)?\*/m.test(read(file)))).toEqual([]);
});

test("no package names a type by an import call, for oxlint does not see it", () => {
  const sources = FILES.filter((file) => file.startsWith("packages/"));
  expect(sources.filter((file) => /(?<!await )import\("[^.].*"\)\.[A-Z]/.test(read(file)))).toEqual(
    [],
  );
});

test("no folder of a package has more than 20 source files side by side", () => {
  const sources = FILES.filter((file) => /^packages\/.*(?<!\.test)\.ts$/.test(file));
  expect([...Map.groupBy(sources, dirname)].filter(([, all]) => all.length > 20)).toEqual([]);
});

/** A folder or file below `packages`, the text of a file there, and a word of the refusal. Null: allowed. */
const PLANTED: readonly (readonly [string, string, string | null])[] = [
  ["core/src", 'import "@noble/hashes/blake3.js"; import "../a.ts"; // import "node:os";', null],
  ["core/src", 'import fs from "node:fs";', "Node"],
  ["core/src/a/b", 'import type { Stats } from "node:fs";', "Node"],
  ["core/src", 'import type { P } from "@quorate/ports";', "layer"],
  ["core/src", 'import { z } from "zod";', "layer"],
  ["core/src", 'const a = require("node:os");', "no-require-imports"],
  ["core/src", '/// <reference types="node" />', "triple-slash"],
  ["core/src", "export default 1;", "no-default-export"],
  ["ports/src", 'import type { Readable } from "node:stream";', null],
  ["ports/src", 'import { Readable } from "node:stream";', "Node"],
  ["ports/src", 'export { sep } from "node:path";', "Node"],
  ["ports/src", 'import type { z } from "zod";', "layer"],
  ["engine/src", 'import "./trustee/a.ts"; import "@quorate/ports";', null],
  ["engine/src", 'import "node:events";', "Node"],
  ["engine/src", 'await import("@quorate/store-etcd");', "layer"],
  ["engine/src", 'import "@quorate/node";', "layer"],
  ["engine/src", 'import "@quorate/testkit";', "layer"],
  ["engine/src", 'import "@quorate/devkit";', "layer"],
  ["engine/src", 'import "vitest";', "layer"],
  ["engine/src", 'import "./index.test.ts";', "only tests may"],
  ["engine/src", 'import "./testing/world.ts";', "only tests may"],
  ["engine/src", 'import "../../../test/hooks/hooks.ts";', "leaves its package"],
  ["engine/src/testing", 'import "@quorate/testkit"; import "../delivery/a.ts";', null],
  ["engine/src/testing", 'import "@quorate/store-etcd";', "layer"],
  ["engine/src/trustee", 'import "../shared/util/a.ts"; import "./voting/a.ts";', null],
  ["engine/src/trustee", 'import "../trustee-node.ts";', "layer"],
  ["engine/src/trustee/outcomes", 'import "../voting/a.ts"; import "../../shared/a.ts";', null],
  ["engine/src/trustee/outcomes", 'import "../../delivery/certifying/a.ts";', "layer"],
  ["engine/src/trustee/outcomes", 'import "../../trustee-node.ts";', "layer"],
  ["engine/src/trustee/voting", 'import type { A } from "../../etcd/a.ts";', "layer"],
  ["engine/src/etcd/pipeline", 'import "../../trustee/voting/a.ts";', null],
  ["engine/src/etcd", 'import "../submitter/claims/a.ts";', "layer"],
  ["engine/src/delivery/sending", 'import "../../trustee/uses.ts";', "layer"],
  ["engine/src/submitter/claims", 'import "../../delivery/uses.ts";', null],
  ["engine/src/submitter/claims", 'import "../../etcd/witness.ts";', "layer"],
  ["engine/src/shared/tally", 'import "../../trustee/uses.ts";', "layer"],
  ["engine/src/new", 'import "../shared/a.ts";', "layer"],
  ["ordering/src/replicated", 'import { createHash } from "node:crypto"; import "./a.ts";', null],
  ["ordering/src/replicated", 'import "../mempool/mempool.ts";', "layer"],
  ["ordering/src/replicated", 'import type { Tell } from "../peers/notes.ts";', "layer"],
  ["ordering/src/replicated", 'import "../storage/block-store.ts";', "layer"],
  ["ordering/src/replicated", 'import { Job } from "@quorate/runtime";', "layer"],
  ["ordering/src/replicated", 'import "node:timers/promises";', "layer"],
  ["ordering/src/replicated", 'import type { Clock } from "@quorate/ports";', "differs"],
  ["ordering/src/replicated", 'import { randomBytes } from "node:crypto";', "differs"],
  ["ordering/src/replicated", "Date.now();", "differs"],
  ["ordering/src/replicated", "Math.random();", "differs"],
  ["ordering/src/replicated", "performance.now();", "differs"],
  ["ordering/src/mempool", 'import "../peers/a.ts"; import "../replicated/a.ts";', null],
  ["ordering/src/peers", 'import type { A } from "../mempool/a.ts";', "layer"],
  ["ordering/src/host", 'import type { A } from "../log-store.ts";', "layer"],
  ["ordering/src/new", 'import "../replicated/a.ts";', "layer"],
  ["chain-evm/src/records", 'import "../client/a.ts"; import "../recorder/a.ts";', null],
  ["chain-evm/src/recorder", 'import "../client/a.ts";', "layer"],
  ["chain-evm/src/calls", 'import "../deploy.ts";', "layer"],
  ["chain-evm/src/calls", 'import "../bridge/guard/a.ts";', "layer"],
  [
    "chain-evm/src/bridge/adapters/a",
    'import "../../guard/a.ts"; import "../../../rpc/a.ts";',
    null,
  ],
  ["chain-evm/src/bridge/adapters/a", 'import "../../../records/a.ts";', "layer"],
  ["relay/src", 'import "@quorate/deposits/internal";', null],
  ["relay/src", 'import "@quorate/observer/internal";', "layer"],
  ["relay/src", 'import "@quorate/deposits/internal/testing";', "only tests may"],
  ["deposits/src", 'import "@quorate/relay/internal";', "layer"],
  ["deposits/src/rules", 'import "../source/panel.ts";', "layer"],
  ["observer/src/watch", 'import "../limits.ts"; import "@quorate/deposits/internal";', null],
  ["observer/src/watch", 'import "../voting/standing.ts";', "layer"],
  ["observer/src/voting", 'import "../compose.ts";', "layer"],
  ["observer/src/state.ts", 'import "./errors.ts"; import "./voting/agenda.ts";', "layer"],
  ["cli/src/bridge", 'import "@quorate/localcluster/apps"; import "@quorate/observer";', null],
  ["cli/src/shell/keys", 'import "../../client/a.ts";', "layer"],
  ["cli/src/client", 'import "../bridge/a.ts";', "layer"],
  ["cli/src/cluster/trustee", 'import "../../bridge/setup/a.ts";', "layer"],
  ["cli/src/cluster/trustee", 'import "../../program.ts";', "layer"],
  ["cli/src/bridge/payments/owner", 'import "../../../local/a.ts";', "layer"],
  ["cli/src/cluster/create", 'import "@quorate/localcluster";', "layer"],
  ["cli/src/bridge/payments", 'import "@quorate/observer/internal";', "layer"],
  ["store-etcd/src", 'import "etcd3"; import "node:fs/promises";', null],
  ["store-etcd/src", 'import fs from "fs";', "layer"],
  ["store-etcd/src", 'export { x } from "@quorate/telemetry";', "layer"],
  ["store-etcd/src", 'import "@quorate/engine";', "layer"],
  ["store-etcd/src", 'import "pg/lib/x.js";', "layer"],
  ["store-etcd/src", 'import "../../core/src/index.ts";', "leaves its package"],
  ["store-etcd/src", 'import "@quorate/core/src/ids.ts";', "leaves its package"],
  ["store-etcd/src", "await import(`./${name}.ts`);", "no-dynamic-require"],
  ["api/src", 'import type { A } from "./NEXT"; export type B = A;', "no-cycle"],
  ["api/src", 'import type { B } from "./BEFORE"; export type A = B;', "no-cycle"],
];

test("each planted mistake is caught, and nothing else", () => {
  const root = mkdtempSync(join(tmpdir(), "quorate-layering-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const files = PLANTED.map(([folder, text], i) => {
    const file = folder.endsWith(".ts") ? `packages/${folder}` : `packages/${folder}/${i}.ts`;
    mkdirSync(join(root, dirname(file)), { recursive: true });
    const linked = text.replace("NEXT", `${i + 1}.ts`).replace("BEFORE", `${i - 1}.ts`);
    writeFileSync(join(root, file), linked);
    return file;
  });
  const found = lint(root, files);
  for (const [i, [folder, text, word]] of PLANTED.entries()) {
    const own = found.filter((line) => line.startsWith(`${files[i]}:`));
    expect.soft(own, `${folder}: ${text}`).toEqual(word ? [expect.stringContaining(word)] : []);
  }
});
