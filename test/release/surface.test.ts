import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { contractsOf } from "./lib/contracts.ts";
import { doctorChecksOf } from "./lib/doctor-checks.ts";
import { fixturesOf } from "./lib/fixtures.ts";
import { covers, exceptionsIn, precharterDifferences } from "./lib/precharter-differences.ts";
import { PRECHARTER_SURFACE_FILE } from "./lib/precharter-surface.ts";
import { CURRENT, isSince, LATEST, RELEASED, type Tag } from "./lib/releases.ts";
import { breakingChanges, newExports, surfaceOf } from "./lib/surface.ts";
import { SOLIDITY_EXCEPTIONS, SURFACE_EXCEPTIONS } from "./surface-exceptions.ts";

const linesOf = (file: string) => readFileSync(file, "utf8").trimEnd().split("\n");
const offeredBy = (tag: Tag) => linesOf(fixturesOf(tag).surface);
const released = offeredBy(LATEST);
const today = await surfaceOf(CURRENT);
const { PRECHARTER_FLAGS } = await CURRENT.load("cli/src/precharter.ts");
const codeLine = (file: string, digest: string) => `solidity ${file} has the code ${digest}`;
const replacedCode = SOLIDITY_EXCEPTIONS.map((one) => codeLine(one.file, one.released));

test.each(RELEASED)(
  "all that $version offered to programs is still offered, and demands no more",
  (tag) => {
    const changes = breakingChanges(offeredBy(tag), [...today, ...replacedCode]).map(
      (one) => `${tag.version} ${one}`,
    );
    const accepted = Object.values(SURFACE_EXCEPTIONS)
      .flat()
      .filter((one) => one.startsWith(`${tag.version} `));
    expect(changes.toSorted()).toEqual(accepted.toSorted());
  },
);

const settingsIn = (surface: readonly string[]) =>
  new Set(surface.flatMap((line) => /^setting \w+ (\S+)/.exec(line)?.[1] ?? []));

test.each(RELEASED.filter((tag) => isSince(tag, "0.4.0")))(
  "the rollback to $version names each setting that the next release adds",
  (tag) => {
    const next = RELEASED[RELEASED.indexOf(tag) + 1];
    const added = settingsIn(next ? offeredBy(next) : today).difference(settingsIn(offeredBy(tag)));
    const paragraph = ["docs/operate/upgrade.md", "archive/upgrades.md"]
      .flatMap((page) => readFileSync(join(CURRENT.root, page), "utf8").split("\n\n"))
      .find((one) => one.startsWith(`**To ${tag.version}**`));
    expect([...added].filter((name) => !paragraph?.includes(`\`${name}\``))).toEqual([]);
  },
);

test("each changed Solidity file has exactly the code that its exception pins", () => {
  const offered = RELEASED.flatMap(offeredBy);
  const stale = replacedCode.filter((line) => !offered.includes(line) || today.includes(line));
  expect(stale, "These exceptions replace no released code").toEqual([]);
  const advice = "Review the change, and pin its digest in surface-exceptions.ts";
  for (const { file, accepted } of SOLIDITY_EXCEPTIONS) {
    const found = today.filter((line) => line.startsWith(codeLine(file, "")));
    expect(found, advice).toEqual([codeLine(file, accepted)]);
  }
});

test("no other exception excuses a contract's code, ABI or storage layout", () => {
  const accepted = Object.values(SURFACE_EXCEPTIONS).flat();
  expect(accepted.filter((one) => / removed: (abi|contract|solidity) /.test(one))).toEqual([]);
});

