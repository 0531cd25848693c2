import { StateStore } from "@quorate/bft-mode/ordering";
import {
  doubleVotingEvidence,
  encodeFrame,
  framePartsOf,
  makeCharter,
  unwrap,
} from "@quorate/core";
import {
  addressOf,
  memoryLogger,
  prng,
  quietMetrics,
  SimClock,
  signedCharter,
  signedEnvelope,
  signedFrame,
  simVoteSigner,
  tamper,
  vote,
} from "@quorate/testkit";
import { applyBlock } from "../../../../packages/bft-mode/src/ordering/replicated/apply-block.ts";
import { formatPayload } from "../../../../packages/bft-mode/src/ordering/replicated/payload.ts";
import { ReplicatedTally } from "../../../../packages/bft-mode/src/ordering/replicated/tally.ts";
import { LogLedger } from "../../../../packages/bft-mode/src/ordering/reports/log-ledger.ts";
import { LAWS } from "./laws.ts";
import { confirmationBy, newIn, timerReportBy } from "./signed-reports.ts";
import { KEYS } from "./world.ts";

// A final block that throws would stop every node at every start. So here all proposers lie, with
// any content that is valid, under charters that swap names, keys and thresholds at random.

const BLOCKS = 40;
const DOMAIN = { chainId: 31_337, contract: addressOf("11") };
const TX_IDS = ["a", "a.b", "a0", "constructor", "z".repeat(128)];
const NODES = KEYS.nodes.slice(0, 6);

const pick = (random, items) => items[random.below(items.length)];
const indexOf = ({ peerId }) => NODES.findIndex((one) => one.peerId === peerId);

function drawCharter(random, before) {
  const names = random.shuffled(NODES.map(({ nodeId }) => nodeId));
  const members = random.shuffled(NODES).slice(random.below(4));
  const rules = {
    ...KEYS.set.rules,
    version: Math.max(before?.rules.version ?? 1, pick(random, [1, 2, 3])),
    policy: pick(random, ["strict-abort", "quarantine-and-continue"]),
  };
  return unwrap(
    makeCharter({
      ...KEYS.set,
      ...(before && { epoch: before.epoch + 1, previous: before.fingerprint }),
      trustees: members.map(({ trustee }, i) => ({ ...trustee, nodeId: names[i] })),
      threshold: 1 + random.below(members.length),
      rules,
    }),
  );
}

/** One trustee, as the builders of votes want it. */
function drawVoter(random, tally) {
  const set = random.next() < 0.7 ? tally.charter : pick(random, tally.head.charters).charter;
  const trustee = pick(random, set.trustees);
  return { ...KEYS, set, nodes: [{ ...NODES[indexOf(trustee)], nodeId: trustee.nodeId }] };
}

function drawEvidence(random, tally) {
  const voter = drawVoter(random, tally);
  const txId = pick(random, TX_IDS);
  if (random.next() < 0.6)
    return doubleVotingEvidence(vote(voter, 0, txId, 7), vote(voter, 0, txId, 8));
  const frame = signedFrame(voter, 0, [{ txId, value: 7 }]);
  const forged = encodeFrame({ ...frame, signature: tamper(frame.signature, 0) });
  const envelope = signedEnvelope(drawVoter(random, tally), 0, forged);
  return { type: "INVALID_SIGNATURE", envelope };
}

function drawReports(random, tally, drawMarks) {
  const some = (share) =>
    NODES.filter(({ peerId }) => tally.charter.byPeerId.has(peerId) && random.next() < share);
  const claimed = ({ peerId }) =>
    TX_IDS.filter((txId) => tally.awaitsWordOf(peerId, txId) && random.next() < 0.5);
  return newIn(tally, {
    timers: some(0.6).map((node) => timerReportBy(node, tally, drawMarks())),
    confirmations: some(0.2).map((node) => confirmationBy(node, tally, claimed(node))),
  });
}

