import { ask } from "../etcd/etcd-status.ts";
import type { EtcdCluster } from "../etcd/start-etcd.ts";
import { waitUntil } from "../wait-until.ts";

/** What one member says about the cluster. Ids are decimal strings (u64). */
export type EtcdStatus = {
  readonly memberId: string;
  readonly leaderId: string;
  readonly raftTerm: bigint;
};

/** Index of the member that a majority follows. Waits at most 15 s for an election. */
export async function leaderIndex({ endpoints }: Pick<EtcdCluster, "endpoints">): Promise<number> {
  let leader = -1;
  const isElected = async (asking: { signal: AbortSignal }): Promise<boolean> => {
    const statuses = endpoints.map((url) => readEtcdStatus(url, asking.signal));
    leader = electedIndex(await Promise.all(statuses)) ?? -1;
    return leader !== -1;
  };
  await waitUntil(isElected, { timeoutMs: 15_000, what: "etcd to elect a leader" });
  return leader;
}

/** The member's view of the cluster, or null when it does not answer within a second. */
async function readEtcdStatus(url: string, signal: AbortSignal): Promise<EtcdStatus | null> {
  type Answer = { header: { member_id: string }; leader: string; raftTerm: string };
  const answer = await ask<Answer>(`${url}/v3/maintenance/status`, signal, {});
  // A member without a leader leaves both fields out.
  const { header, leader = "0", raftTerm = "0" } = answer ?? {};
  return header
    ? { memberId: header.member_id, leaderId: leader, raftTerm: BigInt(raftTerm) }
    : null;
}

/**
 * Which member leads, judged from what the members say (null = no answer), or null when unknown.
 *
 * A majority of the *cluster* must name the same leader in the same term: a
 * leader that was paused still believes in itself for a moment after it wakes.
 */
export function electedIndex(statuses: ReadonlyArray<EtcdStatus | null>): number | null {
  const majority = Math.floor(statuses.length / 2) + 1;
  for (const [index, candidate] of statuses.entries()) {
    if (candidate === null || candidate.leaderId !== candidate.memberId) continue;
    const followers = statuses.filter(
      (status) => status?.leaderId === candidate.memberId && status.raftTerm === candidate.raftTerm,
    );
    if (followers.length >= majority) return index;
  }
  return null;
}
