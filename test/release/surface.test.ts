import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { SURFACE_FILE } from "./lib/fixtures.ts";
import { CURRENT, FIRST } from "./lib/releases.ts";
import { breakingChanges, surfaceOf } from "./lib/surface.ts";

const released = readFileSync(SURFACE_FILE, "utf8").trimEnd().split("\n");

test(`all that ${FIRST.version} offered to programs is still offered, and demands no more`, async () => {
  expect(breakingChanges(released, await surfaceOf(CURRENT))).toEqual([]);
});

test.each([
  "route node POST /v1/votes",
  "route node GET /v1/status 200.trustees[].banReason: null|string",
  "refusal 409 ALREADY_VOTED",
  "command quorate ban lift",
  "command quorate vote --wait",
  "command quorate node --config as -c",
  "setting submitter sender.batchMax as QUORATE_SENDER_BATCH_MAX",
  "metric node votes_received_total label source=gossip",
  "alert QuorumAtRisk",
  "export @quorate/api NodeClient",
  "export @quorate/core decide argument 3",
  "export @quorate/engine TrusteeNode.start",
])("the removal of this is found: %s", (line) => {
  const current = released.filter((other) => other !== line);
  expect(breakingChanges(released, current)).toEqual([`removed: ${line}`]);
});

test.each([
  "route node POST /v1/votes body requires reason",
  "route node GET /metrics requires role read",
  "command quorate vote requires --node",
  "setting node requires log.level",
  "export @quorate/core decide requires argument 4",
])("this new demand is found: %s", (line) => {
  expect(breakingChanges(released, [...released, line])).toEqual([`new: ${line}`]);
});

test("additions and dropped demands break nothing", () => {
  const current = released.filter((line) => !line.includes(" requires "));
  current.push("command quorate new", "command quorate new requires --out");
  expect(breakingChanges(released, current)).toEqual([]);
});
