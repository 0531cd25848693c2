import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { changeRules, framePartsOf, unwrap } from "@quorate/core";
import { prng, signedCharter, vote } from "@quorate/testkit";
import { formatPayload } from "../../../packages/bft-mode/src/ordering/replicated/payload.ts";
import { CLUSTER, DOMAIN, openStateMachine } from "./recorded-log.ts";
import { has, type Release } from "./releases.ts";

/** Has a release judge seeded blocks. The second charter raises the rules, if it knows version 2. */
export async function recordBlocks(release: Release) {
  using directory = mkdtempDisposableSync(join(tmpdir(), "quorate-log-"));
  const { state, tally, judge } = await openStateMachine(release, directory.path);
  const random = prng(1);
  const below = (limit: number) => random.bytes(1)[0] % limit;
  const [rulesVersion, blocks] = has(release, "rules-2") ? [2, 220] : [1, 160];
  const run = { state, tally, below, rulesVersion };
  const recorded = [];
  for (let step = 0; step < blocks; step++) {
    const { height, hash: parent } = tally.head;
    const { peerId: proposer } = CLUSTER.nodes[below(7)];
    const ago = (count: number) => Math.max(0, height - count);
    const confirmed = state
      .withStatus("SUBMITTED")
      .filter((txId) => tally.awaitsWordOf(proposer, txId) && !isStuck(txId));
    const payload = formatPayload({
      timeMs: Date.UTC(2028, 0) + (step - blocks / 2) * 1_000,
      parts: framePartsOf(votesAt(step, run), CLUSTER.verify).map((part) => ({ part })),
      evidence: [],
      marks: { settle: ago(0), deadline: ago(5), day: ago(20) },
      confirmed,
      charter: step > 45 * tally.charter.epoch ? nextCharter(run) : null,
      // A field of version 2.
      state: step % 40 === 39 ? "0".repeat(64) : undefined,
      ...(tally.charter.rules.version >= 2 && fieldsOfVersion2(step, proposer, confirmed, run)),
    });
    const block = { height: height + 1, parent, proposer, rejoins: [], payload };
    recorded.push({ block, verdict: await judge(block) });
  }
  state.db.close();
  return recorded;
}

function votesAt(step: number, { tally, below }) {
  const cast = (index: number, txId: string, value: number) =>
    vote({ ...CLUSTER, set: tally.charter }, index, txId, value);
  const txId = `id-${Math.floor(step / 3) + below(2)}`;
  const voters = [...CLUSTER.nodes.keys()].filter(() => below(3) === 0);
  const all = voters.map((index) => cast(index, txId, index >= 4 && below(6) === 0 ? 2 : 1));
  if (step % 25 === 0) all.push(cast(0, `lone-${step % 50}`, 1));
  if (step === 100) all.push(cast(3, "twice", 1), cast(3, "twice", 2));
  if (tally.charter.rules.version >= 2 && step % 5 === 0) {
    const unanimous = `${step % 20 === 0 ? "stuck" : "whole"}-${step}`;
    all.push(...CLUSTER.nodes.map((_, index) => cast(index, unanimous, 1)));
  }
  // Now and then a block keeps the votes that the rules refuse.
  return all.filter((one) => step % 7 === 6 || tally.standingOf(one) === "NEW");
}

function nextCharter({ tally, rulesVersion }) {
  const policy = tally.charter.epoch % 2 === 1 ? "quarantine-and-continue" : "strict-abort";
  return signedCharter(
    CLUSTER,
    unwrap(changeRules(tally.charter, { policy, version: rulesVersion }, { validUntilSeconds: 1 })),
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
