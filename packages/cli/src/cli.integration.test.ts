import { readdir, readFile, writeFile } from "node:fs/promises";
import { afterEach, describe, expect, it, vi } from "vitest";
import { isAlive } from "./local/dev/process-ref.ts";
import { readState } from "./local/dev/state.ts";
import { failure, quorateProgram, runProcess, useScratch } from "./testing/fixtures.ts";

const at = useScratch("test");
const quorate = (...argv: string[]) => runProcess([...quorateProgram(), ...argv], at());
// Whatever a failed test left running.
afterEach(() => quorate("dev", "down"));
afterEach(() => vi.unstubAllEnvs());

async function done(...argv: string[]): Promise<string> {
  const { code, stdout, stderr } = await quorate(...argv);
  expect(code, stderr).toBe(0);
  return stdout;
}

async function up(trustees: string, threshold: string) {
  const size = ["--trustees", trustees, "--threshold", threshold];
  const summary = JSON.parse(await done("dev", "up", "--detach", "--json", ...size));
  return { summary, state: (await readState(at(".quorate/dev"))) ?? expect.fail("no state") };
}

describe("quorate node", () => {
  it("shows the app's own help, and passes its exit code on", async () => {
    expect(await done("node", "--help")).toContain("Usage: quorate node");
    expect(await quorate("node", "--config", at("none.json"))).toEqual(failure(2, "none.json"));
  });
});

