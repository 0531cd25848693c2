import {
  appendFileSync,
  chownSync,
  cpSync,
  globSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { createNodeClient } from "@quorate/api";
import { RULES_VERSION } from "@quorate/core";
import { run } from "@quorate/cli";
import { startCluster } from "@quorate/dev/cluster";
import { testClusterId } from "@quorate/testkit";
import { beforeEach, describe, expect, test } from "vitest";
import { certifiedEntries } from "../../scenarios/lib/check/ledger.ts";
import { quorate, soon, started, startServers, startWorld } from "./world.ts";

// Each file that a node keeps, under each damage. docs/operate/recovery.md has the same table for operators.

const DAMAGES = Object.entries({
  emptied: (file) => truncateSync(file),
  cut: (file) => truncateSync(file, Math.floor(statSync(file).size * 0.75)),
  zeroed: (file) => writeFileSync(file, Buffer.alloc(statSync(file).size || 512)),
});

const alone = { trustees: 1, threshold: 1, confirmations: 1, rules: { settleMs: 0 } };
const world = await startWorld("kept-files", { ...alone, ledger: { anchorMs: 3_600_000 } });
const ordering = await started(
  startCluster({
    ...alone,
    servers: await started(startServers(join(world.directory, "chain"), 0)),
    directory: join(world.directory, "ordering"),
    clusterId: testClusterId("kept-blocks"),
  }),
);
const node = world.nodeAt(0);
const [orderer] = ordering.nodes;
const pathOf = (of, name = "") => join(dirname(of.configFile), name);

async function certify(txId) {
  await createNodeClient(node).vote(txId, "7");
  await soon(async () => JSON.stringify(await certifiedEntries(node)), 60_000).toContain(txId);
}

/** Stops a node, and puts its folder back when the result is disposed. */
async function savedFolder(of) {
  await of.stop();
  const [home, copy] = [pathOf(of), join(world.directory, "saved")];
  cpSync(home, copy, { recursive: true });
  return {
    [Symbol.asyncDispose]: async () => {
      await of.stop();
      rmSync(home, { recursive: true });
      cpSync(copy, home, { recursive: true });
      rmSync(copy, { recursive: true });
    },
  };
}

async function failuresOfDoctor(of) {
  const data = [];
  const style = { bold: String, dim: String, good: String, bad: String, warn: String };
  const terminal = { data: (text) => data.push(text), note: () => {}, style, dataStyle: style };
  await run(["doctor", "--config", of.configFile, "--json"], terminal);
  const failed = JSON.parse(data.join("")).checks.filter(({ level }) => level === "fail");
  return failed.map(({ detail, advice }) => `${detail} ${advice}`).join("\n");
}

/** Doctor and the node both say it. */
async function expectRefusal(of, said) {
  expect(await failuresOfDoctor(of)).toMatch(said);
  const logged = statSync(of.logFile).size;
  await expect(of.start()).rejects.toThrow(of.name);
  expect(readFileSync(of.logFile).subarray(logged).toString()).toMatch(said);
}

async function expectOldVoteKept(of) {
  const again = createNodeClient(of).vote("first", "8");
  await expect(again).rejects.toMatchObject({ code: "ALREADY_VOTED" });
}

async function voteAndSign() {
  const client = createNodeClient(orderer);
  await Promise.all([world.settle("first", "7"), client.vote("first", "7")]);
  await soon(async () => (await client.transaction("first")).status).toBe("CONFIRMED");
  await certify("second");
  // A file of questions that was never written has nothing to lose.
  await createNodeClient(node).give("asked", "7");
}

// Once, before whichever test is first. `soon` can't run in `beforeAll`.
let signed;
beforeEach(() => (signed ??= voteAndSign()));

for (const [how, damage] of DAMAGES)
  describe(how, { tags: how === "zeroed" ? ["slow"] : [] }, () => {
    test.each([
      ["outcomes.journal", node, /outcomes\.journal .*new keys/],
      ["charters.json", node, /charters\.json is damaged.*Remove it/],
      // SQLite takes an empty file for a new one.
      ["votes.journal", node, how === "emptied" ? null : /votes\.journal .*aside/],
      ["votes.journal.spent", node, how === "emptied" ? null : /journal\.spent .*aside/],
      ["votes.journal.records", node, how === "emptied" ? null : /journal\.records .*aside/],
      ["votes.journal.questions", node, /journal\.questions .*aside/],
      ["votes.journal.questions.synced", node, /journal\.questions .*aside/],
      ["votes.journal.lost", node, how === "emptied" ? null : /journal\.lost .*aside/],
      // A node votes without its outcome feed.
      ["votes.journal.feed", node, null],
      ["blocks/state.db", orderer, how === "emptied" ? null : /state\.db .*aside/],
      ["blocks/log.db", orderer, /log\.db .*rejoins/],
    ])("%s is named with its remedy, or rebuilt", async (name, of, said) => {
      await using _folder = await savedFolder(of);
      damage(pathOf(of, name));
      if (said !== null) return await expectRefusal(of, said);
      await of.start();
      await expectOldVoteKept(of);
    });

    test.skipIf(how === "emptied")(
      "doctor names blocks/sender.db, without which a node still votes",
      async () => {
        await using _folder = await savedFolder(orderer);
        damage(pathOf(orderer, "blocks/sender.db"));
        expect(await failuresOfDoctor(orderer)).toMatch(/sender\.db .*aside/);
      },
    );

    test("all files that need no operator are rebuilt", async () => {
      await node.stop();
      // Either of these is rebuilt from the other. find-damage.test.ts has each under each damage.
      const state = how === "cut" ? "pledge.json" : "head.json";
      const names = ["outcomes.journal.index", "accusations.journal", "accusations.journal.bans"];
      const inLedger = [state, "checkpoint", "policy"].map((name) => `ledger/${name}`);
      for (const name of [...names, ...inLedger]) damage(pathOf(node, name));
      await node.start();
      await expectOldVoteKept(node);
      await certify(`after-${how}`);
      expect(await quorate(["audit", "--config", node.configFile])).toMatch(/^PASS/);
    });
  });

test("a damaged tile is named, and the ledger is fetched again under the old pledge", async () => {
  await node.stop();
  for (const file of globSync(pathOf(node, "ledger/*/tile/entries/*.p/*"))) truncateSync(file);
  await node.start();
  await soon(() => readFileSync(node.logFile, "utf8")).toMatch(/tile\/entries.*recovery\.md/);
  await node.stop();
  for (const file of globSync(pathOf(node, "ledger/*")))
    if (!file.endsWith("pledge.json")) rmSync(file, { recursive: true });
  await node.start();
  await certify("after-tiles");
});

test("beside a running node, doctor does not read the outcome journal's lines", async () => {
  await using _folder = await savedFolder(node);
  await node.start();
  const file = pathOf(node, "outcomes.journal");
  appendFileSync(file, "not an entry\nnor is this\n");
  expect(await failuresOfDoctor(node)).not.toContain("outcomes.journal");
  await node.stop();
  expect(await failuresOfDoctor(node)).toContain("outcomes.journal");
});

test.runIf(process.getuid() === 0)(
  "a node that root starts in another user's directory leaves its files to that user",
  async () => {
    await using _folder = await savedFolder(orderer);
    const entries = () => readdirSync(pathOf(orderer), { recursive: true });
    for (const name of ["accusations.journal", "outcomes.journal.index"])
      rmSync(pathOf(orderer, name));
    for (const name of ["", ...entries()]) chownSync(pathOf(orderer, name), 4_321, 4_321);
    await orderer.start();
    await orderer.stop();
    expect(entries()).toContain("accusations.journal");
    expect(entries().filter((name) => statSync(pathOf(orderer, name)).uid === 0)).toEqual([]);
    chownSync(pathOf(orderer, "node.key"), 0, 0);
    expect(await failuresOfDoctor(orderer)).toMatch(/can't use \S+node\.key run: chown/);
  },
);

test("removing damaged files never gives a node a blank outcome journal", async () => {
  await using _folder = await savedFolder(node);
  for (const name of ["charters.json", "outcomes.journal", "outcomes.journal.index"])
    rmSync(pathOf(node, name));
  await expectRefusal(node, /outcomes\.journal is missing or empty/);
});

test.each([
  ["outcomes.journal", "quorate-outcome-journal/7 anything\n"],
  ["charters.json", '{"format":"quorate-charters/7"}'],
  ["charters.json", '{"charters":[{"document":{"rules":{"version":7}}}]}'],
  ["accusations.journal", '{"format":"quorate-accusation-journal/7"}'],
  ["accusations.journal.bans", '{"format":"quorate-bans/7"}\n'],
  ["ledger/pledge.json", '{"format":"quorate-ledger-pledge/7"}'],
  ["ledger/manifest.jsonld", '{"version":"7.0.0"}'],
])("%s of a newer release is refused untouched: %s", async (name, content) => {
  await using _folder = await savedFolder(node);
  writeFileSync(pathOf(node, name), content);
  const newest = content.includes("rules") ? RULES_VERSION : name === "outcomes.journal" ? 2 : 1;
  await expectRefusal(node, new RegExp(`${name}.* version 7, .* version ${newest}\\b`));
  expect(readFileSync(pathOf(node, name), "utf8")).toBe(content);
});

test("doctor refuses the key that the node refuses", async () => {
  await using _folder = await savedFolder(node);
  writeFileSync(pathOf(node, "evm.key"), "hello\n");
  await expectRefusal(node, /evm\.key: .*32 bytes in hexadecimal/);
});

// This comes last, because its vote makes every saved folder an older copy.
test("a node on an older copy of its directory reports that, also after a restart", async () => {
  await using _folder = await savedFolder(node);
  const older = join(world.directory, "older");
  cpSync(pathOf(node), older, { recursive: true });
  await node.start();
  await createNodeClient(node).vote("after-the-copy", "7");
  await node.stop();
  rmSync(pathOf(node), { recursive: true });
  renameSync(older, pathOf(node));
  const said = /this key has voted on after-the-copy.*replace its keys/;
  await node.start();
  await soon(() => failuresOfDoctor(node)).toMatch(said);
  await node.stop();
  expect(await failuresOfDoctor(node)).toMatch(said);
  await node.start();
  expect(await failuresOfDoctor(node)).toMatch(said);
});
