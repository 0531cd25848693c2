import { askJson } from "../server.ts";

const REQUEST_TIMEOUT_MS = 1_000;

/** What one member says about the cluster. Ids are decimal strings (u64). */
export type EtcdStatus = {
  readonly memberId: string;
  readonly leaderId: string;
  readonly raftTerm: bigint;
};

const ask = <Answer>(url: string, signal: AbortSignal, body?: object) =>
  askJson<Answer>(url, AbortSignal.any([signal, AbortSignal.timeout(REQUEST_TIMEOUT_MS)]), body);

/** Whether the member answers and sees a leader. */
export const isEtcdHealthy = async (clientUrl: string, signal: AbortSignal): Promise<boolean> =>
  String((await ask<{ health: unknown }>(`${clientUrl}/health`, signal))?.health) === "true";

/** Whether the member answers its peers, with or without a leader. */
export const isEtcdAnswering = async (peerUrl: string, signal: AbortSignal): Promise<boolean> =>
  (await ask<{ etcdserver: string }>(`${peerUrl}/version`, signal))?.etcdserver !== undefined;

/** The member's view of the cluster, or null when it does not answer within a second. */
export async function readEtcdStatus(url: string, signal: AbortSignal): Promise<EtcdStatus | null> {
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
