import type { Bans } from "./bans.ts";
import type { Commit } from "./commit-order.ts";
import { type Fields, type Module, namer, numbered, type Tla, type Trace } from "./model.ts";
import { type Call, shareClock } from "./recording.ts";

const WRITTEN_ONCE = [
  ["VotesAreNew(E)", "a vote is written once: the vote's key is there already"],
  ["VotersAreNotBanned(E)", "no vote is recorded of a trustee that is banned"],
  ["DecisionIsNew(E)", "the decision is written once, and it is there already"],
] as const;

export const VOTING: Module = {
  name: "TraceVoting",
  shown: ["Stored", "bans"],
  guards: {
    claim: [
      [
        'Stored.status = "THRESHOLD_REACHED"',
        "only what has reached its threshold is claimed, and it is `Stored.status`",
      ],
      [
        "Backed(Stored, E.decision[2])",
        "a claim needs the threshold's number of recorded votes for its value, and nobody against it",
      ],
      ["Stored.unanimous \\/ settled[Tx]", "a claim waits for the settle window unless all agree"],
      ...WRITTEN_ONCE,
    ],
    confirm: WRITTEN_ONCE,
    commit: [
      ...WRITTEN_ONCE,
      [
        "due[Tx] \\/ Stored.absent # NONE \\/ E.absent = NONE",
        "silence is judged once the deadline has passed",
      ],
      [
        "FALSE",
        "the rules decide otherwise; they come to `Put(Stored, E.new, Decide(Stored, E.new, E.doubles, NeedsJudging(Tx), FALSE, bans))`, and what was written comes to `Recorded(E)`",
      ],
    ],
  },
};

export type Charter = Call<"readConfig">;

/**
 * One transaction as a trace of TraceVoting, with what others did to its trustees in between.
 * @param accusations its double votes that were recorded outside of a commit
 */
