import type { Charter } from "../charter/charter.ts";
import type { NodeId } from "../ids.ts";
import { hasClock } from "./clock.ts";
import { Tally } from "./compact-tally.ts";
import type { Draft } from "./draft.ts";
import type { TxRecord, TxSnapshot } from "./tally.ts";

// Rule 7: a trustee that is banned while an id is lone is excluded from that id for ever. Its votes
// and violations there count for neither threshold, deadline nor abort. Otherwise one trustee could
// abort ids that no other trustee has voted on yet, such as all attempts of a future question.

/** Whether rule 7 applies to the ids of this charter. It came with rules version 3. */
export function excludesFromLoneIds({ rules }: Charter): boolean {
  return rules.version >= 3;
}

/**
 * The trustees that the record excludes from its id. Before rules version 3 there are none, because
 * the record's list then only says whose votes are not awaited.
 */
export function excludedBy(record: TxRecord | null, charter: Charter): readonly NodeId[] {
  return record !== null && excludesFromLoneIds(charter) ? record.excluded : [];
}

/** Replaces the trustees that the id's record excludes. It changes nothing before rules version 3. */
export function withExcluded(
  snapshot: TxSnapshot,
  charter: Charter,
  excluded: readonly NodeId[],
): TxSnapshot {
  const { record } = snapshot;
  if (record === null || !excludesFromLoneIds(charter)) return snapshot;
  const isSame = record.excluded.join() === excluded.join();
  return isSame ? snapshot : { ...snapshot, record: { ...record, excluded } };
}

/**
 * Removes the votes and violations of the trustees that the id's record excludes. In etcd mode a
 * record can be forged, so verify their bans first (`Muted`).
 */
export function withoutExcluded<S extends Pick<TxSnapshot, "record" | "votes" | "violations">>(
  snapshot: S,
  charter: Charter,
): S {
  const { record, votes, violations } = snapshot;
  const excluded = excludedBy(record, charter);
  if (!excluded.some((nodeId) => votes.has(nodeId) || violations.has(nodeId))) return snapshot;
  return {
    ...snapshot,
    votes: votesWithout(Tally.of(votes), excluded),
    violations: violationsWithout(violations, excluded),
  };
}

/**
 * The draft as the other rules see it, with every excluded trustee listed, and without their votes
 * and violations. Within one commit, votes come before the bans that they cause. So a new double vote
 * excludes its trustee only if the id is still lone after the commit.
 * @param draft with the commit's votes taken
 * @param votesBefore the id's votes before the commit
 */
export function applyExclusions(draft: Draft, votesBefore: Tally): Draft {
  const { txId, snapshot, set, bans, verify, guilty } = draft;
  if (!excludesFromLoneIds(set)) return draft;
  if (bans.size === 0 && guilty.size === 0 && draft.excluded.length === 0) return draft;
  let { excluded } = draft;
  const excludeIfLone = (votes: Tally, violations: TxSnapshot["violations"]): void => {
    const all = set.trustees
      .filter(({ nodeId, peerId }) => {
        const isBanned = bans.has(peerId) || violations.get(nodeId)?.has("DOUBLE_VOTING") === true;
        return isBanned || excluded.includes(nodeId);
      })
      .map(({ nodeId }) => nodeId);
    if (all.every((nodeId) => excluded.includes(nodeId))) return;
    if (!hasClock({ txId, votes: votesWithout(votes, excluded) }, set, verify)) excluded = all;
  };
  excludeIfLone(votesBefore, snapshot.violations);
  excludeIfLone(draft.votes, guilty);
  const votes = votesWithout(draft.votes, excluded);
  return { ...draft, excluded, votes, guilty: violationsWithout(guilty, excluded) };
}

function votesWithout(votes: Tally, excluded: readonly NodeId[]): Tally {
  return votes.filter((_, nodeId) => !excluded.includes(nodeId));
}

function violationsWithout<T>(
  violations: ReadonlyMap<NodeId, T>,
  excluded: readonly NodeId[],
): Map<NodeId, T> {
  return new Map([...violations].filter(([nodeId]) => !excluded.includes(nodeId)));
}
