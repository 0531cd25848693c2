import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { type TxId, toBase64, utf8, type VerifiedVote } from "@quorate/core";
import { keccak256, toHex } from "viem";
import {
  type Block,
  hashOf,
  signedText,
} from "../../../../packages/bft-mode/src/consensus/messages.ts";
import { TIMES } from "../../../../packages/bft-mode/src/consensus/state.ts";
import { leaderOf } from "../../../../packages/bft-mode/src/consensus/transition.ts";
import { fitPayload } from "../../../../packages/bft-mode/src/ordering/mempool/fit-payload.ts";
import { applyBlock } from "../../../../packages/bft-mode/src/ordering/replicated/apply-block.ts";
import { NO_MARKS } from "../../../../packages/bft-mode/src/ordering/replicated/clocks.ts";
import { PAYLOAD_MAX } from "../../../../packages/bft-mode/src/ordering/replicated/payload.ts";
import { confirmationBy } from "../../../sim/bft-mode/lib/signed-reports.ts";
import { openState } from "../bench/made-log.ts";
import type { DilatedCluster } from "../committee/dilated-cluster.ts";
import { within } from "../within.ts";
import { keepOrdering, type Peers, type PeersOrdering, trusting } from "./peers.ts";

const ANSWER_MS_MAX = 120_000;
/** In real time. A node that is still busy with the last block may have dropped a proposal. */
const RESEND_MS = 1_000;
const NONCE = "0".repeat(32);

/**
 * The peers propose blocks in their turns, and sign every block in its first round. They confirm
 * each result without a chain. All trustees vote alike, so no timer has to end. One copy of the state tells them what a valid block holds.
 */
