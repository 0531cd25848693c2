import { type Call, type Refuse, shareClock } from "./recording.ts";

type Attempt = Call<"commit">;

/** A commit that took effect. If it had no reply, what follows it gives its revision. */
export type Commit = Attempt & { readonly revision: number };

export const isCommitted = (call: Attempt): call is Commit => call.revision !== undefined;

export interface Attempts {
  /** All commits of one transaction, whatever their outcome. */
  readonly all: readonly Attempt[];
  readonly isPurged: boolean;
  /** Values that were queued or signed for. Only this shows a last claim without a reply. */
  readonly used: readonly (string | null)[];
}

/**
 * Every order in which one transaction's commits can have taken effect, the likeliest first. A
 * commit is guarded on the revision of the one before it. Where the known ones leave a gap, commits
 * without a reply fill it. The record may not tell which: a run is right if one order is.
 */
export function* possibleOrders({ all, isPurged, used }: Attempts): Generator<readonly Commit[]> {
  const known = all.filter(isCommitted).sort((a, b) => a.revision - b.revision);
  // Of equal ones the earliest counts: a later one would make a wait look too short.
  const lost = all
    .filter(({ outcome }) => outcome === "unknown")
    .sort((a, b) => a.beganAt - b.beganAt);

  function* extend(
    done: readonly Commit[],
    ahead: readonly Commit[],
  ): Generator<readonly Commit[]> {
    const [next, ...rest] = ahead;
    if (next === undefined) return yield done;
    // A lone id can leave etcd undecided, and open again. Only its last life is checked.
    const mayReopen = isPurged && done.length > 0 && done.every((c) => c.status === "COLLECTING");
    if (mayReopen && next.version === 0) return yield* extend([next], rest);
    const earlier = lost.filter((one) => !shareClock(one, next) || one.beganAt <= next.beganAt);
    const ways = bridges(done.at(-1)?.revision ?? 0, next.version, earlier, [...done, ...ahead]);
    for (const way of ways) yield* extend([...done, ...way, next], rest);
    if (ways.length === 0) yield* extend([...done, next], rest);
    if (mayReopen) yield* extend([], ahead);
  }

  const isDecided = known.some(({ claims, aborts }) => (claims ?? aborts) !== null);
  const newest = known.at(-1)?.revision ?? 0;
  // Of a claim without a reply nothing but its version is known: its revision is a later one.
  const lastClaims = lost
    .filter(({ claims, version }) => claims !== null && used.includes(claims) && version >= newest)
    .map((claim) => ({ ...claim, revision: claim.version + 0.5 }));
  if (isDecided || lastClaims.length === 0) yield* extend([], known);
  else for (const claim of lastClaims) yield* extend([], [...known, claim]);
}

/** The ways from one revision to another by commits without a reply, the longest first. */
function bridges(
  from: number,
  to: number,
  lost: readonly Attempt[],
  others: readonly Attempt[],
): readonly (readonly Commit[])[] {
  if (from >= to) return from === to ? [[]] : [];
  const voters = new Set(others.flatMap(({ votes }) => votes.map(({ nodeId }) => nodeId)));
  const firsts = lost.filter(
    ({ version, votes }) => version === from && !votes.some(({ nodeId }) => voters.has(nodeId)),
  );
  const between = lost.map(({ version }) => version).filter((v) => v > from && v < to);
  const distinct = Map.groupBy(firsts, ({ votes, counts, status, record, bans }) =>
    JSON.stringify([votes, counts, status, record, bans]),
  );
  return [...distinct.values()]
    .flatMap(([first]) =>
      [...new Set([...between, to])].flatMap((revision) =>
        bridges(revision, to, lost, [...others, first!]).map((rest) => [
          { ...first!, revision },
          ...rest,
        ]),
      ),
    )
    .sort((a, b) => b.length - a.length);
}

/** The guards of etcd: on the status key, and on the charter's revision. */
export function checkGuards(
  commits: readonly Commit[],
  isPurged: boolean,
  epochVersions: readonly number[],
  refuse: Refuse,
): void {
  for (const [i, commit] of commits.entries()) {
    const { txId, version, revision, epochVersion } = commit;
    const wrong = (guard: string): void => refuse(commit, txId, guard);
    const last = commits[i - 1]?.revision ?? 0;
    if (version < last)
      wrong(`the status key's guard: it was committed on revision ${version}, not on ${last}`);
    if (version > last && !isPurged)
      wrong(`a step is missing: nobody recorded what wrote revision ${version} of the status key`);
    if (revision <= version) wrong("a commit's revision is newer than what it was guarded on");
    const newer = epochVersions.find((one) => one > epochVersion && one < revision);
    if (newer !== undefined)
      wrong(`the epoch's guard: the charter had revision ${newer}, not ${epochVersion}`);
  }
}
