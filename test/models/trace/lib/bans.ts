import type { Ban } from "../../../kit/hooks/steps/steps.ts";
import type { Commit } from "./commit-order.ts";
import { type Call, callsOf, type Refuse } from "./recording.ts";

/** How a revision left a peer: banned, or not any more. */
interface BanEvent {
  readonly revision: number;
  readonly ban: Ban | null;
}

/** By peer, in the order of revisions. */
export type Bans = ReadonlyMap<string, readonly BanEvent[]>;

export function bansOf(calls: readonly Call[], commits: readonly Commit[]): Bans {
  const byPeer = new Map<string, BanEvent[]>();
  const add = (peerId: string, revision: number, ban: Ban | null): void => {
    const events = byPeer.get(peerId) ?? [];
    if (!events.some((event) => event.revision === revision)) events.push({ revision, ban });
    byPeer.set(peerId, events.sort(byRevision));
  };
  for (const { bans, revision } of commits) for (const ban of bans) add(ban.peerId, revision, ban);
  for (const { peerId, revision, ban } of callsOf(calls, "watch")) add(peerId, revision, ban);
  // A listing does not say since when a ban stands. It counts only where nothing else tells.
  for (const { revision, bans } of callsOf(calls, "readBans").sort(byRevision))
    for (const ban of bans)
      if (!byPeer.get(ban.peerId)?.some((event) => event.revision <= revision))
        add(ban.peerId, revision, ban);
  // A ban for a minority vote ends with its charter, though its key stays.
  for (const { epochVersion } of callsOf(calls, "readConfig"))
    for (const [peerId, events] of byPeer) {
      const before = events.filter(({ revision }) => revision < epochVersion);
      if (before.length > 0 && before.every(({ ban }) => ban?.grade !== "PROOF"))
        add(peerId, epochVersion, null);
    }
  return byPeer;
}

const byRevision = (a: { revision: number }, b: { revision: number }): number =>
  a.revision - b.revision;

/** Each ban that the watch brought has a recorded writer. A violation and its ban say the same. */
export function checkBans(calls: readonly Call[], refuse: Refuse): void {
  const keyOf = ({ peerId, reason, grade }: Ban): string => `${peerId}/${reason}/${grade}`;
  // Whatever the call's outcome: if its reply was lost, the ban itself shows that it took effect.
  const written = new Set([
    ...callsOf(calls, "commit").flatMap(({ bans }) => bans.map(keyOf)),
    ...callsOf(calls, "recordViolation", "restoreBan").map(({ ban }) => keyOf(ban)),
  ]);
  for (const call of callsOf(calls, "watch"))
    if (call.ban !== null && !written.has(keyOf(call.ban)))
      refuse(call, call.peerId, "a step is missing: nobody recorded writing this ban");
  for (const call of callsOf(calls, "recordViolation")) {
    const { peerId, type, grade } = call.violation;
    const isSame = grade === "PROOF" && keyOf(call.ban) === `${peerId}/${type}/${grade}`;
    if (call.outcome !== "refused" && !isSame)
      refuse(call, peerId, "a ban has its own violation, of the same peer and grade");
  }
}
