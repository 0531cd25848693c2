import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { changeRules, framePartsOf, toBase64, unwrap } from "@quorate/core";
import { prng, signedCharter, vote } from "@quorate/testkit";
import { formatPayload } from "../../../packages/bft-mode/src/ordering/replicated/payload.ts";
import {
  confirmationBytes,
  timerReportBytes,
} from "../../../packages/bft-mode/src/ordering/replicated/signed-reports.ts";
import { CLUSTER, DOMAIN, openStateMachine } from "./recorded-log.ts";
import { has, type Release } from "./releases.ts";

/** By the highest rules version that a release knows. */
const BLOCKS = { 1: 160, 2: 220, 3: 280 };

/** Has a release judge seeded blocks. Charters 2 and 3 raise the rules, as far as it knows them. */
export async function recordBlocks(release: Release) {
  using directory = mkdtempDisposableSync(join(tmpdir(), "quorate-log-"));
  const { state, tally, judge } = await openStateMachine(release, directory.path);
  const random = prng(1);
  const below = (limit: number) => random.bytes(1)[0] % limit;
  const rulesVersion = [3, 2].find((version) => has(release, `rules-${version}`)) ?? 1;
  const blocks = BLOCKS[rulesVersion];
  const run = { state, tally, below, rulesVersion };
  const recorded = [];
  for (let step = 0; step < blocks; step++) {
    const { height, hash: parent } = tally.head;
    const { peerId: proposer } = CLUSTER.nodes[below(7)];
    const ago = (count: number) => Math.max(0, height - count);
    const confirmed = state
      .withStatus("SUBMITTED")
      .filter((txId) => tally.awaitsWordOf(proposer, txId) && !isStuck(txId));
    const marks = { settle: ago(0), deadline: ago(5), day: ago(20) };
    const payload = formatPayload({
      timeMs: Date.UTC(2028, 0) + (step - blocks / 2) * 1_000,
      parts: framePartsOf(votesAt(step, run), CLUSTER.verify).map((part) => ({ part })),
      evidence: [],
      marks,
      confirmed,
      charter: step > 45 * tally.charter.epoch ? nextCharter(run) : null,
      // A field of version 2.
      state: step % 40 === 39 ? "0".repeat(64) : undefined,
      ...(tally.charter.rules.version >= 2 && fieldsOfVersion2(step, proposer, confirmed, run)),
      ...(tally.charter.rules.version >= 3 && { signed: signedReports(step, marks, run) }),
    });
    const block = { height: height + 1, parent, proposer, rejoins: [], payload };
    recorded.push({ block, verdict: await judge(block) });
  }
  state.db.close();
  return recorded;
}

function votesAt(step: number, { tally, below, rulesVersion }) {
  // Version 3 begins late, so enough trustees must stay unbanned.
  const [firstDissenter, doubleVoter] = rulesVersion >= 3 ? [6, 5] : [4, 3];
  const cast = (index: number, txId: string, value: number) =>
    vote({ ...CLUSTER, set: tally.charter }, index, txId, value);
  const txId = `id-${Math.floor(step / 3) + below(2)}`;
  const voters = [...CLUSTER.nodes.keys()].filter(() => below(3) === 0);
  const all = voters.map((index) =>
    cast(index, txId, index >= firstDissenter && below(6) === 0 ? 2 : 1),
  );
  if (step % 25 === 0) all.push(cast(0, `lone-${step % 50}`, 1));
  if (step === 100) all.push(cast(doubleVoter, "twice", 1), cast(doubleVoter, "twice", 2));
  if (tally.charter.rules.version >= 2 && step % 5 === 0) {
    const unanimous = `${step % 20 === 0 ? "stuck" : "whole"}-${step}`;
    all.push(...CLUSTER.nodes.map((_, index) => cast(index, unanimous, 1)));
  }
  // Now and then a block keeps the votes that the rules refuse.
  return all.filter((one) => step % 7 === 6 || tally.standingOf(one) === "NEW");
}

function nextCharter({ tally, rulesVersion }) {
  const policy = tally.charter.epoch % 2 === 1 ? "quarantine-and-continue" : "strict-abort";
  const version = Math.min(rulesVersion, tally.charter.epoch + 1);
  return signedCharter(
    CLUSTER,
    unwrap(changeRules(tally.charter, { policy, version }, { validUntilSeconds: 1 })),
    DOMAIN,
  );
}

/** Some results are never confirmed, so that they expire under a later charter. */
const isStuck = (txId: string): boolean => txId.startsWith("stuck-");

function fieldsOfVersion2(
  step: number,
  proposer: string,
  confirmed: readonly string[],
  { state, tally, below },
) {
  const txHash = `0x${(below(5) === 0 ? "ab" : "cd").repeat(32)}`;
  const count = confirmed.length;
  return {
    expired: state
      .withStatus("SUBMITTED")
      .filter((txId) => tally.awaitsExpiryBy(proposer, txId) && isStuck(txId)),
    state: step % 40 === 39 ? "0".repeat(64) : tally.head.stateHash,
    deliveries: count > 0 ? [{ txHash, blockNumber: "5", count }] : undefined,
    anchor: step % 30 < 5 ? { size: 1, root: txHash } : undefined,
  };
}

/** Half of the trustees report. Now and then they sign under the first charter, which is invalid. */
function signedReports(step: number, marks, { state, tally, below }) {
  const charter = step % 23 === 0 ? CLUSTER.set : tally.charter;
  const context = { charter, segment: 1, claimOf: (txId) => tally.claimOf(txId) };
  const signers = CLUSTER.nodes.filter(() => below(2) === 0);
  const timers = signers
    .filter(({ peerId }) => tally.marksOf(peerId).settle < marks.settle)
    .map(({ peerId, signer }) => {
      const signature = toBase64(signer.sign(timerReportBytes(marks, context)));
      return { signer: peerId, marks, signature };
    });
  const confirmations = signers.flatMap(({ peerId, signer }) => {
    const confirmed = state
      .withStatus("SUBMITTED")
      .filter((txId) => tally.awaitsWordOf(peerId, txId) && !isStuck(txId));
    if (confirmed.length === 0) return [];
    const deliveries = [
      { txHash: `0x${"cd".repeat(32)}`, blockNumber: "5", count: confirmed.length },
    ];
    const signature = toBase64(signer.sign(confirmationBytes({ confirmed, deliveries }, context)));
    return { signer: peerId, confirmed, deliveries, signature };
  });
  return { timers, confirmations };
}
