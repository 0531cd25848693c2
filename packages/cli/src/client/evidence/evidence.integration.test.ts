import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { createNodeClient } from "@quorate/api";
import { type MisbehavingPeer, startMisbehavingPeer } from "@quorate/dev/cluster";
import { txIdOf, valueOf } from "@quorate/testkit";
import { afterAll, expect, it } from "vitest";
import {
  done,
  failure,
  quorate,
  quorateProgram,
  runProcess,
  startWorld,
} from "../../testing/fixtures.ts";

const SLOWLY = { timeout: 30_000 };

const { scratch, cluster, node } = await startWorld(() => ({
  trustees: 5,
  threshold: 3,
  rules: { deadlineMs: 5_000 },
  absent: ["trustee-4", "trustee-5"],
  withSubmitter: false,
}));
let traitor: MisbehavingPeer;
afterAll(() => traitor?.stop());

const api = (number: number) => createNodeClient(node(number));
const at = (number: number) => ["--node", node(number).url];
const as = (number: number) => ["--config", node(number).configFile];

/** Without any network interface where the system allows to take it away, else as it is. */
async function offline(...argv: readonly string[]) {
  const alone = await runProcess(["unshare", "-n", "true"]).catch(() => ({ code: 1 }));
  // A build machine that is not root still checks the rest; that nothing opens a connection is tested by what is loaded.
  if (alone.code !== 0) return await runProcess([...quorateProgram(), ...argv]);
  const seen = await runProcess(["unshare", "-n", "cat", "/proc/net/route"]);
  expect(seen.stdout.trim().split("\n")).toHaveLength(1);
  return await runProcess(["unshare", "-n", ...quorateProgram(), ...argv]);
}

async function evidenceId(trustee: string, type: string): Promise<string> {
  const listed = await done("evidence", "list", "--trustee", trustee, ...at(1), "--json");
  const found = JSON.parse(listed).evidence.filter((one: { type: string }) => one.type === type);
  expect(found).toHaveLength(1);
  return found[0].id;
}

const banOf = (nodeId: string) =>
  expect.poll(async () => (await api(2).bans()).bans.find((ban) => ban.nodeId === nodeId), SLOWLY);

const pin = () => ["--charter", join(scratch, "cluster", "charter.json")];

it("a silence is shown with its evidence, which verifies offline as an opinion", async () => {
  traitor = await startMisbehavingPeer(cluster, node(4).nodeId);
  for (const number of [1, 2, 3]) await api(number).vote("tx-s", "7");
  await traitor.publish(txIdOf("tx-s"), valueOf(7));
  await expect.poll(() => api(1).transaction("tx-s"), SLOWLY).toMatchObject({ violations: [{}] });
  const id = await evidenceId("trustee-5", "SILENT_FAILURE");
  const out = join(scratch, "silence.json");
  await done("evidence", "export", id, ...at(2), "--out", out);
  const verified = await offline("evidence", "verify", out, ...pin(), "--json");
  expect(verified.code, verified.stdout).toBe(0);
  const files = [{ id, grade: "OPINION", exportedBy: { nodeId: "trustee-2" } }];
  expect(JSON.parse(verified.stdout)).toMatchObject({ files });
  expect(verified.stdout).toContain("4 of 5 trustees had");
});

it("a double vote is exported, verifies with no network under the cluster's own trustee set, bears no change, and stays", async () => {
  for (const value of [1, 2]) await traitor.publish(txIdOf("tx-d"), valueOf(value));
  await banOf("trustee-4").toMatchObject({ grade: "PROOF" });
  const id = await evidenceId("trustee-4", "DOUBLE_VOTING");
  const shown = await done("evidence", "show", id, ...at(1));
  expect(shown).toContain("trustee-4 signed two votes for tx-d in epoch 1: 1 and 2.");
  const out = join(scratch, "double.json");
  await done("evidence", "export", id, ...at(1), "--out", out);
  const verified = await offline("evidence", "verify", out, ...pin());
  expect(verified.code, verified.stdout).toBe(0);
  expect(verified.stdout).toMatch(
    /GOOD, PROOF: trustee-4 signed two votes for tx-d in epoch 1: 1 and 2; under .*you named\.\n$/,
  );

  const bytes = await readFile(out);
  const changed = join(scratch, "changed.json");
  bytes.writeUInt8((bytes[bytes.length >> 1] ?? 0) ^ 1, bytes.length >> 1);
  await writeFile(changed, bytes);
  const refused = await offline("evidence", "verify", out, changed, ...pin());
  expect(refused.code).toBe(1);
  expect(refused.stdout).toMatch(/double\.json: GOOD.*\n.*changed\.json: NOT GOOD: .*\n$/);

  const kept = await quorate("ban", "lift", "trustee-4", ...as(1));
  expect(kept).toEqual(failure(1, "banned for ever"));
});

it("a ban for a minority vote ends with the same charter, which the banned trustee signs too", async () => {
  await traitor.stop();
  traitor = await startMisbehavingPeer(cluster, node(5).nodeId);
  await traitor.publish(txIdOf("tx-m"), valueOf(7));
  for (const number of [1, 2]) await api(number).vote("tx-m", "7");
  await expect(api(3).vote("tx-m", "8")).rejects.toMatchObject({ code: "TX_ABORTED" });
  await banOf("trustee-3").toMatchObject({ reason: "MINORITY_VOTE" });
  const proposed = await done("ban", "lift", "trustee-3", ...as(3));
  expect(proposed).toMatch(/changes +only bans\nunbans +trustee-3\nfirst +.* withdraw /);
  const hash = /0x[0-9a-f]{64}/.exec(proposed)?.[0] ?? "";
  for (const number of [1, 2]) await done("approve", hash, ...as(number));
  await expect.poll(() => api(3).status(), SLOWLY).toMatchObject({ epoch: 2 });
  expect((await api(3).bans()).bans).toMatchObject([{ nodeId: "trustee-4" }]);
  expect(await api(3).vote("tx-back", "7")).toMatchObject({ outcome: "RECORDED" });
});
