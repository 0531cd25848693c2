import { existsSync, mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { failure, quorate, useScratch } from "../../testing/fixtures.ts";
import { processRef } from "./process-ref.ts";
import { linkAsCurrent } from "./runs.ts";
import { writeState } from "./state.ts";

const at = useScratch("test");
const [OLD, LAST] = ["run-1800000000000-7", "run-1800000000001-8"];
const ENDED = { pid: process.pid, startedAt: "0" };
const clean = (...flags: string[]) => quorate("dev", "clean", "--dir", at(), ...flags);
const withAnvil = (run: string) => [
  `${run}/cluster/trustee-1/evm.key`,
  `${run}/cluster/trustee-1/votes.journal.documents/catalog.db`,
  `${run}/servers/anvil.log`,
];

function save(...files: string[]): void {
  for (const file of files) {
    mkdirSync(dirname(at(file)), { recursive: true });
    writeFileSync(at(file), "");
  }
}

async function saveState(supervisor = ENDED): Promise<void> {
  const summary = { directory: at(LAST) };
  await writeState(at(), { phase: "ready", supervisor, components: [], summary });
  await linkAsCurrent(at(), at(LAST));
}

test("dev up refuses a directory of the user's own runs, and writes nothing there", async () => {
  save("run-1/results.csv");
  expect(await quorate("dev", "up", "--detach", "--dir", at())).toEqual(failure(1, "(run-1)"));
  expect(readdirSync(at(), { recursive: true })).toEqual(["run-1", "run-1/results.csv"]);
});

test("dev clean deletes every run, and none of the user's files", async () => {
  const own = ["run-1/cluster/results.csv", `${OLD}/notes.txt`];
  save(...withAnvil(OLD), ...withAnvil(LAST), "supervisor.log", ...own);
  await saveState();
  expect((await clean()).code).toBe(0);
  const left = [...own, "run-1", "run-1/cluster", OLD];
  expect(new Set(readdirSync(at(), { recursive: true }))).toEqual(new Set(left));
});

test("keys that may own ether stay resumable, until --abandon-ether", async () => {
  save(...withAnvil(OLD), `${LAST}/cluster/trustee-1/evm.key`);
  await saveState();
  expect(await clean()).toMatchObject({ code: 1, stderr: expect.stringContaining(LAST) });
  expect(readdirSync(at())).toEqual(["current", LAST, "state.json"]);
  expect((await clean("--abandon-ether")).code).toBe(0);
  expect(readdirSync(at())).toEqual([]);
});

test("nothing is deleted while a cluster runs", async () => {
  save(...withAnvil(LAST));
  await saveState(await processRef(process.pid));
  expect(await clean()).toEqual(failure(1, "dev down"));
  expect(existsSync(join(at("current"), "cluster/trustee-1/evm.key"))).toBe(true);
});

test("the user's files inside a cluster stay, and an emptied run is not counted again", async () => {
  const own = ["cluster/trustee-1/my.key", "cluster/my.log", "servers/dump.sql"];
  const made = [
    "cluster/trustee-1/blocks/log.db",
    "cluster/trustee-1/anchor.key",
    "cluster/submitter/ledger.key",
    "cluster/trustee-1.log",
    "servers/etcd/m/wal",
  ];
  save(...withAnvil(LAST), ...[...own, ...made].map((file) => `${LAST}/${file}`));
  expect((await clean()).stdout).toMatch(/: 1$/m);
  const left = [...own, "cluster", "cluster/trustee-1", "servers"];
  expect(new Set(readdirSync(at(LAST), { recursive: true }))).toEqual(new Set(left));
  expect(await clean()).toMatchObject({ code: 0, stdout: expect.stringMatching(/: 0$/m) });
});

test("dev clean does not advise removing another program's state.json", async () => {
  writeFileSync(at("state.json"), "{}");
  const { code, stderr } = await clean();
  expect([code, stderr]).toEqual([1, expect.stringContaining("--dir")]);
  expect(stderr).not.toContain("remove");
});
