/** An entry of etcd's member list. */
export interface Member {
  /** The member's id in decimal, as etcd's protocol carries it. */
  readonly id: string;
  /** The member's name, which is empty until the member has started. */
  readonly name: string;
  readonly clientUrls: readonly string[];
  /** A learner receives the data, but neither votes nor serves clients. */
  readonly isLearner: boolean;
}

/** The identity that the etcd member at one address reports. */
export interface Identity {
  /** etcd's cluster id, in decimal. */
  readonly clusterId: string;
  readonly memberId: string;
  /** The cluster's members. Null if this user may not list them, or a gRPC proxy hides them. */
  readonly members: readonly Member[] | null;
  /** Whether this etcd holds the Quorate cluster's configuration. */
  readonly hasData: boolean;
}

export interface Answer {
  readonly url: string;
  readonly identity: Identity;
}

export interface Expectation {
  /** How many different addresses the settings name. */
  readonly hostCount: number;
  /** The etcd cluster that this process has used so far, or null at start-up. */
  readonly previous: Identity | null;
  /**
   * Whether the Quorate cluster is known to exist. If so, an empty etcd has lost its data and must
   * not be used.
   */
  readonly needsData: boolean;
  /** How many members etcd had when this process last used it, also before a restart. */
  readonly storedSize?: number | null;
  /** Whether a host has refused the login. So it runs, and is not merely an outdated address. */
  readonly isLoginRefused?: boolean;
}

export interface Choice {
  /** The hosts of the one etcd cluster that may be used. Empty if there is none. */
  readonly chosen: readonly Answer[];
  /**
   * The hosts that lead to another etcd cluster, and must not be used. Each reason is worded to
   * follow the host's name in a sentence.
   */
  readonly strays: readonly { readonly url: string; readonly reason: string }[];
  /**
   * Set if the chosen cluster is much smaller than the list of hosts. It is worded to follow "etcd"
   * in a sentence.
   */
  readonly doubt?: string | undefined;
}

/** The hosts that lead to one etcd cluster. */
type Cluster = readonly [Answer, ...Answer[]];

/**
 * Decides which of the etcd clusters behind the hosts may be used. A member that has lost its disk,
 * or was restored alone, can return as a cluster of its own. It would accept votes that the other
 * members never see.
 *
 * A stored cluster id could not decide this: a restore changes the id, and an etcd that is wiped
 * and started with the same flags keeps it. So a cluster is judged by its data and its size.
 */
export function chooseCluster(answers: readonly Answer[], expected: Expectation): Choice {
  const clusters = groupByCluster(answers);
  const needsData = expected.needsData || answers.some(({ identity }) => identity.hasData);
  const flawOf = (cluster: Cluster) => findFlaw(cluster, { ...expected, needsData });
  const candidates = clusters.filter((cluster) => flawOf(cluster) === null);
  const undoubted = candidates.filter((cluster) => findDoubt(cluster, expected) === undefined);
  const chosen = chooseAmong(undoubted.length > 0 ? undoubted : candidates, expected);
  const strays = clusters
    .filter((cluster) => cluster !== chosen)
    .flatMap((cluster) => {
      const flaw =
        flawOf(cluster) ??
        findDoubt(cluster, expected) ??
        "is not the cluster of a majority of etcd.hosts";
      const reason = `is in etcd cluster ${hexId(cluster[0].identity.clusterId)}, which ${flaw}`;
      return cluster.map(({ url }) => ({ url, reason }));
    });
  return { chosen: chosen ?? [], strays, doubt: chosen && findDoubt(chosen, expected) };
}

/**
 * Whether a host still matches the cluster that was chosen earlier, so that no new choice is
 * needed.
 */
export function isUnchanged(present: Identity, previous: Identity): boolean {
  return (
    present.clusterId === previous.clusterId &&
    present.hasData === previous.hasData &&
    present.members?.length === previous.members?.length
  );
}

/** An id as `etcdctl` prints it. */
export const hexId = (id: string): string => BigInt(id).toString(16);

function groupByCluster(answers: readonly Answer[]): readonly Cluster[] {
  const clusters: [Answer, ...Answer[]][] = [];
  for (const answer of answers) {
    const known = clusters.find(([first]) => areFellows(first.identity, answer.identity));
    if (known === undefined) clusters.push([answer]);
    else known.push(answer);
  }
  return clusters;
}

/**
 * Whether two members are in one cluster. Each must list the other, because `--force-new-cluster`
 * keeps the cluster id but removes all other members.
 */
function areFellows(a: Identity, b: Identity): boolean {
  return a.clusterId === b.clusterId && lists(a, b) && lists(b, a);
}

function lists({ members }: Identity, other: Identity): boolean {
  return members === null || members.some(({ id }) => id === other.memberId);
}

/**
 * Checks one candidate etcd cluster.
 * @returns why it must not be used, or null if it may be
 */
function findFlaw(cluster: Cluster, expected: Expectation): string | null {
  const { previous, needsData, storedSize, isLoginRefused } = expected;
  const [{ identity }] = cluster;
  const hasData = cluster.some((answer) => answer.identity.hasData);
  if (needsData && !hasData) return "holds none of this cluster's data";
  if (identity.members === null) return null;
  const size = identity.members.length;
  const sizeBefore = previous?.members?.length ?? 0;
  const isSameId = identity.clusterId === previous?.clusterId;
  if (isSameId && size === sizeBefore) return null;
  const doubt = findDoubt(cluster, expected);
  const knownSize = Math.max(sizeBefore, storedSize ?? 0);
  if (doubt !== undefined && size < knownSize)
    return `${doubt} and this process has seen ${knownSize} members`;
  if (doubt !== undefined && knownSize === 0 && isLoginRefused === true)
    return `${doubt} and another of them refuses the login`;
  // Also compare with the previous cluster's size, because behind a load balancer the number of
  // hosts says nothing about it.
  if (!isSameId && 2 * size < sizeBefore)
    return `has ${membersInWords(size)}, while the cluster that this process has used has ${sizeBefore}`;
  return null;
}

/**
 * Describes a cluster that accounts for fewer than half of the configured hosts. That alone is not a
 * flaw: the other hosts could be the majority of the real cluster, but also removed members, or
 * further addresses of the same members.
 */
function findDoubt(cluster: Cluster, { hostCount }: Expectation): string | undefined {
  const size = cluster[0].identity.members?.length;
  if (size === undefined || 2 * Math.max(size, cluster.length) >= hostCount) return undefined;
  return `has ${membersInWords(size)}, while etcd.hosts names ${hostCount}`;
}

const membersInWords = (size: number): string => (size === 1 ? "one member" : `${size} members`);

function chooseAmong(candidates: readonly Cluster[], expected: Expectation): Cluster | undefined {
  if (candidates.length === 1) return candidates[0];
  const inUse = candidates.filter(
    ([{ identity }]) => identity.clusterId === expected.previous?.clusterId,
  );
  if (inUse.length === 1) return inUse[0];
  return candidates.find((cluster) => 2 * cluster.length > expected.hostCount);
}
