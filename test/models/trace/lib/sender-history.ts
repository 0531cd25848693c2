import { type Call, callsOf, indexBy, knew, type Refuse, wasBefore } from "./recording.ts";
import type { Commits } from "./tally-history.ts";

export type Lead = Call<"becomeLeader"> & { readonly lease: number };

/** A nonce as it was taken, with the results that it carries. */
export interface Slot {
  readonly call: Call<"assign" | "reserve">;
  readonly nonce: number;
  readonly txIds: readonly string[];
}

export type SenderHistory = ReturnType<typeof senderHistory>;

/** What the submitters of one account did. Refuses what the order of the record alone rules out. */
export function senderHistory(recorded: readonly Call[], commits: Commits, refuse: Refuse) {
  const leads = callsOf(recorded, "becomeLeader").filter((one): one is Lead => "lease" in one);
  const deposer = (call: Call, lease: number): Lead | undefined =>
    leads.find((later) => later.lease > lease && wasBefore(later, call));
  // PostgreSQL has refused a call without a reply that began when a later leader stood.
  const calls = recorded.filter(
    (call) => call.outcome !== "unknown" || !("lease" in call) || !deposer(call, call.lease ?? 0),
  );
  const attempts = storedAttempts(calls);
  const byBytes = new Map(attempts.map((attempt) => [attempt.bytes, attempt]));
  const receipts = indexBy(callsOf(calls, "receipt"), ({ hash }): string[] => [hash]);

  const sorted = leads.toSorted((a, b) => a.lease - b.lease);
  for (const [i, lead] of sorted.entries()) {
    const before = sorted[i - 1];
    if (before !== undefined && (before.lease === lead.lease || wasBefore(lead, before)))
      refuse(lead, `epoch ${lead.lease}`, "each lead gets an epoch that is higher than all before");
  }

  // R9 (1): the sender knew that the bytes are stored, by the store's reply or by reading them back.
  const readBack = indexBy(callsOf(calls, "liveSlots"), ({ bytes }) => [bytes]);
  for (const send of callsOf(calls, "send")) {
    const stored = byBytes.get(send.bytes);
    if (stored === undefined)
      refuse(send, "unknown bytes", "only stored bytes are sent, and nobody stored these");
    else if (![stored.call, ...readBack(send.bytes)].some((call) => knew(call, send)))
      refuse(send, `nonce ${stored.nonce}`, "only bytes that are known to be committed are sent");
  }

  const byHash = new Map(attempts.map((attempt) => [attempt.hash, attempt]));
  for (const call of callsOf(calls, "markIncluded")) {
    const { nonce, hash, blockHash } = call;
    if (byHash.get(hash)?.nonce !== nonce)
      refuse(call, `nonce ${nonce}`, "an inclusion names an attempt that is stored for its nonce");
    else if (!receipts(hash).some((seen) => knew(seen, call) && seen.blockHash === blockHash))
      refuse(call, `nonce ${nonce}`, "an inclusion rests on a receipt that was seen");
  }

  for (const call of callsOf(calls, "enqueue")) {
    const { txId, value, decisionRevision } = call;
    const first = decisionOf(commits, txId);
    if (first?.claims !== value || first.revision > decisionRevision || wasBefore(call, first))
      refuse(call, txId, "only what etcd's write-once decision says is queued, and after it");
  }

  const taken = callsOf(calls, "assign", "reserve").filter(({ outcome }) => outcome === "done");
  for (const [nonce, [, ...again]] of Map.groupBy(taken, (call) => call.nonce))
    for (const call of again) refuse(call, `nonce ${nonce}`, "a nonce is taken once");

  const slots = takenSlots(
    calls,
    (call) => byBytes.get(call.attempts?.[0]?.bytes ?? "")?.call === call,
  );
  return {
    calls,
    leads,
    deposer,
    attempts,
    byBytes,
    receipts,
    slots,
    beyond: beyondTheModel(calls),
  };
}

export const decisionOf = (commits: Commits, txId: string) =>
  commits.get(txId)?.find(({ claims, aborts }) => (claims ?? aborts) !== null);

/** All bytes that were signed and stored. Those of a call without a reply count if they were seen later. */
function storedAttempts(calls: readonly Call[]) {
  const seen = new Set([
    ...callsOf(calls, "liveSlots", "send").map(({ bytes }) => bytes),
    ...callsOf(calls, "receipt").map(({ hash }) => hash),
  ]);
  const all = callsOf(calls, "assign", "addAttempt").flatMap((call) =>
    (call.attempts ?? []).map((attempt) => ({ ...attempt, nonce: call.nonce!, call })),
  );
  // The next leader may sign the same bytes after a call without a reply. Only one was committed.
  const told = new Set(all.flatMap(({ call, bytes }) => (call.outcome === "done" ? [bytes] : [])));
  return all.filter(
    ({ call: { outcome }, bytes, hash }) =>
      outcome === "done" ||
      (outcome === "unknown" && !told.has(bytes) && (seen.has(bytes) || seen.has(hash))),
  );
}

function takenSlots(
  calls: readonly Call[],
  wasStored: (call: Slot["call"]) => boolean,
): ReadonlyMap<number, Slot> {
  const batches = new Map(callsOf(calls, "certify").map(({ batch, items }) => [batch, items]));
  const idsOf = ({ batch }: Slot["call"]): readonly string[] =>
    (batches.get(batch) ?? []).flatMap(({ txId, value }) => (value === null ? [] : [txId]));
  const slots = new Map<number, Slot>();
  for (const call of callsOf(calls, "assign", "reserve"))
    if (call.nonce !== undefined && (call.outcome === "done" || wasStored(call)))
      slots.set(call.nonce, { call, nonce: call.nonce, txIds: call.txIds ?? idsOf(call) });
  // What was signed for a nonce shows a reservation without a reply. Its final items show which.
  const lost = callsOf(calls, "reserve").filter(({ outcome }) => outcome === "unknown");
  for (const { nonce, attempts, beganAt } of callsOf(calls, "addAttempt")) {
    if (attempts[0]?.kind !== "ORIGINAL" || slots.has(nonce)) continue;
    const ends = callsOf(calls, "markFinalized").filter((end) => end.nonce === nonce);
    const final = new Set<string>(ends.flatMap(({ items }) => items.map(({ txId }) => txId)));
    const carried = (id: string): boolean => final.size === 0 || final.has(id);
    const at = lost.findIndex(
      (call) => call.beganAt <= beganAt && (final.size === 0 || idsOf(call).some(carried)),
    );
    const [call] = at < 0 ? [] : lost.splice(at, 1);
    if (call !== undefined) slots.set(nonce, { call, nonce, txIds: idsOf(call).filter(carried) });
  }
  return slots;
}

/** Results that a person or a contradiction moved: the model ends there. */
function beyondTheModel(recorded: readonly Call[]): ReadonlySet<string> {
  const calls = recorded.filter(({ outcome }) => outcome !== "refused");
  const moved = [
    ...callsOf(calls, "quarantine", "release", "markAlreadyRecorded"),
    ...callsOf(calls, "enqueue").filter(({ as }) => as && as !== "queued" && as !== "exists"),
    ...callsOf(calls, "markFinalized").flatMap(({ items }) =>
      items.filter(({ outcome }) => outcome === "quarantine"),
    ),
  ];
  return new Set(moved.map(({ txId }) => txId));
}