export function votingTrace(
  commits: readonly Commit[],
  accusations: readonly Call<"recordViolation">[],
  { trustees, threshold, rules }: Charter,
  bans: Bans,
): Trace {
  const steps: Trace["steps"][number][] = [];
  const [name, value] = [namer("n"), namer("v")];
  // What an equivocator signed besides the recorded value is in the evidence, and does not matter.
  const other = value("other");
  const isTrustee = (nodeId: unknown): boolean => trustees.some((one) => one.nodeId === nodeId);
  const names = (ids: readonly unknown[]): Tla => new Set(ids.filter(isTrustee).map(name));
  const grades = new Map<unknown, string>();
  const voters = new Set<string>();
  let [revision, status, isDue] = [0, "IDLE", false];
  let record: Commit["record"] = null;
  /** The commits that started the deadline's clock and the settle window. */
  let [met, reached]: (Commit | undefined)[] = [];

  /** Bans that others wrote or ended since the last commit, and before a revision. */
  function bansElsewhere(call: Call, before: number): void {
    for (const { nodeId, peerId } of trustees) {
      const last = bans.get(peerId)?.findLast((event) => event.revision < before);
      if (last === undefined || (last.revision < revision && grades.has(nodeId))) continue;
      const grade = last.ban?.grade ?? "none";
      if ((grades.get(nodeId) ?? "none") === grade) continue;
      steps.push({ call, fields: { do: "ban elsewhere", n: name(nodeId), grade } });
      grades.set(nodeId, grade);
    }
  }

  function accuse(call: Call<"recordViolation">, at: number | undefined): void {
    // A ban by opinion before it is why the trustee's votes were refused.
    if (at !== undefined) bansElsewhere(call, at);
    const n = name(call.violation.nodeId);
    for (const v of [value("accused"), other]) steps.push({ call, fields: { do: "sign", n, v } });
    steps.push({ call, fields: { do: "accuse", n } });
    grades.set(call.violation.nodeId, "PROOF");
  }

  function commit(call: Commit): void {
    const push = (fields: Fields & { do: string }): void => void steps.push({ call, fields });
    // Only times of one boot can show that a wait was too short.
    const hasWaited = (since: Commit | undefined, ms: number): boolean =>
      since !== undefined &&
      (!shareClock(since, call) || call.beganAt - since.beganAt >= ms * 1_000);
    bansElsewhere(call, call.revision);
    const [before, after] = [new Set(record?.excluded), new Set(call.record?.excluded)];
    const corrected =
      met === undefined ? before.difference(after) : before.symmetricDifference(after);
    if (rules.version >= 3 && call.record !== null && corrected.size > 0)
      push({ do: "exclude", excluded: names([...after]) });
    for (const vote of call.votes.filter(({ nodeId }) => !voters.has(nodeId))) {
      push({ do: "sign", n: name(vote.nodeId), v: value(vote.value) });
      voters.add(vote.nodeId);
    }
    const doubles = call.violations.flatMap((v) => (v.type === "DOUBLE_VOTING" ? [v.nodeId] : []));
    for (const nodeId of doubles) push({ do: "sign", n: name(nodeId), v: other });
    const lone = Math.min(threshold, Math.max(2, trustees.length - threshold + 1));
    if (voters.size >= lone) met ??= call;
    const judges =
      (call.record?.absent && !record?.absent) || call.record?.reason === "SILENT_FAILURE";
    if (judges && !isDue && hasWaited(met, rules.deadlineMs)) {
      push({ do: "due" });
      isDue = true;
    }
    if (call.claims !== null && !record?.unanimous && hasWaited(reached, rules.settleMs))
      push({ do: "settle" });
    const confirms = call.status === "CONFIRMED" && status === "SUBMITTED" && !call.votes.length;
    const abort = call.aborts === null ? null : ["ABORT", call.aborts];
    push({
      do: call.claims !== null ? "claim" : confirms ? "confirm" : "commit",
      new: new Set(call.votes.map((vote) => [name(vote.nodeId), value(vote.value)])),
      doubles: names(doubles),
      counts: new Set(call.counts.map((one) => [value(one.value), one.count])),
      status: call.status,
      record: call.record !== null,
      value: call.record?.value ? value(call.record.value) : null,
      unanimous: call.record?.unanimous ?? false,
      excluded: names(call.record?.excluded ?? []),
      absent: call.record?.absent ? names(call.record.absent) : null,
      violations: new Set(call.violations.map(({ nodeId, type }) => [name(nodeId), type])),
      decision: call.claims === null ? abort : ["SUBMIT", value(call.claims)],
      bans: new Set(call.bans.map(({ nodeId, grade }) => [name(nodeId), grade])),
    });
    for (const { nodeId, grade } of call.bans) grades.set(nodeId, grade);
    reached = call.status === "THRESHOLD_REACHED" ? (reached ?? call) : undefined;
    [revision, status, record] = [call.revision, call.status, call.record ?? record];
  }

  // An accusation stands at the revision of its ban, or else at the end. Another epoch's trustee is
  // unknown to this transaction.
  const accused = accusations
    .filter(({ violation }) => isTrustee(violation.nodeId))
    .map((call) => {
      const at = bans
        .get(call.violation.peerId)
        ?.find(({ ban }) => ban?.reason === "DOUBLE_VOTING" && ban.grade === "PROOF")?.revision;
      return { call, at, next: commits.find((one) => one.revision > (at ?? Infinity)) };
    });
  for (const next of [...commits, undefined]) {
    for (const one of accused) if (one.next === next) accuse(one.call, one.at);
    if (next !== undefined) commit(next);
  }
  const all = numbered("n", trustees.length);
  const constants = {
    Trustees: all,
    Threshold: threshold,
    Values: numbered("v", value.count()),
    // The environment chooses who signs what: no trustee is assumed to be honest.
    Byzantine: all,
    Undecided: new Set([]),
    Agreed: other,
    Policy: rules.policy,
    RulesVersion: rules.version,
    Timely: false,
    SlowNodes: false,
    Lifts: true,
    Forging: true,
    BannedBefore: new Set([]),
  };
  return { about: commits[0]?.txId ?? "", constants, steps };
}
