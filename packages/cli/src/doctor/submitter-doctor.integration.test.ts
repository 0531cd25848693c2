import { createNodeClient } from "@quorate/api";
import { waitUntil } from "@quorate/devkit";
import { describe, expect, it } from "vitest";
import { quorate, startWorld } from "../testing/fixtures.ts";

const { servers, cluster } = await startWorld(() => ({
  trustees: 3,
  threshold: 2,
  logLevel: "error",
}));

const submissions = (...argv: string[]) =>
  quorate("submissions", ...argv, "--submitter", cluster.submitter.url);

type Diagnosed = Awaited<ReturnType<typeof doctor>>;

async function doctor(...argv: string[]) {
  const config = ["--config", cluster.submitter.configFile];
  const { code, stdout, stderr } = await quorate("doctor", ...config, "--json", ...argv);
  expect(stderr).toBe("");
  const { ok, checks } = JSON.parse(stdout) as {
    ok: boolean;
    checks: readonly { name: string; level: string }[];
  };
  const named = (level: string) => checks.filter((c) => c.level === level).map(({ name }) => name);
  return { code, ok, named, text: stdout };
}

async function settled(wanted: (found: Diagnosed) => boolean): Promise<Diagnosed> {
  let last = await doctor();
  await waitUntil(
    async () => {
      last = await doctor();
      return wanted(last);
    },
    { timeoutMs: 20_000, pollMs: 200, what: `the doctor to find as expected, not ${last.text}` },
  );
  return last;
}

describe("submitter doctor and submissions, on real parts", () => {
  it("find nothing wrong with a local cluster", async () => {
    const found = await settled(({ named }) => named("ok").includes("leader"));
    expect([found.named("fail"), found.named("warn")]).toEqual([[], []]);
    expect([found.ok, found.code]).toEqual([true, 0]);
    // A key is checked and never shown.
    expect(found.text).toContain(cluster.submitterAddress);
  });

  it("freeze holds a queued value back and the doctor says so; unfreeze lets it through", async () => {
    const freeze = await submissions("freeze", "--reason", "a rehearsal", "--operator", "ada");
    expect(freeze.code, freeze.stderr).toBe(0);
    for (const node of cluster.nodes) await createNodeClient(node).vote("tx-1", "7");
    await waitUntil(async () => (await submissions("list")).stdout.includes("CERTIFIED"), {
      timeoutMs: 30_000,
      pollMs: 200,
      what: "the trustees' signatures",
    });

    const frozen = await doctor();
    expect([frozen.code, frozen.named("fail")]).toEqual([1, ["frozen"]]);
    expect((await submissions("list", "--state", "CERTIFIED")).stdout).toMatch(
      /^tx-1 +7 +CERTIFIED/m,
    );
    expect((await submissions("show", "tx-1")).stdout).toContain("nothing is signed for it");
    const retry = await submissions("retry", "tx-1", "--reason", "impatience");
    expect([retry.code, retry.stderr]).toEqual([1, expect.stringContaining("NOT_QUARANTINED")]);

    const unfrozen = await submissions("unfreeze", "--reason", "over", "--operator", "ada");
    expect(unfrozen.code, unfrozen.stderr).toBe(0);
    expect(unfrozen.stderr).toContain("by ada: a rehearsal");
    await waitUntil(
      async () => (await submissions("show", "tx-1")).stdout.includes("FINALIZED_OK"),
      { timeoutMs: 30_000, pollMs: 200, what: "the value to become final" },
    );
    const shown = JSON.parse((await submissions("show", "tx-1", "--json")).stdout);
    expect(shown).toMatchObject({
      state: "FINALIZED",
      slots: [{ attempts: [{ kind: "ORIGINAL" }] }],
    });
  });

  it("need no running submitter, and name each part that is away with what to do", async () => {
    await cluster.submitter.stop();
    const standing = await settled(({ named }) => named("warn").includes("leader"));
    expect([standing.code, standing.named("fail")]).toEqual([0, []]);

    const urls = `${servers.anvil.rpcUrl},http://127.0.0.1:9`;
    const oneAway = await doctor("--set", `chain.rpcUrls=${urls}`);
    expect([oneAway.code, oneAway.named("fail")]).toEqual([1, ["rpc 127.0.0.1:9"]]);

    await servers.anvil.stop();
    const away = await quorate("doctor", "--config", cluster.submitter.configFile);
    expect(away.code).toBe(1);
    expect(away.stdout).toMatch(/^rpc 127\.0\.0\.1:\d+ +fail /m);
    expect(away.stdout).toContain("→ see chain.rpcUrls");
    expect(away.stdout).toMatch(/^postgres +ok /m);
    expect(away.stdout).toMatch(/^etcd +ok /m);
  });
});