test("a contract may gain an internal hook, but not a variable or a public function", () => {
  const members = {
    QuorateGuard: "function _planted() internal virtual {}",
    QuorateIsm: "uint256 private _planted;",
    QuorateDvn: "function planted() external {}",
  };
  const plant = (text: string) =>
    text.replaceAll(
      /^(?:abstract )?contract (\w+)[^{]*\{/gm,
      (head, name) => head + (members[name] ?? ""),
    );
  const changed = [...contractsOf(CURRENT.root, plant)].filter((line) => !today.includes(line));
  expect(changed.toSorted()).toEqual([
    expect.stringContaining("QuorateDvn has the ABI"),
    expect.stringContaining("QuorateIsm has the storage layout"),
    expect.stringContaining("QuorateRepeatableDvn has the ABI"),
  ]);
});

test.each(["file of charters", "outcome journal", "etcd certificates", "installation.origins"])(
  "a new name for doctor's check %s is found",
  (name) => {
    const offered = RELEASED.flatMap(offeredBy).filter((line) => line.startsWith("doctor check "));
    const renamed = doctorChecksOf(CURRENT.root, (text) => text.replaceAll(`"${name}"`, '"new"'));
    expect(breakingChanges(offered, renamed)).toEqual([`removed: doctor check ${name}`]);
  },
);

test("a public entry gains only the names that next-exports.txt lists", () => {
  const listed = linesOf(join(import.meta.dirname, "next-exports.txt"));
  const advice = `An export of a public entry must stay for ever. Move a name that only Quorate needs to the package's src/internal.ts, which is "@quorate/PACKAGE/internal". List one that users need in test/release/next-exports.txt`;
  const added = newExports(RELEASED.flatMap(offeredBy), today);
  expect(added, advice).toEqual(listed.filter((line) => /^[^#]/.test(line)).toSorted());
});

test("a new name is found, and a new member or argument is no name", () => {
  const names = ["New", "New.member", "decide argument 9"];
  const current = [...released, ...names.map((name) => `export @quorate/core ${name}`)];
  expect(newExports(released, current)).toEqual(["@quorate/core New"]);
});

test("an internal entry offers nothing", () => {
  expect(today.filter((line) => /^export \S+\/internal /.test(line))).toEqual([]);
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
  "export quorate/consumer logKeyOf",
  "setting observer source.startBlock accepts number",
  'setting node order defaults to "etcd"',
  "solidity contracts/Quorate.sol function keyOf",
  "abi QuorateGuard function pause() nonpayable",
  "setting relay sender.standbyMs accepts number",
  "json quorate records acknowledge $.left: number",
  "csv quorate export column 4: chainTx",
  "csv quorate guard export column 11: amount",
  "bridge file.guard.mints accepts boolean",
  "helm values.relay.port defaults to 7901",
  "package exports ./client is ./dist/client/index.js",
  "sql grant INSERT on backup_made to submitter",
  "tag /quorate/CLUSTER/routes/1",
])("the removal of this is found: %s", (line) => {
  const current = released.filter((other) => other !== line);
  expect(breakingChanges(released, current)).toEqual([`removed: ${line}`]);
});

test.each([
  "route node POST /v1/votes body requires reason",
  "route node GET /metrics requires role read",
  "command quorate vote requires --node",
  "bridge file.guard requires mints",
  "setting node requires log.level",
  "export @quorate/core decide requires argument 4",
  "package requires peerDependencies viem ^2",
])("this new demand is found: %s", (line) => {
  expect(breakingChanges(released, [...released, line])).toEqual([`new: ${line}`]);
});

test("additions and dropped demands break nothing", () => {
  const current = released.filter((line) => !line.includes(" requires "));
  current.push("command quorate new", "command quorate new requires --out");
  expect(breakingChanges(released, current)).toEqual([]);
});

describe("the pre-charter release", () => {
  const old = linesOf(PRECHARTER_SURFACE_FILE);
  const exceptions = exceptionsIn(
    readFileSync(join(CURRENT.root, "test/release/precharter-names.md"), "utf8"),
  );
  // A flag that is only ignored or refused is not offered. One with an old alias is no new demand.
  const leftOut = Object.entries(PRECHARTER_FLAGS).flatMap(([command, flags]) =>
    Object.entries(flags).map(([flag, { means }]) =>
      means
        ? `command quorate ${command} requires --${means}`
        : `command quorate ${command} ${/--[\w-]+/.exec(flag)[0]}`,
    ),
  );
  const working = today.filter((line) => !leftOut.some((flag) => covers(flag, line)));
  const unexplained = (current) =>
    precharterDifferences(old, current).filter(
      (name) => !exceptions.some((one) => covers(one, name)),
    );

  test("each of its names works, or stands with its reason in precharter-names.md", () => {
    expect(unexplained(working)).toEqual([]);
  });

  test("that page lists no exception that is none", () => {
    const differences = precharterDifferences(old, working);
    expect(exceptions.filter((one) => !differences.some((name) => covers(one, name)))).toEqual([]);
  });

  test.each([
    ["route submitter POST /v1/sender/thaw", "POST /v1/sender/thaw"],
    ["route node GET /v1/status 200.observers?: array", "GET /v1/status observers"],
    ["command quorate watch", "watch"],
    ["command quorate healthcheck --url VALUE", "healthcheck --url"],
    ["setting submitter claims.batchMax accepts number", "claims.batchMax"],
    ["metric submitter gc_kept: gauge", "gc_kept"],
    ["alert NodeDown", "NodeDown"],
  ])("the removal of this is found: %s", (line, name) => {
    expect(unexplained(working.filter((other) => other !== line))).toEqual([name]);
  });
});
