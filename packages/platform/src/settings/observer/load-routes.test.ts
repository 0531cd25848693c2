import { writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { expect, test } from "vitest";
import { loadSettings } from "../load-settings.ts";
import { fileOf } from "../testing/fixtures.ts";
import { loadRoutes } from "./load-routes.ts";
import { observerSchema } from "./schema.ts";

const VAULT = `0x${"Aa".repeat(20)}`;
const ONE = {
  source: { rpcUrls: ["http://a"], chainId: 1, address: VAULT, event: "A()", startBlock: 5 },
  destination: { chainId: 2, consumer: `0x${"bb".repeat(20)}` },
};
const load = (config, more = {}) => loadRoutes({ file: fileOf(config), env: {}, ...more });

test("a configuration without a list is one route, with the settings that it always had", () => {
  const request = { file: fileOf(ONE), env: { QUORATE_SOURCE_POLL_MS: "3s" } };
  const { value: settings } = loadSettings({ schema: observerSchema, ...request });
  const written = { source: VAULT, consumer: ONE.destination.consumer };
  expect(loadRoutes(request).value).toEqual([{ name: null, settings, written }]);
});

test("a route takes what it lacks from the shared settings, and has a file of its own", () => {
  const routes = [
    { name: "deposits", stateFile: "observer.db" },
    { name: "refunds", source: { event: "B()", rpcUrls: "http://b", pollMs: "1s" } },
  ];
  const env = { QUORATE_SOURCE_RPC_URLS: "http://secret" };
  const { value } = load({ ...ONE, routes }, { env, set: ["source.pollMs=500"] });
  expect(
    value.map(({ name, settings: { source, stateFile } }) =>
      [name, source.event, source.rpcUrls, source.pollMs, basename(stateFile)].join(" "),
    ),
  ).toEqual([
    "deposits A() http://secret 500 observer.db",
    "refunds B() http://b 1000 observer-refunds.db",
  ]);
});

test("a route's own file is in the folder of QUORATE_STATE_FILE, unless it exists elsewhere", () => {
  const routes = [
    { name: "a", stateFile: "new.db" },
    { name: "b" },
    { name: "c", stateFile: "/other/c.db" },
    { name: "d", stateFile: "old.db" },
  ];
  const file = fileOf({ ...ONE, routes });
  const old = join(dirname(file), "old.db");
  writeFileSync(old, "");
  const { value } = loadRoutes({ file, env: { QUORATE_STATE_FILE: "/data/observer.db" } });
  const files = value.map(({ settings }) => settings.stateFile);
  expect(files).toEqual(["/data/new.db", "/data/observer-b.db", "/other/c.db", old]);
});

test.each([
  [[], /^routes must be a list of 1 to 16/],
  [{ a: {} }, /^routes must be a list/],
  [[{}], /^routes.0.name must be/],
  [[{ name: "../a" }], /^routes.0.name must be/],
  [[{ name: "a" }, { name: "a" }], /^routes.1.name a names two routes$/],
  [[{ name: "a", sorce: {} }], /^routes.a.sorce .*did you mean source/],
  [[{ name: "a", api: { port: 1 } }], /^routes.a.api is no setting of a route$/],
  [[{ name: "a", source: "B()" }], /^routes.a.source must be a group/],
  [[{ name: "a", source: { evnt: "B()" } }], /^routes.a.source.evnt .*source.event/],
  [[{ name: "a", source: { chainId: "x" } }], /^routes.a.source.chainId must be/],
  [[{ name: "a" }, { name: "b", stateFile: "observer-a.db" }], /^routes.b.stateFile is that of a/],
])("the routes %j are refused", (routes, problem) => {
  const { error } = load({ ...ONE, routes });
  expect(error.map(({ path, message }) => `${path} ${message}`)).toEqual([
    expect.stringMatching(problem),
  ]);
});

test("a wrong shared setting is named once, and a missing one for the route that lacks it", () => {
  const routes = [{ name: "a", destination: ONE.destination }, { name: "b" }];
  const { error } = load({ source: ONE.source, api: { port: -1 }, routes });
  expect(error.map(({ path }) => path).sort()).toEqual([
    "api.port",
    "routes.b.destination.chainId",
    "routes.b.destination.consumer",
  ]);
});

test("a list of events is told about routes", () => {
  const { error } = load({ ...ONE, source: { ...ONE.source, event: ["A()", "B()"] } });
  expect(error).toMatchObject([{ path: "source.event", message: expect.stringMatching(/routes/) }]);
});

test("a route's filter and end replace the shared ones, and a variable gives a filter as JSON", () => {
  const routes = [
    { name: "shared" },
    { name: "own", source: { where: { id: [1, "2"] }, endBlock: null } },
  ];
  const env = { QUORATE_SOURCE_WHERE: `{"to": "${VAULT}"}` };
  const { value } = load({ ...ONE, source: { ...ONE.source, endBlock: 5 }, routes }, { env });
  expect(value.map(({ settings: { source } }) => [source.where, source.endBlock])).toEqual([
    [{ to: VAULT }, 5],
    [{ id: [1, "2"] }, undefined],
  ]);
});

test.each([
  [{ endBlock: 4 }, /^source.endBlock must be at least source.startBlock/],
  [{ where: { to: [] } }, /^source.where.to must give each indexed argument a value/],
  [{ where: { to: null } }, /^source.where.to must give each indexed argument a value/],
  [{ where: "to=0x12" }, /^source.where must give each indexed argument a value/],
])("%j is refused", (changes, problem) => {
  const { error } = load({ ...ONE, source: { ...ONE.source, ...changes } });
  expect(error.map(({ path, message }) => `${path} ${message}`)).toEqual([
    expect.stringMatching(problem),
  ]);
});

test("polls slow down while idle, but a watch keeps to a given pollMs", () => {
  const watch = { rpcUrls: ["http://b"], startBlock: 0 };
  const idleOf = (more) => {
    const { settings } = load({ ...ONE, watch }, more).value[0];
    return [settings.source.idlePollMs, settings.watch.idlePollMs];
  };
  expect(idleOf({})).toEqual([12_000, 12_000]);
  expect(idleOf({ set: ["source.pollMs=2000"] })).toEqual([12_000, 12_000]);
  expect(idleOf({ env: { QUORATE_WATCH_POLL_MS: "2s" } })).toEqual([12_000, undefined]);
  expect(idleOf({ set: ["source.pollMs=500", "source.idlePollMs=6s"] })).toEqual([6_000, 12_000]);
  expect(load(ONE).value[0].settings.watch).toBeUndefined();
});