export async function orderInLog(dilated: DilatedCluster, peers: Peers): Promise<PeersOrdering> {
  const { cluster } = dilated;
  const directory = join(cluster.directory, "peers");
  mkdirSync(directory);
  const { state, tally, ledger, commit } = await openState(cluster, directory);
  const node = { proposed: new Map<number, Block>(), signedHeight: 0, head: null };
  const lanes = await connect(cluster.clusterId, peers, (packet) => {
    if (packet.kind === "head") node.head = packet;
    if (packet.kind === "proposal") node.proposed.set(packet.block.height, packet.block);
    if (packet.kind === "statement" && packet.statement.type !== "PREPARE")
      node.signedHeight = packet.statement.height;
  });
  let waiting: readonly VerifiedVote[] = [];
  const unconfirmed = new Set<TxId>();

  /** These peers' signed confirmations of the results that the log has claimed. */
  const confirmationsBy = (signers: typeof lanes) => {
    const confirmed = unconfirmed
      .values()
      .filter((txId) => tally.peek(txId).snapshot.status === "SUBMITTED")
      .take(PAYLOAD_MAX.confirmed)
      .toArray();
    if (confirmed.length === 0) return [];
    const delivery = { txHash: keccak256(toHex(1)), blockNumber: "1", count: confirmed.length };
    return signers.map((lane) => confirmationBy(lane, tally, confirmed, [delivery]));
  };
  /** Every trustee sends its reports to the next two leaders. */
  const reportToNode = (height: number): void => {
    const leaders = [1, 2].map((round) => leaderOf(tally.committee, height, round));
    if (!leaders.includes(cluster.nodes[0].peerId)) return;
    for (const [i, confirmation] of confirmationsBy(lanes).entries())
      lanes[i].tell({ kind: "reports", timers: null, confirmation });
  };
  const blockBy = (proposer: string): Block => {
    const entries = {
      timeMs: dilated.wallMs(),
      state: tally.head.stateHash,
      evidence: [],
      confirmed: [],
      signed: { timers: [], confirmations: confirmationsBy(lanes.slice(0, tally.witnesses)) },
      charter: null,
    };
    const payload = fitPayload(entries, {
      pending: waiting.values().map((vote) => ({ vote, sinceMs: 0 })),
      marksBefore: () => NO_MARKS,
      limits: PAYLOAD_MAX,
      verify: trusting,
    });
    const rejoins = node.head?.standing === "rejoining" ? [node.head.nonce] : [];
    return { height: tally.head.height + 1, parent: tally.head.hash, proposer, rejoins, payload };
  };
  const statementOf = ({ peerId: from, signer }, type: string, block: Block) => {
    const one = { type, height: block.height, round: 1, hash: hashOf(block), prepared: 0, from };
    const signature = signer.sign(utf8(signedText(cluster.set.fingerprint, one)));
    return { ...one, signature: toBase64(signature) };
  };
  const signAll = (type: string, block: Block): void => {
    for (const lane of lanes)
      lane.send({ kind: "statement", statement: statementOf(lane, type, block), lock: null });
  };
  const until = async (holds: () => boolean, urge: () => void): Promise<void> => {
    const urging = setInterval(urge, RESEND_MS);
    const hasHeld = await within(ANSWER_MS_MAX, holds, { pollMs: 2 });
    clearInterval(urging);
    if (!hasHeld) throw new Error(`the node is silent at height ${tally.head.height + 1}`);
  };
  const sendHeads = (wants: boolean): void => {
    const height = tally.head.height + 1;
    for (const { send } of lanes) {
      send({ kind: "head", height, wants, standing: "signing", nonce: NONCE });
      if (node.head?.standing === "asking")
        send({ kind: "recall", nonce: node.head.nonce, height, newest: null });
    }
  };

  const order = async (): Promise<Block> => {
    const height = tally.head.height + 1;
    const leader = lanes.find(({ peerId }) => peerId === leaderOf(tally.committee, height, 1));
    reportToNode(height);
    if (leader === undefined)
      await until(
        () => node.proposed.has(height),
        () => sendHeads(true),
      );
    const block = leader ? blockBy(leader.peerId) : node.proposed.get(height);
    const propose = (): void => {
      const statement = leader && statementOf(leader, "PREPARE", block);
      leader?.send({ kind: "proposal", statement, block, changes: [], prepares: [] });
    };
    propose();
    signAll("PREPARE", block);
    if (block.rejoins.length === 0) await until(() => node.signedHeight >= height, propose);
    else node.head = null;
    signAll("COMMIT", block);
    return block;
  };
  const paceMs = Math.max(TIMES.pace, peers.frameMs);
  let steppedMs = 0;
  const step = async (): Promise<void> => {
    const isFull = waiting.length >= PAYLOAD_MAX.votes;
    if (!isFull) await dilated.sleep(steppedMs + paceMs - dilated.nowMs());
    steppedMs = dilated.nowMs();
    const cast = peers.takeVotes();
    for (const { vote } of cast) unconfirmed.add(vote.txId);
    waiting = [...waiting, ...cast].filter((vote) => tally.standingOf(vote) === "NEW");
    if (unconfirmed.size === 0 && node.head?.standing !== "rejoining") return sendHeads(false);
    const { confirmed } = applyBlock(await order(), { state, tally, ledger });
    commit();
    for (const { txId } of confirmed) unconfirmed.delete(txId);
  };
  return keepOrdering(step, () => state.db.close());
}

/** Joins the node, and opens each peer's lane for consensus. Only the first peer listens. */
async function connect(clusterId: string, peers: Peers, onPacket: (packet) => void) {
  const [notes, consensus] = ["log", "consensus"].map((name) => `/quorate/${clusterId}/${name}/1`);
  for (const [i, { peer }] of peers.all.entries()) {
    await peer.handle(notes, () => {});
    await peer.handle(consensus, (data) => {
      if (i === 0) onPacket(JSON.parse(Buffer.from(data).toString()));
    });
  }
  await peers.join();
  return await Promise.all(
    peers.all.map(async (one) => {
      const [tell, send] = await Promise.all(
        [notes, consensus].map(async (protocol) => {
          const speak = await one.peer.speak(protocol);
          return (message: object) => speak(utf8(JSON.stringify(message)));
        }),
      );
      tell({ kind: "hello", presence: peers.presenceOf(one), proposals: [] });
      return { ...one, tell, send };
    }),
  );
}