describe("quorate dev", () => {
  it("up --detach, vote, status and down: a cluster comes, works and leaves nothing behind", {
    tags: "slow",
  }, async () => {
    const { summary, state } = await up("3", "2");
    expect([state.phase, state.components.length]).toEqual(["ready", 7]);
    expect(await quorate("dev", "up")).toEqual(failure(1, "runs in"));

    const [one, two, three] = summary.nodes.map((node: { url: string }) => node.url);
    expect(summary.pageUrl).toContain(`${one}/#token=qrt_read_`);
    const elsewhere = ["vote", "tx-1", "42", "--node", summary.submitter.url];
    // Without --yes, the command first asks whether the id is a question's name.
    expect((await quorate(...elsewhere)).stderr).toMatch(/needs a token.*Use --token-file/);
    expect((await quorate(...elsewhere, "--yes")).stderr).toMatch(
      /TOKEN_MISSING.*Use --token-file/,
    );
    for (const node of [one, three]) await done("vote", "tx-1", "42", "--node", node);
    const vote = JSON.parse(await done("vote", "tx-1", "42", "--node", two, "--wait", "--json"));
    const transaction = { status: "CONFIRMED", value: "42" };
    expect(vote).toMatchObject({ outcome: "RECORDED", transaction });
    const other = await quorate("vote", "tx-1", "43", "--node", two);
    expect(other).toEqual(failure(1, "ALREADY_VOTED"));
    const [, number, messageHash] =
      /receipt (\d+) of trustee-2: already_voted, (\S+)/.exec(other.stderr) ?? [];
    // Another node tells it too, once it is in etcd.
    const told = async () =>
      JSON.parse(await done("receipts", "--tx", "tx-1", "--json", "-n", one));
    const receipts = [
      { nodeId: "trustee-2", sequence: Number(number), messageHash, verified: true },
    ];
    await expect.poll(told, { timeout: 30_000 }).toMatchObject({ complete: true, receipts });

    const config = `--config=${summary.directory}/cluster/trustee-2/node.json`;
    const { fingerprint } = JSON.parse(await done("trustee", "renew", config, "--json"));
    expect(await done("dev", "approve", fingerprint)).toContain("in force since block");

    expect(JSON.parse(await done("dev", "status", "--json"))).toMatchObject({
      ok: true,
      phase: "ready",
    });
    process.kill(summary.nodes[2].pid, "SIGKILL");
    const stdout = expect.stringMatching(/trustee-3 +not ok/);
    expect(await quorate("dev", "status")).toMatchObject({ code: 1, stdout });

    await done("dev", "down");
    for (const { name, process: ref } of state.components)
      expect(await isAlive(ref), name).toBe(false);
    expect((await quorate("dev", "status")).code).toBe(1);
    expect(await done("dev", "down")).toContain("no cluster runs");
    const log = await readFile(at(".quorate/dev/supervisor.log"), "utf8");
    expect(log).toContain("trustee-3 exited unexpectedly");
  });

  it("does what it says to try next and what --help shows, and every part comes back", {
    tags: "slow",
  }, async () => {
    expect(await quorate("vote", "tx-1", "42", "--all")).toEqual(failure(1, "dev up"));
    const said = await done("dev", "up", "--detach", "--trustees=3", "--threshold=2");
    const { summary, controlUrl = "" } = (await readState(at(".quorate/dev"))) ?? {};
    const [one = "", two = ""] = summary?.nodes.map(({ url }) => url) ?? [];
    const next = said.slice(said.indexOf("Try next"));
    // The usual ports may belong to another test.
    vi.stubEnv("QUORATE_NODE", /export QUORATE_NODE=(.*)/.exec(next)?.[1]);
    const linesIn = (text: string) =>
      [...text.matchAll(/^ {2}(?:npm run -s quorate --|quorate) (.*)/gm)].map(([, line = ""]) =>
        line.replace("http://127.0.0.1:7701", one).replace("http://127.0.0.1:7702", two).split(" "),
      );
    const lines = linesIn(next);
    expect(lines.pop()).toEqual(["dev", "down"]);
    expect(lines.length).toBeGreaterThan(3);
    // `status` may well fail: PostgreSQL is stopped then.
    for (const line of lines) await (line[0] === "status" ? quorate(...line) : done(...line));
    for (const name of ["vote", "healthcheck"]) {
      const examples = linesIn(await done(name, "--help"));
      expect(examples.length).toBeGreaterThan(1);
      for (const example of examples) await done(...example);
    }
    const alone =
      /tx-2 is not decided: 1 more of the trustees .*\n.*no deadline yet.* 30 s.*aborted/;
    expect((await quorate("vote", "tx-2", "7")).stderr).toMatch(alone);
    expect((await quorate("tx", "tx-2")).stderr).toMatch(alone);

    expect(await quorate("dev", "stop", "redis")).toEqual(failure(2, "postgres, chain, trustee-1"));
    const guessed = await fetch(new URL("/secret/stop/etcd", controlUrl), { method: "POST" });
    expect(guessed.status).toBe(404);
    expect(await done("dev", "stop", "trustee-1")).toMatch(/trustee-1 +not ok.*restart trustee-1/);
    const without = await quorate("vote", "tx-4", "4", "--all", "--json");
    expect(without).toMatchObject({ code: 1, stderr: expect.stringContaining(one) });
    expect(JSON.parse(without.stdout).votes).toHaveLength(2);
    expect(await done("dev", "stop", "chain")).toMatch(/chain +not ok/);
    await done("dev", "stop", "etcd");
    await expect
      .poll(async () => (await quorate("dev", "status")).stdout, {
        timeout: 60_000,
        interval: 3_000,
      })
      .toMatch(/submitter +not ok.*is not running/);
    // The submitter comes back with etcd.
    for (const part of ["chain", "etcd", "trustee-1"]) await done("dev", "restart", part);
    // The contract is still there.
    expect(await done("vote", "tx-5", "5", "--all", "--wait")).toContain("CONFIRMED");
    await expect
      .poll(async () => (await quorate("dev", "status")).code, { timeout: 30_000 })
      .toBe(0);

    const { components = [] } = (await readState(at(".quorate/dev"))) ?? {};
    await done("dev", "down");
    for (const { name, process: ref } of components) expect(await isAlive(ref), name).toBe(false);
    const log = await readFile(at(".quorate/dev/supervisor.log"), "utf8");
    expect(log).not.toMatch(/(postgres|chain|etcd-1|trustee-1) exited unexpectedly/);
  });

  it("a lost supervisor's children are gone with it, and a number given to another is left alone", async () => {
    const { state } = await up("1", "1");
    process.kill(state.supervisor.pid, "SIGKILL");
    // As if this test's own number had been the supervisor's and a component's before.
    const taken = { pid: process.pid, startedAt: "1" };
    const components = state.components.with(0, { ...state.components[0]!, process: taken });
    const forged = { ...state, supervisor: taken, components };
    await writeFile(at(".quorate/dev/state.json"), JSON.stringify(forged));
    await done("dev", "down", "--dir", at(".quorate/dev"));
    for (const { name, process: ref } of state.components)
      expect(await isAlive(ref), name).toBe(false);
  });

  it("does not take a directory that holds something else", async () => {
    await writeFile(at("precious.txt"), "mine");
    expect(await quorate("dev", "up", "--dir", at())).toEqual(failure(1, "precious.txt"));
    expect(await readdir(at())).toEqual(["precious.txt"]);
    const detached = await quorate("dev", "up", "--detach", "--dir", at());
    expect(detached).toEqual(failure(1, "precious.txt"));
  });
});

it("cluster init says in one line which etcd does not answer", async () => {
  await done("trustee", "create", "anna", "--out", "anna");
  await done(
    "cluster",
    "create",
    "anna/card.json",
    "-t1",
    "--etcd=http://127.0.0.1:9",
    "--out=ours",
  );
  const stderr = expect.stringMatching(/^quorate: [^\n]*127\.0\.0\.1:9[^\n]*\n$/);
  expect(await quorate("cluster", "init", "ours")).toEqual({ code: 1, stdout: "", stderr });
});
