import { type Bans, bansOf, checkBans } from "./bans.ts";
import { type Commit, checkGuards, isCommitted, possibleOrders } from "./commit-order.ts";
import type { Follower, Trace } from "./model.ts";
import { type Call, callsOf, indexBy, type Refuse, wasBefore } from "./recording.ts";
import { type Charter, votingTrace } from "./voting-trace.ts";

/** Orders of one transaction's commits that the model is asked about. More would take minutes. */
const ORDERS_MAX = 500;

/** Each transaction's commits that took effect, in etcd's order. */
export type Commits = ReadonlyMap<string, readonly Commit[]>;

/** Orders what one cluster did to etcd, and makes a trace of each transaction. */
export function tallyHistory(calls: readonly Call[], voting: Follower, refuse: Refuse) {
  const attempts = callsOf(calls, "commit");
  const charters = callsOf(calls, "readConfig");
  const epochVersions = [...new Set(charters.map(({ epochVersion }) => epochVersion))];
  const purged = new Set<string>(callsOf(calls, "drop", "purge").map(({ txId }) => txId));
  const signatures = signaturesOf(calls);
  const uses = indexBy([...signatures, ...callsOf(calls, "enqueue")], ({ txId }) => [txId]);
  const accusations = indexBy(callsOf(calls, "recordViolation"), ({ violation, outcome }) =>
    outcome === "done" && violation.type === "DOUBLE_VOTING" ? [violation.txId] : [],
  );

  /** Null where it has no record, or no process told its charter. */
  function traceOf(order: readonly Commit[], bans: Bans, wrong: Refuse): Trace | null {
    const [first] = order;
    if (first?.version === 0 && first.record === null)
      wrong(first, first.txId, "what opens a transaction writes its record");
    const charter = charters.findLast(({ epoch }) => epoch === first?.record?.epoch);
    if (first === undefined || charter === undefined) return null;
    for (const commit of order)
      for (const { nodeId } of [...commit.votes, ...commit.violations, ...commit.bans])
        if (!charter.trustees.some((one) => one.nodeId === nodeId)) {
          wrong(commit, first.txId, `only the epoch's trustees vote and are judged, not ${nodeId}`);
          return null;
        }
    return votingTrace(order, accusations(first.txId), charter, bans);
  }

  const knownBans = bansOf(calls, attempts.filter(isCommitted));
  const fits = (order: readonly Commit[]): boolean => {
    const trace = traceOf(order, knownBans, () => {});
    return trace !== null && voting.accepts(trace);
  };
  const commits = new Map<string, readonly Commit[]>();
  for (const [txId, all] of Map.groupBy(attempts, ({ txId }) => txId)) {
    const [isPurged, used] = [purged.has(txId), uses(txId).map(({ value }) => value)];
    const orders = possibleOrders({ all, isPurged, used }).take(ORDERS_MAX).toArray();
    const order = (orders.length > 1 ? orders.find(fits) : undefined) ?? orders[0] ?? [];
    checkGuards(order, isPurged, epochVersions, refuse);
    commits.set(txId, order);
  }
  checkBans(calls, refuse);
  checkSignatures(calls, signatures, commits, charters, refuse);
  const bans = bansOf(calls, [...commits.values()].flat());
  const traces = [...commits.values()].flatMap((order) => traceOf(order, bans, refuse) ?? []);
  const withoutCharter = [...commits.values()].filter(
    ([first]) => first?.record && !charters.some(({ epoch }) => epoch === first.record?.epoch),
  );
  return { commits, traces, withoutCharter: withoutCharter.length };
}

/** What trustees signed for, item by item. A value of null is an abort. */
function signaturesOf(calls: readonly Call[]) {
  const batches = new Map(callsOf(calls, "asked").map((asked) => [asked.batch, asked]));
  return callsOf(calls, "answer").flatMap((call) => {
    const batch = batches.get(call.batch);
    return batch?.items.map((item) => ({ ...item, call, batch })) ?? [];
  });
}

/** etcd and PostgreSQL each have their own name for a batch. */
const contentOf = ({ charter, items }: Call<"asked" | "certify">): string =>
  JSON.stringify([charter, items]);

function checkSignatures(
  calls: readonly Call[],
  signatures: ReturnType<typeof signaturesOf>,
  commits: Commits,
  charters: readonly Charter[],
  refuse: Refuse,
): void {
  for (const { txId, value, call } of signatures) {
    const claim = commits.get(txId)?.find(({ claims }) => claims !== null);
    if (value === null && claim) refuse(call, txId, "no abort is signed of what was claimed");
    if (value !== null && (claim?.claims !== value || wasBefore(call, claim)))
      refuse(call, txId, "a value is signed for only when the submitter has claimed it");
  }
  for (const own of Map.groupBy(signatures, (one) => `${one.call.signer} ${one.txId}`).values())
    for (const { call, txId } of own.filter(({ value }) => value !== own[0]?.value))
      refuse(call, txId, "a trustee signs one outcome for each id, a value or the abort");
  const ofId = indexBy(signatures, ({ txId }) => [txId]);
  for (const call of callsOf(calls, "certify")) {
    const charter = charters.find((one) => one.charter === call.charter);
    if (charter === undefined || call.outcome !== "done") continue;
    const signers = ofId(call.items[0]?.txId ?? "")
      .filter((one) => contentOf(one.batch) === contentOf(call) && !wasBefore(call, one.call))
      .map((one) => one.call.signer);
    const { threshold, trustees } = charter;
    const signed = trustees.filter(({ evmAddress }) => signers.includes(evmAddress)).length;
    // An abort and a result of one id can't both have enough, if each trustee signs one of the two.
    const isAbort = call.items.some(({ value }) => value === null);
    const needed = isAbort ? Math.max(threshold, trustees.length - threshold + 1) : threshold;
    const guard = `a batch is certified with ${needed} trustees' signatures, and ${signed} had signed`;
    if (signed < needed) refuse(call, `batch ${call.batch}`, guard);
  }
}
