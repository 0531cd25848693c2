import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type BanList, createNodeClient } from "@quorate/api";
import { parseNodeId, parseTxId, parseValue, unwrap } from "@quorate/core";
import { waitUntil } from "@quorate/devkit";
import { type MisbehavingPeer, startMisbehavingPeer } from "@quorate/localcluster";
import { afterAll, expect, it } from "vitest";
import { QUORATE, runProcess, startWorld } from "../../testing/fixtures.ts";

const CATCH_TIMEOUT_MS = 30_000;

const { scratch: directory, cluster } = await startWorld(() => ({
  trustees: 5,
  threshold: 3,
  rules: { deadlineMs: 5_000 },
  absent: ["trustee-4", "trustee-5"],
  withSubmitter: false,
}));
let traitor: MisbehavingPeer | null = null;
afterAll(() => traitor?.stop());

const txId = (text: string) => unwrap(parseTxId(text));
const value = (text: string) => unwrap(parseValue(text));
const node = (number: number) => cluster.nodes[number - 1] ?? expect.fail("no such node");
const url = (number: number): string => node(number).url;
const as = (number: number) => ["--config", node(number).configFile];
const quorate = (...argv: readonly string[]) => runProcess([...QUORATE, ...argv]);

/** Without any network interface where the system allows to take it away, else as it is. */
async function offline(...argv: readonly string[]) {
  const alone = await runProcess(["unshare", "-n", "true"]).catch(() => ({ code: 1 }));
  // A build machine that is not root still checks the rest; that nothing opens a connection is tested by what is loaded.
  if (alone.code !== 0) return await quorate(...argv);
  const seen = await runProcess(["unshare", "-n", "cat", "/proc/net/route"]);
  expect(seen.stdout.trim().split("\n")).toHaveLength(1);
  return await runProcess(["unshare", "-n", ...QUORATE, ...argv]);
}

async function evidenceId(trustee: string, type: string): Promise<string> {
  const list = ["evidence", "list", "--trustee", trustee, "--node", url(1), "--json"];
  const listed = await quorate(...list);
  expect(listed.code, listed.stderr).toBe(0);
  const { evidence } = JSON.parse(listed.stdout) as {
    evidence: readonly { id: string; type: string }[];
  };
  const ids = evidence.filter((e) => e.type === type).map((e) => e.id);
  expect(ids).toHaveLength(1);
  return ids[0] ?? "";
}

async function untilBanned(nodeId: string): Promise<BanList["bans"][number]> {
  let ban: BanList["bans"][number] | undefined;
  await waitUntil(
    async () => {
      const { bans } = await createNodeClient(node(2)).bans();
      ban = bans.find((b) => b.nodeId === nodeId);
      return ban !== undefined;
    },
    { timeoutMs: CATCH_TIMEOUT_MS, what: `the ban of ${nodeId}` },
  );
  if (ban === undefined) throw new Error("waited for it");
  return ban;
}

it("a silence is shown with its evidence, which verifies offline as an opinion", async () => {
  traitor = await startMisbehavingPeer(cluster, unwrap(parseNodeId("trustee-4")));
  for (const number of [1, 2, 3]) await createNodeClient(node(number)).vote("tx-s", "7");
  await traitor.publish(txId("tx-s"), value("7"));
  await waitUntil(
    async () => (await createNodeClient(node(1)).transaction("tx-s"))?.violations.length === 1,
    { timeoutMs: CATCH_TIMEOUT_MS, what: "the silence of trustee-5" },
  );
  const id = await evidenceId("trustee-5", "SILENT_FAILURE");

  const out = join(directory, "silence.json");
  const exported = await quorate("evidence", "export", id, "--node", url(2), "--out", out);
  expect(exported.code, exported.stderr).toBe(0);
  const verified = await offline("evidence", "verify", out, "--json");
  expect(verified.code, verified.stdout).toBe(0);
  const verdict: unknown = JSON.parse(verified.stdout);
  expect(verdict).toMatchObject({
    files: [{ id, grade: "OPINION", exportedBy: { nodeId: "trustee-2" } }],
  });
  expect(verified.stdout).toContain("4 of 5 trustees had");
});

it("a double vote is exported, verifies with no network under the cluster's own trustee set, bears no change, and stays", async () => {
  if (traitor === null) throw new Error("the traitor runs");
  await traitor.publish(txId("tx-d"), value("1"));
  await traitor.publish(txId("tx-d"), value("2"));
  expect(await untilBanned("trustee-4")).toMatchObject({ grade: "PROOF" });
  const id = await evidenceId("trustee-4", "DOUBLE_VOTING");
  const shown = await quorate("evidence", "show", id, "--node", url(1));
  expect(shown.stdout).toContain("trustee-4 signed two votes for tx-d in epoch 1: 1 and 2.");

  const out = join(directory, "double.json");
  const exported = await quorate("evidence", "export", id, "--node", url(1), "--out", out);
  expect(exported.code, exported.stderr).toBe(0);
  const pin = ["--charter", join(directory, "cluster", "charter.json")];
  const verified = await offline("evidence", "verify", out, ...pin);
  expect(verified.code, verified.stdout).toBe(0);
  expect(verified.stdout).toMatch(
    /GOOD, PROOF: trustee-4 signed two votes for tx-d in epoch 1: 1 and 2; under .*you named\.\n$/,
  );

  const bytes = await readFile(out);
  const changed = join(directory, "changed.json");
  bytes.writeUInt8((bytes[bytes.length >> 1] ?? 0) ^ 1, bytes.length >> 1);
  await writeFile(changed, bytes);
  const refused = await offline("evidence", "verify", out, changed);
  expect(refused.code).toBe(1);
  expect(refused.stdout).toMatch(/double\.json: GOOD.*\n.*changed\.json: NOT GOOD: .*\n$/);

  const kept = await quorate("ban", "lift", "trustee-4", ...as(1));
  expect(kept).toMatchObject({ code: 1, stdout: "" });
  expect(kept.stderr).toContain("banned for ever");
});

it("a ban for a minority vote ends with the same charter, which the banned trustee signs too", async () => {
  await traitor?.stop();
  traitor = await startMisbehavingPeer(cluster, unwrap(parseNodeId("trustee-5")));
  await traitor.publish(txId("tx-m"), value("7"));
  for (const number of [1, 2, 3])
    await createNodeClient(node(number)).vote("tx-m", number === 3 ? "8" : "7");
  expect(await untilBanned("trustee-3")).toMatchObject({ reason: "MINORITY_VOTE" });
  const proposed = await quorate("ban", "lift", "trustee-3", ...as(3));
  expect(proposed.stdout, proposed.stderr).toMatch(/changes +only bans\nunbans +trustee-3\n/);
  const hash = /0x[0-9a-f]{64}/.exec(proposed.stdout)?.[0] ?? "";
  for (const number of [1, 2])
    expect(await quorate("approve", hash, ...as(number))).toMatchObject({ code: 0 });
  const own = createNodeClient(node(3));
  await waitUntil(async () => (await own.status()).epoch === 2, {
    timeoutMs: CATCH_TIMEOUT_MS,
    what: "the next charter",
  });
  expect((await own.bans()).bans).toMatchObject([{ nodeId: "trustee-4" }]);
  expect(await own.vote("tx-back", "7")).toMatchObject({ outcome: "RECORDED" });
});
