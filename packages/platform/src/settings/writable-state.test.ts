import { dirname } from "node:path";
import { unwrap } from "@quorate/core";
import { expect, test } from "vitest";
import { loadSettings } from "./load-settings.ts";
import { nodeSchema, submitterSchema } from "./schemas.ts";
import { fileOf, KEYLESS, NODE } from "./testing/fixtures.ts";
import { adviseOnState } from "./writable-state.ts";

const onlyData = (directory: string) => directory.startsWith("/data");

test.each([
  ["a node", 4, nodeSchema, NODE],
  ["a node with a ledger", 5, nodeSchema, { ...NODE, ledger: { sources: ["http://127.0.0.1:1"] } }],
  ["a node without etcd", 5, nodeSchema, { ...NODE, order: "trustees", etcd: undefined }],
  ["a submitter", 1, submitterSchema, { ...KEYLESS, keyFile: "key" }],
])("%s on a read-only mount is told %d variables, and they suffice", (_, count, schema, config) => {
  const file = fileOf(config);
  const load = (env = {}) => unwrap(loadSettings({ schema, file, env }));
  expect(adviseOnState(load())).toBeNull();
  const advice = adviseOnState(load(), onlyData);
  expect(advice).toContain(dirname(file));
  const variables = advice.match(/QUORATE_\S+/g).map((pair) => pair.split("="));
  expect(variables).toHaveLength(count);
  expect(adviseOnState(load(Object.fromEntries(variables)), onlyData)).toBeNull();
});
