import { decide, emptySnapshot, type TxId, type VerifiedVote } from "@quorate/core";
import { rendezvousRank } from "@quorate/engine";
import { agreeing, standInForTrustees, tallyStore } from "../cluster/trustees.ts";
import type { DilatedCluster } from "../committee/dilated-cluster.ts";
import { keepOrdering, type Peers, type PeersOrdering, trusting } from "./peers.ts";

const POLL_MS = 10;
const PRESENCE_SECONDS = 600;

/** The peers write the ids that the node does not own, and sign what the submitter asks for. */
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
  const step = async (): Promise<void> => {
    await dilated.sleep(POLL_MS);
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
