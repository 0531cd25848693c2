import { changeRules, checkSuccessor, makeCharter, unwrap } from "@quorate/core";
import { signFormats } from "@quorate/engine";
import { testCluster } from "@quorate/testkit";
import { expect, test } from "vitest";
import { recordingTerminal } from "../../testing/test-terminal.ts";
import { approveAction } from "./approval.ts";
import { proposeAction } from "./charter-actions.ts";

const { set, nodes } = testCluster({ trustees: 4, threshold: 3, rules: { version: 1 } });
const TERMS = { validUntilSeconds: 2_000 };
const raise = (now, terms) => changeRules(now, { version: 2 }, terms);
const RAISED = unwrap(raise(set, TERMS));

/** @param releases each node's: "new", "old" or "away" */
function clusterOf(releases: string, more = {}) {
  const presences = releases.split(" ").flatMap((release, i) => {
    const formats = release === "new" ? signFormats(set.clusterId, 1, nodes[i].signer) : undefined;
    return release === "away" ? [] : { peerId: nodes[i].peerId, startedAtMs: 1, formats };
  });
  const store = {
    readPresence: async () => presences,
    listStored: async () => ({ transactions: [], next: null }),
    listOpen: async () => ({ transactions: [], next: null }),
    readProposals: async () => [{ charter: RAISED, signatures: new Map() }],
  };
  return { store, config: { set, signed: [] }, bans: new Map(), nowSeconds: 1_000, ...more };
}

async function dryRun(cluster, without = []) {
  const out = recordingTerminal();
  await proposeAction(raise, { validFor: 1, dryRun: true, without }, out, cluster);
  return out.stdout() + out.stderr();
}

test("the rules' version is raised only when every unbanned trustee announces it", async () => {
  expect(await dryRun(clusterOf("new new new new"))).toContain("version 1 → 2");
  await expect(dryRun(clusterOf("new new old away"))).rejects.toThrow(
    "start this release on node-003, node-004",
  );
  const bans = new Map([[nodes[3].peerId, { reason: "DOUBLE_VOTING", grade: "PROOF" }]]);
  expect(await dryRun(clusterOf("new new new old", { bans }))).toContain(
    "node-004 must stay stopped",
  );
});

test("--without leaves a trustee out, unless the log would stop", async () => {
  expect(await dryRun(clusterOf("new new new away"), ["node-004"])).toContain(
    "node-004 must stay stopped",
  );
  await expect(dryRun(clusterOf("new new old old"), ["node-003", "node-004"])).rejects.toThrow(
    "the log needs 3 trustees",
  );
  await expect(dryRun(clusterOf("new new new new"), ["bob"])).rejects.toThrow("names no process");
});

test("an older submitter blocks it", async () => {
  const cluster = clusterOf("new new new new");
  const etcd = {
    ...cluster.store,
    readSubmitters: async () => [{ name: "standby", formats: { rules: 1 } }],
  };
  await expect(dryRun({ ...cluster, etcd })).rejects.toThrow("start this release on standby");
});

test("each approval checks again", async () => {
  const approving = approveAction(
    [RAISED.fingerprint],
    {},
    recordingTerminal(),
    clusterOf("new old new new"),
  );
  await expect(approving).rejects.toThrow("start this release on node-002");
});

test("a version is never lowered, and an unknown one is refused", () => {
  expect(changeRules(RAISED, { version: 1 }, TERMS).error).toEqual([
    expect.stringContaining("never lowered"),
  ]);
  expect(changeRules(set, { version: 4 }, TERMS).error).toEqual([
    expect.stringContaining("versions 1 to 3"),
  ]);
  const lowered = unwrap(makeCharter({ ...set, epoch: 3, previous: RAISED.fingerprint }));
  expect(checkSuccessor(RAISED, { charter: lowered, signatures: [] }).error).toContain(
    "never lowered",
  );
});
