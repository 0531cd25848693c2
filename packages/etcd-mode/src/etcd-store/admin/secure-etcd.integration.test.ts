import { claimOf } from "@quorate/core";
import type { TxCommit } from "@quorate/core/ports";
import * as contract from "@quorate/testkit";
import { Etcd3, type IRequestOp } from "etcd3";
import { describe, expect, test } from "vitest";
import { keyBytes, nested, put } from "../client/ops.ts";
import type { EtcdTallyStore } from "../etcd-tally-store.ts";
import { keysOf } from "../layout/keys.ts";
import { etcdWorld } from "../testing/etcd-world.ts";
import { storeAt, useEtcd } from "../testing/use-etcd.ts";
import { type EtcdUser, removeNodeUsers, secureEtcd } from "./secure-etcd.ts";

const CLUSTER = contract.testClusterId("secured");
const KEYS = keysOf(CLUSTER);
const ROOT = { name: "root", password: "of root" };
const NODE: EtcdUser = { name: "node-1", role: "node", password: "one" };
const SUBMITTER: EtcdUser = { name: "submitter", role: "submitter", password: "two" };
const OPERATOR: EtcdUser = { name: "ann", role: "operator", password: "three" };
const PARTS = { clock: contract.realClock, logger: contract.memoryLogger() };

// The contract logs in hundreds of times.
const cluster = await useEtcd(1, { bcryptCost: 4 });

const place = { hosts: cluster.endpoints, clusterId: CLUSTER, rootPassword: ROOT.password };
const secure = (users = [NODE, SUBMITTER, OPERATOR]) => secureEtcd({ ...place, users }, PARTS);
await secure();

const openAs = (user: EtcdUser, url: string = cluster.endpoints[0] ?? ""): EtcdTallyStore =>
  storeAt([url], CLUSTER, { security: { user } });

const rawAs = ({ name, password }: typeof ROOT): Etcd3 =>
  new Etcd3({ hosts: [...cluster.endpoints], auth: { username: name, password } });

/** Whether etcd lets a user do this, asked without our store between them. */
async function mayDo(user: EtcdUser, operation: IRequestOp): Promise<boolean> {
  const raw = rawAs(user);
  try {
    await raw.kv.txn({ success: [operation] });
    return true;
  } catch (error) {
    expect(String(error)).toContain("permission denied");
    return false;
  } finally {
    raw.close();
  }
}

const TX = contract.txIdOf("tx-1");
const { charter } = new contract.TallyFixture(CLUSTER, 3);

const [CLAIM, BATCH] = [KEYS.claim(TX), KEYS.batch(charter.fingerprint)];
const [STATUS, DECISION] = [KEYS.status(TX), KEYS.decision(TX)];
const TALLY = [STATUS, KEYS.record(TX), DECISION, KEYS.counted, `${KEYS.root}signatures/x`];
const FOREIGN = ["/quorate/other/votes/x", "/else"];

test.each([
  [
    NODE,
    [...TALLY, KEYS.epoch, KEYS.totalNodes, `${KEYS.root}cosignatures/x`],
    [
      CLAIM,
      BATCH,
      KEYS.ledgerRequest,
      KEYS.beacon,
      KEYS.dataVersion,
      KEYS.candidate("submitter/1/0xaa", "7"),
      ...FOREIGN,
    ],
  ],
  [
    OPERATOR,
    [KEYS.proposal(charter.fingerprint), KEYS.epoch],
    [`${KEYS.bans}x`, CLAIM, BATCH, ...TALLY],
  ],
  [SUBMITTER, [CLAIM, BATCH, STATUS], []],
])("a user with the role $role writes what it must and nothing else", async (user, may, mayNot) => {
  for (const key of may) expect(await mayDo(user, put(key, "x")), key).toBe(true);
  for (const key of mayNot) expect(await mayDo(user, put(key, "x")), key).toBe(false);
});

