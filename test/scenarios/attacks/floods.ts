import { randomBytes } from "node:crypto";
import { readFile, writeFile } from "node:fs/promises";
import { LIMITS } from "@quorate/core";
import type { LocalNode } from "@quorate/dev/cluster";
import { alone } from "../lib/attack/alone.ts";
import { attack, insider } from "../lib/attack/attack.ts";
import { besiege, honestShareUnder } from "../lib/attack/flood.ts";
import { identityOf } from "../lib/attack/identity.ts";
import { framed, subscribing } from "../lib/attack/raw-peer.ts";
import { type Stage, TARGET } from "../lib/attack/stage.ts";
import type { Defence } from "../lib/cluster/defence.ts";
import { metricOf } from "../lib/cluster/metrics.ts";

// Too much gossip, or too large: the nodes must go on voting, within their memory.

const QUOTA = LIMITS.authorLoneTransactionsMax;
const PER_FRAME = 250;
/** A trustee sends a frame at most every 30 ms, so 33 a second; this is a hundred times that. */
const STALE_PER_SECOND = 3_300;
/** It fills its quota in a quarter of a second. */
const FRAMES_PER_SECOND = 32;
const REPEATS = 30;
/** As many subscriptions as a node takes in one RPC. */
const PER_RPC = 16;
const MEBIBYTE = 1_024 * 1_024;

const BACKPRESSURE: Defence = {
  rule: "a stream is paused while its reader waits",
  module: "node/src/network/streams.ts",
  text: "stream.pause();",
  instead: ";",
};

