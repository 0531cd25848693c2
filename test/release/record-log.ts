// Has a release judge seeded blocks, and stores them with its verdicts for rules.test.ts.
// After the first release, the second charter raises the rules to version 2.
//
//   node --conditions=@quorate/source test/release/record-log.ts VERSION

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { changeRules, framePartsOf, unwrap } from "@quorate/core";
import { prng, signedCharter, vote } from "@quorate/testkit";
import { formatPayload } from "../../packages/ordering/src/replicated/payload.ts";
import { fixturesOf, writeGzipped } from "./lib/fixtures.ts";
import { CLUSTER, DOMAIN, openStateMachine } from "./lib/recorded-log.ts";
import { buildRelease, FIRST, RELEASED } from "./lib/releases.ts";

const tag = RELEASED.find(({ version }) => version === process.argv[2]);
if (tag === undefined) throw new Error(`name a release, such as ${FIRST.version}`);
const BLOCKS = tag === FIRST ? 160 : 220;
const directory = mkdtempSync(join(tmpdir(), "quorate-log-"));
const { state, tally, judge } = await openStateMachine(
  await buildRelease(tag, console.log),
  directory,
);
const random = prng(1);
const below = (limit: number) => random.bytes(1)[0] % limit;

function votesAt(step: number) {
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

function nextCharter() {
  const policy = tally.charter.epoch % 2 === 1 ? "quarantine-and-continue" : "strict-abort";
  const version = tag === FIRST ? 1 : 2;
  return signedCharter(
    CLUSTER,
    unwrap(changeRules(tally.charter, { policy, version }, { validUntilSeconds: 1 })),
    DOMAIN,
  );
}

/** Some results are never confirmed, so that they expire under a later charter. */
const isStuck = (txId: string): boolean => txId.startsWith("stuck-");

function fieldsOfVersion2(step: number, proposer: string, confirmed: readonly string[]) {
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

const recorded = [];
for (let step = 0; step < BLOCKS; step++) {
  const { height, hash: parent } = tally.head;
  const { peerId: proposer } = CLUSTER.nodes[below(7)];
  const ago = (blocks: number) => Math.max(0, height - blocks);
  const confirmed = state
    .withStatus("SUBMITTED")
    .filter((txId) => tally.awaitsWordOf(proposer, txId) && !isStuck(txId));
  const payload = formatPayload({
    timeMs: Date.UTC(2028, 0) + (step - BLOCKS / 2) * 1_000,
    parts: framePartsOf(votesAt(step), CLUSTER.verify).map((part) => ({ part })),
    evidence: [],
    marks: { settle: ago(0), deadline: ago(5), day: ago(20) },
    confirmed,
    charter: step > 45 * tally.charter.epoch ? nextCharter() : null,
    // A field of version 2.
    state: step % 40 === 39 ? "0".repeat(64) : undefined,
    ...(tally.charter.rules.version >= 2 && fieldsOfVersion2(step, proposer, confirmed)),
  });
  const block = { height: height + 1, parent, proposer, rejoins: [], payload };
  recorded.push({ block, verdict: await judge(block) });
}
writeGzipped(fixturesOf(tag).blocks, recorded);
state.db.close();
rmSync(directory, { recursive: true });
