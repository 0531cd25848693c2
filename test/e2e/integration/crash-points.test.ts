import { rendezvousRank } from "@quorate/engine";
import { txIdOf } from "@quorate/testkit";
import { expect, onTestFinished, test } from "vitest";
import { hookedProgram } from "../../kit/hooks/program.ts";
import { envelop } from "../../kit/envelope.ts";
import { frameBytes, spoilSignature, stolenIdentity } from "../../scenarios/lib/attack/identity.ts";
import { RawPeer } from "../../scenarios/lib/attack/raw-peer.ts";
import { trusteesUpTo } from "../../scenarios/lib/cluster/cluster.ts";
import { soon, startWorld } from "./world.ts";

// Two of them run: the one that is killed and one that knows of nothing but what etcd says.
// The keys of the others are the attackers', one an attack, for each is banned by it.
const { cluster, database, nodeAt, inEtcd } = await startWorld("crash-points", {
  trustees: 9,
  threshold: 2,
  programOf: (app) => hookedProgram(app, null),
  absent: trusteesUpTo(9).slice(2),
});
const victim = nodeAt(0);

/** Speaks to one node alone, so that nobody else can have noticed, of a transaction that falls to it to write. */
async function misbehave(type: string, trustee: string): Promise<string> {
  const key = stolenIdentity(cluster, trustee);
  const topic = `quorate/${cluster.clusterId}/votes/1`;
  const peer = await RawPeer.open(key, topic);
  onTestFinished(() => peer.close());
  await peer.join([victim.address]);
  const live = [victim.nodeId, nodeAt(1).nodeId];
  const ids = Array.from({ length: 64 }, (_, i) => txIdOf(`crash-${trustee}-${i}`));
  const txId = ids.find((id) => rendezvousRank(id, victim.nodeId, live) === 0) ?? expect.fail();
  const charter = cluster.set.fingerprint;
  const frame = (value: string): Uint8Array =>
    frameBytes(key, [{ txId, value, charter, epoch: 1 }]);
  const frames = type === "DOUBLE_VOTING" ? [frame("7"), frame("8")] : [spoilSignature(frame("7"))];
  await peer.publish(frames.map((data) => envelop(key, topic, data)));
  return key.peerId;
}

async function expectRecordedOnce(peerId: string, type: string): Promise<void> {
  const count = async (table: string, condition: string) => {
    const query = `SELECT 1 FROM ${table} WHERE peer_id = $1 AND ${condition} = $2`;
    return (await database.query(query, [peerId, type])).rowCount;
  };
  await soon(() => count("banned_peers", "grade = 'PROOF' AND reason")).toBe(1);
  expect(await count("byzantine_violations", "violation_type")).toBe(1);
  expect(await count("byzantine_violations", "evidence_json->>'type'")).toBe(1);
  const violations = [...(await inEtcd("violations/")).keys()];
  expect(violations.filter((key) => key.includes(peerId))).toHaveLength(1);
}

test.each([
  ["accusation.journaled", "INVALID_SIGNATURE", "trustee-3"],
  ["accusation.recorded", "INVALID_SIGNATURE", "trustee-4"],
  ["accusation.journaled", "DOUBLE_VOTING", "trustee-5"],
  ["commit.before", "DOUBLE_VOTING", "trustee-6"],
  ["commit.after", "DOUBLE_VOTING", "trustee-7"],
])(
  "a node killed at %s with a %s that it alone has seen leaves it in PostgreSQL, once",
  async (point, type, trustee) => {
    await victim.stop();
    await victim.start({ env: { CHAOS_FAULT_POINT: point } });
    const peerId = await misbehave(type, trustee);
    await victim.ended();
    await victim.start();
    await expectRecordedOnce(peerId, type);
  },
  90_000,
);

test.each([
  ["projector.append.before", "trustee-8"],
  ["projector.append.after", "trustee-9"],
])(
  "a projector killed at %s leaves violation, ban and evidence in PostgreSQL, once",
  async (point, trustee) => {
    await cluster.submitter.stop();
    const peerId = await misbehave("DOUBLE_VOTING", trustee);
    await soon(async () => (await inEtcd("banned/")).has(peerId), 20_000).toBe(true);
    await cluster.submitter
      .start({ env: { CHAOS_FAULT_POINT: point } })
      .catch((error: unknown) => expect(String(error)).toContain("SIGKILL"));
    await cluster.submitter.ended();
    await cluster.submitter.start();
    await expectRecordedOnce(peerId, "DOUBLE_VOTING");
  },
  90_000,
);
