import { readFile, writeFile } from "node:fs/promises";
import { createNodeClient } from "@quorate/api";
import type { LocalNode } from "@quorate/dev/cluster";
import { waitUntil } from "@quorate/dev/servers";
import { alone, isPaid } from "../lib/attack/alone.ts";
import { attack, insider } from "../lib/attack/attack.ts";
import { identityOf, spoilSignature } from "../lib/attack/identity.ts";
import { Intruder } from "../lib/attack/intruder.ts";
import { TARGET } from "../lib/attack/stage.ts";
import { ORDER } from "../lib/cluster/cluster.ts";
import { metricOf } from "../lib/cluster/metrics.ts";

// A trustee votes twice, against the others, with a bad signature, at the wrong time, or not at all.

const DEADLINE_MS = 5_000;

export const scenarios = [
  insider({
    name: "double-vote",
    summary:
      "a trustee votes, waits until that is recorded, and then signs another value: both signatures are stored as proof, the trustee is banned, the transaction aborted",
    short: true,
    act: async (stage, evil) => {
      await stage.vote(TARGET, stage.honest.slice(0, 2));
      stage.mustAbort.add(TARGET);
      await stage.cast(evil, "7");
      await stage.strike(evil, [stage.message(evil.key, "8")]);
      await stage.caught(evil, "DOUBLE_VOTING");
      // The others still vote; it is recorded and changes nothing.
      await stage.vote(TARGET, stage.honest.slice(2));
    },
  }),

  insider({
    name: "double-vote-after-decision",
    summary:
      "a trustee votes with the others and signs another value once that is submitted: banned with proof; the submitted value stands",
    act: async (stage, evil) => {
      await evil.peer.publish([stage.message(evil.key, "7")]);
      await stage.vote(TARGET);
      await stage.reached(TARGET, "claimed");
      await stage.strike(evil, [stage.message(evil.key, "8")]);
      await stage.caught(evil, "DOUBLE_VOTING");
    },
  }),

  insider({
    name: "double-vote-both-orders",
    summary:
      "a trustee signs two values; half of the nodes get the second one first: whichever is recorded first, the other makes the proof, and the ban is the same everywhere",
    act: async (stage, evil) => {
      await stage.vote(TARGET, stage.honest.slice(0, 2));
      stage.mustAbort.add(TARGET);
      const both = ["7", "8"].map((value) => stage.message(evil.key, value));
      await Promise.all([
        stage.strike(evil, both, stage.honest.slice(0, 2)),
        stage.strike(evil, both.toReversed(), stage.honest.slice(2)),
      ]);
      await stage.caught(evil, "DOUBLE_VOTING");
      await stage.vote(TARGET, stage.honest.slice(2));
    },
  }),

  insider({
    name: "double-vote-two-epochs",
    summary:
      "a trustee votes, a new epoch begins, and it signs another value for the same transaction under that one: banned, with both trustee sets in the proof",
    act: async (stage, evil) => {
      await stage.cast(evil, "7");
      await stage.vote(TARGET, stage.honest.slice(0, 2));
      stage.mustAbort.add(TARGET);
      await stage.beginNextEpoch();
      await stage.strike(evil, [stage.message(evil.key, "8")]);
      await stage.caught(evil, "DOUBLE_VOTING");
    },
  }),

  attack({
    name: "split-equivocation",
    summary:
      "a trustee signs one value to one half of the network and another to the other, and no gossip passes between them: etcd puts the two votes in an order, and the second one makes the proof",
    short: true,
    act: async (stage) => {
      await stage.round();
      const nodes = stage.honest;
      // The trustees' log runs on the connections that carry gossip, so they must stay.
      if (ORDER === "etcd") {
        await Promise.all(nodes.map((node) => node.stop()));
        await Promise.all(nodes.map(startUnreachable));
      }
      const evil = await stage.join();
      const source = "gossip";
      const heard = () =>
        Promise.all(nodes.map((node) => metricOf(node, "votes_received_total", { source })));
      const before = await heard();
      await Promise.all([
        stage.strike(evil, [stage.message(evil.key, "7")], nodes.slice(0, 2)),
        stage.strike(evil, [stage.message(evil.key, "8")], nodes.slice(2)),
      ]);
      await stage.caught(evil, "DOUBLE_VOTING");
      // Each node heard one vote by gossip: its half's. Nobody could see the crime but in etcd.
      const votes = (await heard()).map((count, i) => count - before[i]!).join();
      if (ORDER === "etcd")
        stage.expect(votes === "1,1,1,1", `the nodes heard ${votes} votes by gossip, not one each`);
      // The id was lone, so the offender is excluded from it, and the others get their result.
      await stage.vote(TARGET);
    },
  }),

  insider({
    name: "minority-first",
    summary:
      "a trustee votes against all others, before any of them: found when the others reach the threshold; banned, the transaction aborted",
    act: async (stage, evil) => {
      await stage.cast(evil, "9");
      // The crime is complete only once there is a majority to dissent from.
      stage.struck();
      stage.mustAbort.add(TARGET);
      await stage.vote(TARGET);
      await stage.caught(evil, "MINORITY_VOTE");
    },
  }),

  insider({
    name: "minority-last",
    summary:
      "a trustee votes against a threshold that has been reached, inside the settle window: banned, the transaction aborted before it is submitted",
    // Long enough to dissent in, on a busy machine too.
    protocol: { settleMs: 5_000 },
    act: async (stage, evil) => {
      await stage.decide();
      stage.mustAbort.add(TARGET);
      await stage.strike(evil, [stage.message(evil.key, "9")]);
      await stage.caught(evil, "MINORITY_VOTE");
    },
  }),

  insider({
    name: "minority-after-decision",
    summary:
      "a trustee votes against a value that is submitted already: banned; the submitted value stands, for it can't be recalled",
    act: async (stage, evil) => {
      await stage.vote(TARGET);
      await stage.reached(TARGET, "claimed");
      await stage.strike(evil, [stage.message(evil.key, "9")]);
      await stage.caught(evil, "MINORITY_VOTE");
    },
  }),

  alone({
    name: "alone-late-dissent",
    summary:
      "a trustee votes against a value in the moment in which it is claimed: the others sign it all the same, and it is paid",
    without: [
      {
        rule: "a vote against what is claimed changes nothing",
        module: "engine/src/trustee/outcomes/may-cosign.ts",
        text: "if (votedUnder(snapshot, value, counting, verify) === null)",
        instead: `
        const isAgainst = ({ vote }) => vote.value !== value;
        if (
          votedUnder(snapshot, value, counting, verify) === null ||
          [...snapshot.votes.values()].some(isAgainst)
        )
      `,
      },
    ],
    // Time for the vote to be known to all before anybody is asked to sign.
    submitterSettings: { sender: { batchWindowMs: 3_000 } },
    // The same without a submitter: the first trustee leaves the delivery to the second.
    placeOf: (name) =>
      ORDER === "etcd"
        ? {}
        : { settings: [{ consensus: { delivers: name !== "trustee-1", turnMs: 3_000 } }] },
    act: async (stage) => {
      const evil = await stage.join();
      await stage.vote(TARGET);
      while (!(await stage.under("claims/")).has(TARGET)) await stage.rest(5);
      await stage.cast(evil, "8");
      await stage.comes(() => isPaid(stage, TARGET), "the disputed value in the contract");
    },
  }),

  insider({
    name: "bad-signature",
    summary:
      "a trustee publishes its own vote with one bit of the vote's signature turned over: banned by the envelope it signed; the vote is dropped and the transaction goes on",
    short: true,
    act: async (stage, evil) => {
      await stage.vote(TARGET, stage.honest.slice(0, 2));
      await stage.strike(evil, [spoilSignature(stage.frame(evil.key, { value: "7" }))]);
      await stage.caught(evil, "INVALID_SIGNATURE");
      await stage.vote(TARGET, stage.honest.slice(2));
      await stage.round();
      const votes = await stage.under(`votes/${TARGET}/`);
      stage.expect(!votes.has(evil.key.name), "a vote with a bad signature was recorded");
    },
  }),

  insider({
    name: "bad-signature-after-decision",
    summary:
      "a trustee publishes a spoiled vote on a transaction that is submitted already: banned with proof all the same; the submitted value stands",
    act: async (stage, evil) => {
      await stage.vote(TARGET);
      await stage.reached(TARGET, "claimed");
      await stage.strike(evil, [spoilSignature(stage.frame(evil.key, { value: "7" }))]);
      await stage.caught(evil, "INVALID_SIGNATURE");
    },
  }),

  insider({
    name: "wrong-key",
    summary:
      "a trustee publishes its vote signed with a key that is not in the trustee set: the key comes from the set, never from the message; a bad signature, and its publisher is banned",
    act: async (stage, evil) => {
      await stage.strike(evil, [stage.frame(identityOf(evil.key.name), { value: "9" })]);
      await stage.caught(evil, "INVALID_SIGNATURE");
      await stage.decide();
    },
  }),

  attack({
    name: "silent",
    summary:
      "a trustee votes on nothing, three transactions in a row: recorded at each deadline, never banned; every transaction goes on without it",
    protocol: { deadlineMs: 1_500 },
    act: async (stage) => {
      const { peerId } = stage.node("trustee-5");
      for (let i = 1; i <= 3; i++) {
        const txId = `${TARGET}-${i}`;
        await stage.decide(txId);
        const isJudged = async () =>
          (await stage.under(`violations/${txId}/`)).has(`${peerId}/SILENT_FAILURE`);
        await waitUntil(isJudged, { timeoutMs: 15_000, what: `the silence on ${txId}` });
      }
    },
  }),

  attack({
    name: "mass-silence",
    summary:
      "more trustees than N−t are silent at once, four times in a row: an outage, not a crime; the transactions end for want of votes, nobody is banned or blamed",
    protocol: { deadlineMs: 1_200 },
    act: async (stage) => {
      const voters = stage.honest.slice(0, 3);
      // The trustees' log needs the fourth node. Only its client is silent then.
      if (ORDER === "etcd") await stage.node("trustee-4").stop();
      for (let i = 0; i < 4; i++) {
        const txId = `${TARGET}-${i}`;
        stage.mustAbort.add(txId);
        await stage.vote(txId, voters);
        await stage.reached(txId, "aborted");
      }
      const accusations = await stage.under("violations/");
      stage.expect(accusations.size === 0, "silence was recorded against somebody in an outage");
      if (ORDER === "etcd") await stage.node("trustee-4").start();
    },
  }),

  alone({
    name: "alone-clock",
    summary:
      "a trustee votes on ids more than a deadline before they are due, and writes a vote in another's name beside its own: no clock starts, and the ids are paid when the others vote",
    protocol: { deadlineMs: DEADLINE_MS },
    without: [
      {
        rule: "an id has no clock until the votes of enough trustees verify",
        module: "core/src/tally/clock.ts",
        text: "return tx.votes.size >= needed && clockVoters(tx, charter, verify).length === needed;",
        instead: "return true;",
      },
    ],
    act: async (stage) => {
      const [early, forged] = ["honest-early", "honest-forged"];
      const evil = await stage.join();
      await stage.cast(evil, "7", early);
      if (ORDER === "etcd") {
        const intruder = await Intruder.enter(stage);
        // Its own and trustee-4's.
        await intruder.pretend(intruder.votes(forged, 7n).slice(-2), "THRESHOLD_REACHED");
      } else await stage.cast(evil, "7", forged);
      await stage.rest(DEADLINE_MS + 2_500);
      await Promise.all([stage.vote(early), stage.vote(forged, stage.honest.slice(0, 3))]);
      for (const txId of [early, forged]) await stage.reached(txId);
    },
  }),
];

/**
 * Starts a node that announces a dead address: no gossip passes between such nodes, while all still share etcd.
 * They never become ready, and record and decide all the same.
 */
async function startUnreachable(node: LocalNode): Promise<void> {
  const config: { network: object } = JSON.parse(await readFile(node.configFile, "utf8"));
  const network = { ...config.network, announce: ["/ip4/127.0.0.1/tcp/1"] };
  await writeFile(node.configFile, JSON.stringify({ ...config, network }));
  const enough = new AbortController();
  const starting = node.start({ signal: enough.signal }).catch((error: unknown) => {
    if (!enough.signal.aborted) throw error;
  });
  const isOnline = async (): Promise<boolean> => {
    const client = createNodeClient(node);
    const { trustees } = await client.status().catch(() => ({ trustees: [] }));
    return trustees.some(({ peerId, online }) => online && peerId === node.peerId);
  };
  await waitUntil(isOnline, { timeoutMs: 30_000, what: `${node.name} to be online`, pollMs: 50 });
  enough.abort(new Error("up, and not meant to be ready"));
  await starting;
}