test("it says whether this etcd holds users to their roles in nested Txns too", async () => {
  const claim = nested({ success: [put(CLAIM, "7")] });
  expect((await secure()).rolesHold).toBe(!(await mayDo(NODE, claim)));
});

test("made again it gives new passwords and other roles", async () => {
  const late: EtcdUser = { name: "late", role: "submitter", password: "first" };
  await secure([late]);
  expect(await mayDo(late, put(CLAIM, "7"))).toBe(true);
  const changed: EtcdUser = { ...late, role: "node", password: "second" };
  await secure([changed]);
  expect(await mayDo(changed, put(CLAIM, "7"))).toBe(false);
  const stale = openAs(late);
  await expect(stale.start()).rejects.toMatchObject({ code: "UNAVAILABLE", retryable: false });
  await stale.stop();
});

test("made again it takes back what an earlier release allowed", async () => {
  const raw = rawAs(ROOT);
  const perm = { permType: "Write", key: keyBytes(KEYS.claims), range_end: keyBytes("0") } as const;
  await raw.auth.roleGrantPermission({ name: `quorate-${CLUSTER}-node`, perm });
  raw.close();
  expect(await mayDo(NODE, put(CLAIM, "7"))).toBe(true);
  await secure();
  expect(await mayDo(NODE, put(CLAIM, "7"))).toBe(false);
  expect(await mayDo(NODE, put(KEYS.status(TX), "x"))).toBe(true);
});

test("the submitter deletes the named nodes of its own cluster, and they can be admitted again", async () => {
  const leaver: EtcdUser = { name: "leaver", role: "node", password: "four" };
  const neighbour: EtcdUser = { name: "neighbour", role: "node", password: "five" };
  await secure([leaver]);
  await secureEtcd(
    { ...place, clusterId: contract.testClusterId("other"), users: [neighbour] },
    PARTS,
  );
  const names = ["leaver", "neighbour", OPERATOR.name, "root", "unknown"];
  const remove = () => removeNodeUsers({ ...place, security: { user: SUBMITTER }, names }, PARTS);
  expect([await remove(), await remove()]).toEqual([["leaver"], []]);
  const raw = rawAs(leaver);
  await expect(raw.get(KEYS.epoch).string()).rejects.toThrow("authentication failed");
  raw.close();
  await secure([leaver]);
  expect(await mayDo(leaver, { request_range: { key: keyBytes(KEYS.epoch) } })).toBe(true);
});

test("nobody without a user reads anything", async () => {
  const raw = new Etcd3({ hosts: cluster.endpoints[0] ?? "" });
  await expect(raw.get(KEYS.epoch).string()).rejects.toThrow("user name is empty");
  raw.close();
});

// What only the submitter does, or a person with its configuration.
const SUBMITTERS: readonly string[] = [
  "initCluster",
  "campaign",
  "ask",
  "withdraw",
  "purge",
  "retire",
  "moveRetiredThrough",
  "writeBeacon",
  "storage",
  "compact",
  "defragment",
  "disarm",
] satisfies (keyof EtcdTallyStore)[];

/** A node and a submitter as one client: each call is made by the user whose work it is. */
function bothAt(url: string): EtcdTallyStore {
  const [node, submitter] = [openAs(NODE, url), openAs(SUBMITTER, url)];
  const commit: EtcdTallyStore["commit"] = (commits: readonly TxCommit[], ...rest) => {
    const isClaim = commits.some(({ writes, removes }) => removes || claimOf(writes) !== null);
    return (isClaim ? submitter : node).commit(commits, ...rest);
  };
  const stop = async (): Promise<void> => void (await Promise.all([node.stop(), submitter.stop()]));
  const own = Object.entries(submitter).filter(([name]) => SUBMITTERS.includes(name));
  return { ...node, ...Object.fromEntries(own), commit, stop };
}

describe("as their users a node and a submitter do all their work", () => {
  contract.tallyStoreContract("etcd with users", () =>
    etcdWorld({ cluster, clusterId: CLUSTER, open: bothAt, root: ROOT }),
  );
});
