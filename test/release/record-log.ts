// Has release 0.1.0 judge seeded blocks, and stores them with its verdicts for rules.test.ts.

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { changeRules, framePartsOf, unwrap } from "@quorate/core";
import { prng, signedCharter, vote } from "@quorate/testkit";
import { formatPayload } from "../../packages/ordering/src/replicated/payload.ts";
import { CLUSTER, DOMAIN, openStateMachine, RECORDED_LOG } from "./lib/recorded-log.ts";
import { buildFirstRelease } from "./lib/releases.ts";

const BLOCKS = 160;
const directory = mkdtempSync(join(tmpdir(), "quorate-log-"));
const { state, tally, judge } = await openStateMachine(
  await buildFirstRelease(console.log),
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
  // Now and then a block keeps the votes that the rules refuse.
  return all.filter((one) => step % 7 === 6 || tally.standingOf(one) === "NEW");
}

function nextCharter() {
  const policy = tally.charter.epoch % 2 === 1 ? "quarantine-and-continue" : "strict-abort";
  return signedCharter(
    CLUSTER,
    unwrap(changeRules(tally.charter, { policy }, { validUntilSeconds: 1 })),
    DOMAIN,
  );
}

const recorded = [];
for (let step = 0; step < BLOCKS; step++) {
  const { height, hash: parent } = tally.head;
  const { peerId: proposer } = CLUSTER.nodes[below(7)];
  const ago = (blocks: number) => Math.max(0, height - blocks);
  const payload = formatPayload({
    timeMs: Date.UTC(2028, 0) + (step - BLOCKS / 2) * 1_000,
    parts: framePartsOf(votesAt(step), CLUSTER.verify).map((part) => ({ part })),
    evidence: [],
    marks: { settle: ago(0), deadline: ago(5), day: ago(20) },
    confirmed: state.withStatus("SUBMITTED").filter((txId) => tally.awaitsWordOf(proposer, txId)),
    charter: step > 45 * tally.charter.epoch ? nextCharter() : null,
    // A field of version 2.
    state: step % 40 === 39 ? "0".repeat(64) : undefined,
  });
  const block = { height: height + 1, parent, proposer, rejoins: [], payload };
  recorded.push({ block, verdict: await judge(block) });
}
writeFileSync(RECORDED_LOG, gzipSync(JSON.stringify(recorded)));
state.db.close();
rmSync(directory, { recursive: true });