export const scenarios = [
  attack({
    name: "flood-trustee",
    summary: `a trustee sends every node up to ${STALE_PER_SECOND} well-signed stale votes a second, 100 times the normal rate: honest throughput stays above 80 %, and at most the flooder loses its place`,
    measures: true,
    act: async (stage) => {
      await honestShareUnder(stage, "stale-votes", STALE_PER_SECOND);
      await stage.turnedAway(1, "stale", "rate_limited", "gossip IGNORE");
    },
  }),

  attack({
    name: "flood-new-transactions",
    summary: `a trustee opens ${LIMITS.votesPerFrameMax} transactions with each of up to ${FRAMES_PER_SECOND} sound messages a second: honest throughput stays above 80 %, and what is beyond its quota is refused`,
    measures: true,
    act: async (stage) => {
      await honestShareUnder(stage, "new-transactions", FRAMES_PER_SECOND);
      await stage.turnedAway(1, "quota");
      await quotaFills(stage, "new-");
    },
  }),

  alone({
    name: "alone-made-up-ids",
    summary: `a trustee makes up ids, and more for a node that has restarted: etcd takes ${QUOTA}, and its vote on a real id among them still counts`,
    without: [
      {
        rule: "a trustee may have opened only so many lone ids",
        module: "engine/src/trustee/voting/lone-transactions.ts",
        text: "if (this.#hasRoom(nodeId)) return true;",
        instead: "return true;",
      },
    ],
    act: async (stage) => {
      const evil = await stage.join();
      const frame = (from: number, ...real: readonly string[]) => {
        const ids = Array.from({ length: PER_FRAME }, (_, i) => `made-up-${from + i}`);
        return stage.frame(evil.key, ...[...ids, ...real].map((txId) => ({ txId })));
      };
      for (let from = 0; from < QUOTA; from += PER_FRAME) await stage.strike(evil, [frame(from)]);
      await quotaFills(stage, "made-up-");
      const restarted = stage.node("trustee-1");
      await evil.peer.close();
      await restarted.stop();
      await restarted.start();
      await stage.vote(TARGET, stage.honest.slice(1));
      await stage.strike(await stage.join(), [frame(QUOTA, TARGET)], [restarted]);
      await stage.reached(TARGET, "claimed");
      const count = await countIds(stage, "made-up-");
      if (count > QUOTA) stage.harms.push(`etcd holds ${count} ids that one trustee made up`);
    },
  }),

  alone({
    name: "alone-repeats",
    summary:
      "a trustee signs a full frame of its recorded votes again and again, each time with a new time: each frame is dropped as a duplicate",
    without: [
      {
        rule: "a vote that repeats id, voter and value is a duplicate before any hashing",
        module: "engine/src/trustee/voting/admission.ts",
        text: "voter !== null && this.#isRepeated(vote, voter)",
        instead: "false",
      },
    ],
    act: async (stage) => {
      const evil = await stage.join();
      const votes = Array.from({ length: LIMITS.votesPerFrameMax }, (_, i) => ({
        txId: `old-${i}`,
      }));
      const publish = async (frames: number): Promise<number> => {
        for (let i = 0; i < frames; i++)
          await stage.strike(evil, [stage.frame(evil.key, ...votes)]);
        await stage.allJudged(evil);
        return await metricOf(stage.honest, "votes_received_total", { source: "gossip" });
      };
      const before = await publish(1);
      const verified = (await publish(REPEATS)) - before;
      stage.figures["votes verified meanwhile"] = verified;
      if (verified >= votes.length) stage.harms.push(`the nodes verified ${verified} votes again`);
      else await stage.turnedAway(REPEATS, "duplicate");
    },
  }),

  alone({
    name: "alone-gossip-ids",
    summary:
      "a trustee floods one node with message ids: its stream is paused, and the node votes on within its memory",
    without: [BACKPRESSURE],
    act: async (stage) => {
      await besiege(stage, [stage.key()], 22);
      const paused = await metricOf(stage.honest, "gossip_paused_seconds_total");
      stage.expect(paused > 0, "the flood never went beyond the trustee's share");
    },
  }),

  alone({
    name: "alone-outsiders",
    summary:
      "sixteen outsiders without a key dial one node again and again, to flood it with message ids: none gets in, and the node votes on within its memory",
    short: true,
    without: [
      {
        rule: "only trustees connect",
        module: "node/src/network/libp2p-gossip.ts",
        text: "return this.#authors.has(peer) && ",
        instead: "return ",
      },
      BACKPRESSURE,
    ],
    act: async (stage) => {
      const outsiders = Array.from({ length: 16 }, (_, i) => identityOf(`outsider-${i}`));
      const { admitted, refused } = await besiege(stage, outsiders, 12);
      stage.expect(admitted === 0, `outsiders were let in ${admitted} times`);
      stage.expect(refused >= outsiders.length, `outsiders were refused only ${refused} times`);
    },
  }),

  insider({
    name: "oversized",
    summary:
      "a trustee sends a message over 64 KiB, and then an RPC of 6 MiB: the message is rejected unread, the stream cut at the RPC; nobody is banned",
    act: async (stage, evil) => {
      await stage.strike(evil, [randomBytes(LIMITS.voteFrameBytesMax + 1)]);
      await stage.allJudged(evil);
      await stage.turnedAway(1, "gossip REJECT", "oversized");
      // More than any node takes in one RPC.
      evil.peer.write(framed(randomBytes(6 * MEBIBYTE)));
    },
  }),

  insider({
    name: "topic-flood",
    summary:
      "a trustee subscribes to 20,000 topics, then to as many in one RPC, and publishes on others: only the cluster's topic exists, nothing is kept, nobody is banned",
    collects: true,
    act: async (stage, evil) => {
      const before = await Promise.all(stage.honest.map((node) => heldMiB(stage, node)));
      // Long names, so that keeping them shows: the 20,000 are 20 MB, and their entries some 10 more.
      const topics = Array.from({ length: 20_000 }, (_, i) => `planted/${i}/${"x".repeat(1_000)}`);
      let sent = Infinity;
      for (let i = 0; i < topics.length; i += PER_RPC)
        sent = Math.min(sent, evil.peer.write(subscribing(topics.slice(i, i + PER_RPC))));
      stage.expect(sent === 4, `the subscriptions reached ${sent} nodes only`);
      await stage.allJudged(evil);
      const after = await Promise.all(stage.honest.map((node) => heldMiB(stage, node)));
      const grown = Math.max(...after.map((size, i) => size - before[i]!));
      stage.figures["memory grown, MiB"] = Number(grown.toFixed(1));
      stage.expect(grown <= 16, `a node holds ${grown} MiB more than before, more than 16`);
      const message = () => stage.envelop(evil.key, new Uint8Array(40));
      await evil.peer.publish(topics.slice(0, 100).map((topic) => ({ ...message(), topic })));
      evil.peer.write(subscribing(topics));
    },
  }),
];

const countIds = async (stage: Stage, prefix: string): Promise<number> =>
  (await stage.under(`transaction_status/${prefix}`)).size;

/** Waits until etcd has as many lone ids of a trustee as it takes. */
const quotaFills = (stage: Stage, prefix: string): Promise<void> =>
  stage.comes(async () => (await countIds(stage, prefix)) >= QUOTA, "the quota to be full", {
    timeoutMs: (2_000 * QUOTA) / LIMITS.authorLoneOpenings.perSecond,
  });

/** The heap that a node keeps after a full collection. It needs an attack that `collects`. */
async function heldMiB(stage: Stage, node: LocalNode): Promise<number> {
  const file = `${node.configFile}.heap`;
  await writeFile(file, "");
  process.kill(node.pid, "SIGUSR2");
  const readBytes = async (): Promise<number> => Number(await readFile(file, "utf8"));
  await stage.comes(async () => (await readBytes()) > 0, `a collection at ${node.name}`);
  return (await readBytes()) / MEBIBYTE;
}
