import { globSync, readFileSync, writeFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { createNodeClient, LEDGER_API } from "@quorate/api";
import { unwrap } from "@quorate/core";
import { startMisbehavingPeer } from "@quorate/dev/cluster";
import { askJson } from "@quorate/dev/servers";
import type { AuditReport } from "@quorate/ledger";
import { parsePolicy, parseProofFile, verifyProofFile } from "@quorate/ledger/tlog";
import { verifyEd25519 } from "@quorate/platform/crypto";
import { txIdOf, valueOf } from "@quorate/testkit";
import { afterEach, expect, test } from "vitest";
import { certifiedEntries, fetchAt } from "../../scenarios/lib/check/ledger.ts";
import { quorate, soon, startWorld } from "./world.ts";

const world = await startWorld("ledger", {
  trustees: 4,
  threshold: 3,
  absent: ["trustee-4"],
  submitters: 2,
  rules: { deadlineMs: 600_000, settleMs: 100 },
  ledger: { anchorMs: 3_000 },
});
const { directory, servers, cluster, database, nodeAt } = world;
const { submitter, submitters } = cluster;
const honest = cluster.nodes.slice(0, 3);
const backup = join(directory, "backup");
const policy = join(directory, "policy");
const loginTo = ({ configFile }) => ["--token-file", join(dirname(configFile), "read.token")];
let copies = 0;

afterEach(async ({ task }) => {
  if (task.result?.state !== "fail") return;
  for (const app of submitters)
    console.error(`${app.name}, ${app.running ? "running" : "ended"}:\n${await app.logTail()}`);
});

async function vote(...txIds: readonly string[]): Promise<void> {
  for (const txId of txIds)
    await Promise.all(honest.map((node) => createNodeClient(node).vote(txId, "7")));
}

/** Waits until a trustee serves them as final, under a certified checkpoint. */
async function certified(...txIds: readonly string[]): Promise<void> {
  const final = async () =>
    (await certifiedEntries(nodeAt(0))).flatMap((one) => one.results?.map((r) => r.txId) ?? []);
  await soon(final, 60_000).toEqual(expect.arrayContaining([...txIds]));
}

/** The ledger passes with the chain, and extends the copy of the audit before. */
async function passes(): Promise<AuditReport> {
  const since = copies === 0 ? [] : ["--since", join(directory, `copy-${copies}`)];
  const copy = ["--copy", join(directory, `copy-${++copies}`)];
  const trust = ["--policy", policy, "--rpc", servers.anvil.rpcUrl, ...loginTo(submitter)];
  return JSON.parse(await quorate(["audit", submitter.url, ...trust, ...since, ...copy, "--json"]));
}

const etcd = (call: string, body: object) =>
  askJson<{ header: { revision: string } }>(
    `${servers.etcd.endpoints[0]}/v3/kv/${call}`,
    undefined,
    body,
  );
const put = (key: string, value: string) =>
  etcd("put", { key: btoa(`/quorate/ledger/${key}`), value: btoa(value) });

test("results, a double vote and anchors are certified, and pass the audit everywhere", async () => {
  await vote("a-1", "a-2");
  const peer = await startMisbehavingPeer(cluster, nodeAt(3).nodeId, {});
  // A double vote aborts no lone id.
  await createNodeClient(nodeAt(0)).vote("twice", "1");
  for (const value of [1, 2])
    await peer.publish(txIdOf("twice"), valueOf(value), { tampered: false });
  await soon(async () => (await world.inEtcd("banned/")).size).toBe(1);
  await peer.stop();
  await certified("a-1", "a-2");
  const types = async () => (await certifiedEntries(submitter)).map(({ type }) => type);
  await soon(types).toEqual(expect.arrayContaining(["violation", "ban", "anchor"]));
  writeFileSync(policy, await (await fetchAt(submitter, "/ledger/policy")).text());
  expect(await passes()).toMatchObject({ verdict: "PASS", ids: 3, entries: { ban: 1 } });
  for (const source of [nodeAt(1).url, join(cluster.directory, "trustee-3", "ledger")])
    expect(await quorate(["audit", source, "--policy", policy, ...loginTo(nodeAt(1))])).toMatch(
      /^PASS/,
    );
  await quorate(["backup", "--config", submitter.configFile, "--out", backup]);
});

test("the self-test catches twenty changes of this ledger", async () => {
  const copy = join(directory, "copy-1");
  const { planted } = JSON.parse(await quorate(["audit", copy, "--self-test", "--json"]));
  expect(planted.filter(({ caught }: { caught: boolean }) => caught)).toHaveLength(20);
});

test("node and submitter serve views of certified entries, and a proof that verifies", async () => {
  const year = /\/(\d{4})\+/.exec(readFileSync(policy, "utf8"))?.[1];
  for (const { url, token } of [nodeAt(0), submitter]) {
    const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" };
    const ask = async (path: string, more = {}): Promise<unknown> =>
      (await fetch(`${url}/api/v1/${path}`, { headers, ...more })).json();
    const { routes } = LEDGER_API;
    const { events } = routes.events.answer.parse(await ask(`sessions/${year}:a-1/events`));
    expect(events.map((one) => one["type"]).join()).toBe("votes,votes,votes,decisions,final");
    for (const [at, status] of [
      [3, "SUBMITTED"],
      [4, "CONFIRMED"],
    ] as const)
      expect(await ask(`sessions/${year}:a-1/state-at/${events[at]?.seq}`)).toMatchObject({
        transactions: expect.arrayContaining([expect.objectContaining({ txId: "a-1", status })]),
      });
    const body = JSON.stringify({ session: year });
    expect(await ask("audit/verify-chain", { method: "POST", body })).toMatchObject({ ok: true });
    await soon(() => ask(`sessions/${year}:twice/discard-receipts`)).toMatchObject({
      batches: expect.arrayContaining([expect.objectContaining({ receipts: expect.any(Array) })]),
    });
    const { proof } = routes.proof.answer.parse(await ask("transactions/a-1/proof"));
    const file = unwrap(parseProofFile(proof));
    const trusted = unwrap(parsePolicy(readFileSync(policy, "utf8")));
    expect(file.index).toBe(events[3]?.seq);
    expect(verifyProofFile(file, file.extra ?? Buffer.of(), trusted, verifyEd25519).ok).toBe(true);
    const saved = join(directory, "a-1.proof");
    const verify = ["audit", "--proof", saved, "--policy", policy];
    writeFileSync(saved, JSON.stringify({ proof }));
    expect(await quorate(verify)).toMatch(/^PASS[^]* a-1 {2}\d/);
    writeFileSync(saved, proof.replace(/^index \d+/m, "index 0"));
    await expect(quorate(verify)).rejects.toThrow("expected 1 to be +0");
    expect((await fetch(`${url}/api/v1/sessions/${year}/events`)).status).toBe(401);
    for (const path of ["pledge.json", "head.json", "..%2fnode.key"])
      expect((await fetch(`${url}/ledger/${path}`, { headers })).status).toBe(404);
    expect((await fetch(`${url}/ledger/policy`)).status).toBe(401);
  }
  const { url, token } = nodeAt(0);
  const socket = new WebSocket(`${url.replace("http", "ws")}/api/v1/sessions/${year}/live?from=2`, [
    "quorate.events.v1",
    `quorate.token.${token}`,
  ]);
  const events: { seq: number; txIds?: string[] }[] = [];
  socket.onmessage = ({ data }) => void events.push(...[JSON.parse(data).event ?? []].flat());
  await soon(() => events.length).toBeGreaterThan(5);
  await vote("live");
  await soon(() => events.some(({ txIds }) => txIds?.includes("live"))).toBe(true);
  socket.close();
  expect(events.map(({ seq }) => seq)).toEqual(events.map((_, i) => i + 2));
});

test("forged keys in etcd get no entry, and stop nothing", async () => {
  const genuine = JSON.parse((await world.inEtcd("votes/a-1/")).get("trustee-1") ?? "");
  await put("votes/a-1/trustee-1", JSON.stringify({ ...genuine, signature: btoa("x".repeat(64)) }));
  await put("claims/forged", "7");
  await put("cosignatures/trustee-2", "{}");
  await put("ledger/request", "nonsense");
  await vote("b-1");
  await certified("b-1");
  expect((await passes()).ids).toBe(5);
});

test("writers that are killed or stopped under load leave one tree without a gap", async () => {
  const projects = async (app: { url: string; token: string }) =>
    (await (await fetchAt(app, "/ready")).text()).includes("at revision");
  // Only here, for a writer that a busy machine holds up for so long ends.
  const shortLease = { env: { QUORATE_LEASE_TTL_SECONDS: "5" } };
  await Promise.all(submitters.map((app) => app.stop()));
  await Promise.all(submitters.map((app) => app.start(shortLease)));
  const ids: string[] = [];
  for (const how of ["kill", "pause"] as const) {
    await soon(async () => (await Promise.all(submitters.map(projects))).includes(true)).toBe(true);
    const writer = (await projects(submitter)) ? submitter : (submitters[1] ?? submitter);
    const batch = Array.from({ length: 10 }, (_, i) => `c-${ids.length + i}`);
    ids.push(...batch);
    await vote(...batch.slice(0, 5));
    await writer[how]();
    await vote(...batch.slice(5));
    await certified(...batch);
    // It wakes as a second writer, and must end.
    if (how === "pause") await writer.resume();
    await writer.ended();
    await writer.start(shortLease);
  }
  const { ids: count, remarks } = await passes();
  expect([count, remarks.filter((text) => text.includes("gap"))]).toEqual([25, []]);
});

test("a database restored from yesterday gets the ledger back from the trustees", async () => {
  await Promise.all(submitters.map((app) => app.stop()));
  const to = ["--postgres", servers.postgres.url, "--replace", "--cluster-id", cluster.clusterId];
  await quorate(["restore", "--from", backup, ...to]);
  await vote("d-1");
  await submitter.start();
  await certified("d-1");
  expect((await passes()).entries["gap"]).toBeUndefined();
  await soon(async () => (await database.query("SELECT 1 FROM ledger_due")).rowCount).toBe(0);
});

test("commits that were compacted away are a gap, which the audit tells", async () => {
  await submitter.stop();
  await vote("e-1", "e-2");
  const { revision } = (await put("locks/counted", ""))?.header ?? {};
  await etcd("compaction", { revision });
  await submitter.start();
  await certified("e-1", "e-2");
  expect((await passes()).remarks.join()).toMatch(/is a gap: etcd no longer has its commits/);
});

test("history goes on while the ledger's tables refuse, and the ledger catches up", async () => {
  await database.query("ALTER TABLE ledger_tile ADD CONSTRAINT broken CHECK (false) NOT VALID");
  await vote("g-1");
  const status = "SELECT status FROM transaction_history WHERE tx_id = 'g-1'";
  await soon(async () => (await database.query(status)).rows).toEqual([{ status: "CONFIRMED" }]);
  const ready = async () => (await fetchAt(submitter, "/ready")).text();
  await soon(ready).toMatch(/DEGRADED: PostgreSQL refuses its entries/);
  await database.query("ALTER TABLE ledger_tile DROP CONSTRAINT broken");
  await certified("g-1");
  expect(await ready()).toContain("recovering: checkpoints are signed again");
});

test("trustees that could not compare entries cosign only after a gap", async () => {
  const gaps = (await passes()).entries["gap"] ?? 0;
  await Promise.all(honest.map((node) => node.stop()));
  const withoutLedger = { env: { QUORATE_LEDGER_DIRECTORY: submitter.configFile } };
  await Promise.all(honest.map((node) => node.start(withoutLedger)));
  await vote("h-1");
  const status = "SELECT status FROM transaction_history WHERE tx_id = 'h-1'";
  await soon(async () => (await database.query(status)).rows).toEqual([{ status: "CONFIRMED" }]);
  await Promise.all(honest.map((node) => node.stop()));
  await soon(async () => (await database.query("SELECT 1 FROM ledger_due")).rowCount).toBe(0);
  await etcd("compaction", { revision: (await put("locks/counted", ""))?.header?.revision });
  await Promise.all(honest.map((node) => node.start()));
  await certified("h-1");
  const { entries, remarks } = await passes();
  expect([entries["gap"], remarks.join()]).toEqual([
    gaps + 1,
    expect.stringMatching(/before trustees compared/),
  ]);
});

test("a replaced etcd is a gap too, and the tree goes on", async () => {
  await cluster.stop();
  const member = servers.etcd.members[0] ?? expect.fail("there is an etcd");
  await member.stop();
  const dataDir = join(directory, "servers", "etcd", member.name);
  await rm(dataDir, { recursive: true });
  const of = ["--etcd-name", member.name, "--etcd-peer-url", member.peerUrl];
  await quorate(["restore", "--from", backup, "--etcd-data-dir", dataDir, ...of]);
  await member.restart();
  // This trustee has lost its copy too.
  await rm(join(cluster.directory, "trustee-1", "ledger"), { recursive: true });
  await Promise.all([submitter, ...honest].map((app) => app.start()));
  await vote("f-1");
  await certified("a-1", "f-1");
  expect((await passes()).remarks.join()).toMatch(/is a gap: etcd was replaced/);
});

test("a node that finds its copy damaged says so, and raises the alarm", async () => {
  const { url, token } = nodeAt(1);
  const tiles = join(
    cluster.directory,
    "trustee-2",
    "ledger",
    "*",
    "tile",
    "entries",
    "000.p",
    "*",
  );
  for (const file of globSync(tiles))
    writeFileSync(file, readFileSync(file, "latin1").replace('"votes"', '"Votes"'), "latin1");
  const session = /\/(\d{4})\+/.exec(readFileSync(policy, "utf8"))?.[1];
  const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" };
  const asked = { method: "POST", headers, body: JSON.stringify({ session }) };
  const verified = await fetch(`${url}/api/v1/audit/verify-chain`, asked);
  expect(await verified.json()).toMatchObject({ ok: false, problem: "entry 3 is damaged" });
  const events = await fetch(`${url}/api/v1/sessions/${session}/events`, { headers });
  expect(await events.json()).toMatchObject({ error: { code: "LEDGER_DAMAGED" } });
  await soon(async () => (await fetch(`${url}/ready`, { headers })).text()).toContain(
    "DEGRADED: entry 3",
  );
});
