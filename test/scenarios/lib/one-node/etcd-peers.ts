import {
  decide,
  emptySnapshot,
  type TxId,
  toBase64,
  unwrap,
  type VerifiedVote,
} from "@quorate/core";
import { rendezvousRank } from "@quorate/engine";
import { cosignCheckpoint, parseRequest, rollCallBytes } from "@quorate/ledger";
import { formatNote, parseNote } from "@quorate/ledger/tlog";
import { agreeing, standInForTrustees, tallyStore } from "../cluster/trustees.ts";
import type { DilatedCluster } from "../committee/dilated-cluster.ts";
import { keepOrdering, type Peers, type PeersOrdering, trusting } from "./peers.ts";

const POLL_MS = 10;
const PRESENCE_SECONDS = 600;

/**
 * The peers write the ids that the node does not own, and sign what the submitter asks for. They
 * cosign the ledger's checkpoints without reading it.
 */
export async function orderInEtcd(dilated: DilatedCluster, peers: Peers): Promise<PeersOrdering> {
  const { cluster } = dilated;
  const { set } = cluster;
  const store = tallyStore(cluster.places.etcd, cluster.clusterId);
  await store.start();
  const { epochVersion } = await store.readConfig();
  const leaving = new AbortController();
  const announced = peers.all.map((one) =>
    store.announce(peers.presenceOf(one), PRESENCE_SECONDS, { signal: leaving.signal }),
  );
  const signers = await standInForTrustees(cluster);
  await peers.join();

  const live = set.trustees.map(({ nodeId }) => nodeId);
  const open = new Map<TxId, VerifiedVote[]>();
  const commitOf = (txId: TxId, votes: readonly VerifiedVote[]) => {
    const input = { votes, nowMs: dilated.wallMs(), deadlinePassed: false };
    const { writes } = decide(emptySnapshot(txId), input, agreeing({ set, verify: trusting }));
    return { version: 0n, writes };
  };
  let answered: string | null = null;
  const cosign = async (): Promise<void> => {
    const text = await store.readRequest();
    const request = parseRequest(text ?? "");
    if (text === answered || !request.ok) return;
    answered = text;
    const clock = { nowMs: () => dilated.wallMs() };
    const replyOf = ({ trustee, signer }) => {
      const { rollCall: word, checkpoint: asked } = request.value;
      const rollCall = word && toBase64(signer.sign(rollCallBytes(word, null)));
      const note = asked && unwrap(parseNote(asked));
      const signatures = note && [cosignCheckpoint(note.text, trustee, set, { signer, clock })];
      const checkpoint = note && formatNote({ text: note.text, signatures });
      return JSON.stringify({ checkpoint, certified: null, anchor: null, rollCall });
    };
    await Promise.all(peers.all.map((one) => store.reply(one.nodeId, replyOf(one))));
  };
  const step = async (): Promise<void> => {
    await Promise.all([dilated.sleep(POLL_MS), cosign()]);
    for (const [txId, votes] of Map.groupBy(peers.takeVotes(), ({ vote }) => vote.txId))
      open.set(txId, [...(open.get(txId) ?? []), ...votes]);
    const complete = [...open].filter(([, votes]) => votes.length === live.length);
    for (const [txId] of complete) open.delete(txId);
    const commits = complete
      .filter(([txId]) => rendezvousRank(txId, dilated.nodes[0].name, live) > 0)
      .map(([txId, votes]) => commitOf(txId, votes));
    // A conflict means that the node has written the id as a backup.
    if (commits.length > 0) await store.commit(commits, epochVersion);
  };
  return keepOrdering(step, async () => {
    leaving.abort();
    await Promise.allSettled([...announced, signers.stop()]);
    await store.stop();
  });
}
