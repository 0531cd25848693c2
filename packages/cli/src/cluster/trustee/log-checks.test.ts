import { writeFileSync } from "node:fs";
import { LogFiles, writeHalt } from "@quorate/bft-mode/ordering";
import { addTrustee, charterToJson, renewCharter, restartLog, unwrap } from "@quorate/core";
import { loadCharter } from "@quorate/platform/files";
import { scratchFile, testCluster } from "@quorate/testkit";
import { expect, onTestFinished, test } from "vitest";
import { recordingTerminal } from "../../testing/test-terminal.ts";
import { restartAction } from "../log/log-actions.ts";
import { checkPendingCharters, checkRestart, whyHeldBack } from "./log-checks.ts";

const TERMS = { validUntilSeconds: 1 };
const FINAL = { segment: 1, height: 9, hash: `${"A".repeat(43)}=` };
const { set } = testCluster({ trustees: 5, threshold: 3 });
const RESTART = unwrap(restartLog(set, FINAL, TERMS));

/** @param states a letter for each trustee: ready, halted, halted with a lost journal, or offline */
function clusterWith(states: string, more = {}) {
  const log = new LogFiles(scratchFile("blocks"), true);
  onTestFinished(() => log.close());
  const committee = [...set.byPeerId.keys()];
  const nodes = new Map();
  for (const [i, peer] of committee.entries())
    if (states[i] !== "-")
      nodes.set(peer, {
        height: 9,
        isCurrent: true,
        isHalted: states[i] !== "r",
        hasJournal: states[i] !== "l",
      });
  if (states[0] !== "r") writeHalt(log.blocks, 1);
  const survey = {
    self: committee[0],
    atMs: Date.now(),
    final: FINAL,
    locked: null,
    committee,
    nodes,
  };
  log.blocks.note("survey", "", { ...survey, ...more });
  return { log, config: { set, signed: [{ charter: set }] } };
}

test.each([
  ["rhhhh", {}, "log halt first"],
  ["hhh--", {}, "needs 1 more of node-004, node-005"],
  ["lllhh", { locked: { ...FINAL, height: 10 } }, "this node finds block 10"],
  ["lllhh", { atMs: 0 }, "node has reported no recent status"],
])("no restart is signed with the nodes %s and %o", (states, more, why) => {
  expect(() => checkRestart(RESTART, recordingTerminal(), clusterWith(states, more))).toThrow(why);
});

test("no restart is signed where etcd orders the votes", () => {
  expect(() => checkRestart(RESTART, recordingTerminal(), {})).toThrow(
    "this cluster runs in etcd mode",
  );
});

test.each([
  [[], "last block: node-005."],
  [["node-005"], "--accept-loss"],
  [["nemo"], "nemo is not a trustee"],
])("a restart that lacks a survivor is not proposed without %j", async (without, why) => {
  await expect(
    restartAction({ without }, recordingTerminal(), clusterWith("lllh-")),
  ).rejects.toThrow(why);
});

test("a charter is held back only while the log would stop under it", () => {
  const { trustee } = testCluster({ trustees: 7, threshold: 3 }).nodes[6];
  const next = unwrap(addTrustee(set, trustee, TERMS));
  expect(whyHeldBack(next, recordingTerminal(), clusterWith("rrrr-"))).toBe(null);
  expect(whyHeldBack(next, recordingTerminal(), clusterWith("rrrh-"))).toContain(
    "has 3: node-004 is halted",
  );
});

test.each([64, 256])(
  "a saved restart of %i bits keeps its block, and its successor has none",
  (valueBits) => {
    const first = testCluster({ trustees: 4, threshold: 3, valueBits }).set;
    const charter = unwrap(restartLog(first, FINAL, TERMS));
    const json = charterToJson({ charter, signatures: [] });
    const sorted = { hash: FINAL.hash, height: 9, segment: 1 };
    const file = scratchFile("restart.json");
    writeFileSync(
      file,
      JSON.stringify({ ...json, document: { ...json.document, restart: sorted } }),
    );
    expect(unwrap(loadCharter(file)).charter).toEqual(charter);
    expect(unwrap(restartLog(first, { ...FINAL, height: 8 }, TERMS)).fingerprint).not.toBe(
      charter.fingerprint,
    );
    expect(unwrap(renewCharter(charter, TERMS)).restart).toBe(undefined);
  },
);

test("the contract gets no charter that would leave a block no room to restart the log", () => {
  const { log } = clusterWith("hhhhh");
  const behind = (count: number) => {
    const signed = Array(1 + count).fill({ charter: set, signatures: [] });
    return { log, config: { set, signed } };
  };
  const renewed = unwrap(renewCharter(set, TERMS));
  expect(() => checkPendingCharters(renewed, behind(29))).not.toThrow();
  expect(() => checkPendingCharters(renewed, behind(30))).toThrow("30 charters behind");
  expect(() => checkPendingCharters(RESTART, behind(32))).not.toThrow();
  expect(() => checkPendingCharters(RESTART, behind(33))).toThrow("33 charters behind");
});