function drawBlock(random, tally, { next, timeMs }) {
  const { height, hash: parent, stateHash } = tally.head;
  const proposer = pick(random, tally.committee);
  const votes = Array.from({ length: random.below(5) }, () => {
    const value = random.next() < 0.9 ? 7 : pick(random, [0, 2n ** 64n - 1n]);
    const txId = TX_IDS[random.below(1 + Math.floor((height * TX_IDS.length) / BLOCKS))];
    return vote(drawVoter(random, tally), 0, txId, value);
  });
  const fresh = votes.filter((one) => tally.standingOf(one) === "NEW");
  const mark = (lagMax) => Math.max(0, height - random.below(lagMax));
  const marks = () => ({ settle: mark(6), deadline: mark(15), day: mark(30) });
  const expired = TX_IDS.filter((txId) => tally.awaitsExpiryBy(proposer, txId));
  const payload = formatPayload({
    timeMs,
    parts: framePartsOf(fresh, KEYS.verify).map((part) => ({ part })),
    evidence: random.next() < 0.04 ? [drawEvidence(random, tally)] : [],
    marks: marks(),
    confirmed: TX_IDS.filter((txId) => tally.awaitsWordOf(proposer, txId) && random.next() < 0.2),
    charter: random.next() < 0.6 ? next : null,
    expired: expired.length > 0 ? expired : undefined,
    state: stateHash,
    signed: tally.charter.rules.version >= 3 ? drawReports(random, tally, marks) : undefined,
  });
  return { height: height + 1, parent, proposer, rejoins: [], payload };
}

async function open(first, state) {
  const shared = { ...KEYS, domain: DOMAIN, clock: new SimClock(), signerOf: simVoteSigner };
  const tally = new ReplicatedTally(first, state, shared);
  const quiet = { logger: memoryLogger(), metrics: quietMetrics };
  const ledger = await LogLedger.load({ ...shared, ...quiet, store: { state, tally } });
  return { state, tally, ledger };
}

/** Also stores what a restart needs. */
async function digestOf({ state, tally, ledger }) {
  ledger.save();
  state.putHead(tally.head);
  return `${tally.head.stateHash} ${(await state.ledger.head())?.root}`;
}

/** Executes the blocks on two nodes. One of them restarts at times. */
export async function playBlocks(seed: number, { say } = {}) {
  const random = prng(seed);
  const first = drawCharter(random, null);
  const steady = await open(first, new StateStore(null));
  let restarting = await open(first, new StateStore(null));
  const { tally } = steady;
  const broken = [];
  let next = null;
  try {
    for (let left = BLOCKS; left > 0 && broken.length === 0; left--) {
      const { charter } = tally;
      if (next?.charter.previous !== charter.fingerprint)
        next = signedCharter(
          KEYS,
          drawCharter(random, charter),
          DOMAIN,
          charter.trustees.map(indexOf),
        );
      const timeMs = Date.UTC(2030, 0) + (random.next() < 0.03 ? 0 : -1);
      const block = drawBlock(random, tally, { next: left % 20 > 10 ? null : next, timeMs });
      if (!tally.isValid(block, timeMs)) continue;
      say?.(`block ${block.height} by ${tally.nameOf(block.proposer)}: ${block.payload}`);
      for (const node of [steady, restarting]) applyBlock(block, node);
      if (left % 8 !== 1) continue;
      if ((await digestOf(steady)) !== (await digestOf(restarting)))
        broken.push(`${LAWS.state}: a restart has changed block ${block.height}`);
      restarting = await open(first, restarting.state);
    }
  } catch (error) {
    broken.push(`${LAWS.bug}: ${error.stack}`);
  }
  for (const { state } of [steady, restarting]) state.db.close();
  const { height: blocks, charters, bans, hash: digest } = tally.head;
  return {
    seed,
    broken,
    digest,
    counts: { blocks, charters: charters.length - 1, bans: bans.size },
  };
}
