import { countVotes, type Decision, isSettled } from "@quorate/core";
import { txIdOf } from "@quorate/testkit";
import { expect, it } from "vitest";
import { type Cast, five, ON_CHAIN, outcomesOf, type Scenario, TX } from "./scenario.ts";

/**
 * Plays lines of `command → all that it does`. A command is `claim`, `confirm`, or one commit of
 * votes (`4=2`: trustee 4 votes 2) and of the `deadline`, in "tx" or in the transaction `@name`.
 */
export function play(s: Scenario, transcript: string): void {
  for (const line of transcript.trim().split("\n")) {
    const [command = "", expected] = line.split("→").map((part) => part.trim());
    if (command.startsWith("#")) continue;
    const words = command.split(" ");
    const txId = txIdOf(words.find((word) => word.startsWith("@"))?.slice(1) ?? TX);
    const casts = words.flatMap((word): Cast[] => {
      const [node, value] = word.split("=");
      return value === undefined ? [] : [[Number(node), Number(value)]];
    });
    const sweep = words.includes("deadline") ? { deadlinePassed: true, nowMs: 30_000 } : {};
    let effects: readonly string[];
    if (command === "claim") effects = [s.claim().kind].filter((kind) => kind !== "claim");
    else if (command === "confirm") effects = s.confirm() ? [] : ["no write"];
    else effects = effectsOf(s, s.cast(casts, sweep, txId));
    const unanimous = s.snapshot(txId).record?.unanimous ? " by all" : "";
    expect([s.outcome(txId) + unanimous, ...effects].join("; "), command).toBe(expected);
  }
}

/** Votes that were not RECORDED, violations with the grade of their ban, and the absent. */
function effectsOf(s: Scenario, decision: Decision): readonly string[] {
  const indexOf = (id: string): number => s.cluster.nodes.findIndex(({ nodeId }) => nodeId === id);
  const refused = outcomesOf(decision).filter((kind) => kind !== "RECORDED");
  if (decision.writes === null) return [...outcomesOf(decision), "no write"];
  const { violations, bans, record } = decision.writes;
  expect(decision.writes.newVotes).toHaveLength(decision.outcomes.length - refused.length);
  for (const ban of bans) expect(s.convicted(ban.evidence)).toBe(ban.nodeId);
  const unbanned = violations.filter((v) => !bans.some((ban) => ban.evidence === v.evidence));
  expect(unbanned).toHaveLength(violations.length - bans.length);
  return [
    ...refused,
    ...bans.map(({ nodeId, reason, grade }) => `${indexOf(nodeId)} ${reason} ${grade}`),
    ...unbanned.map(({ nodeId, type }) => `${indexOf(nodeId)} ${type}`),
    ...(record?.absent ? [`absent ${record.absent.map(indexOf).join(" ") || "none"}`] : []),
  ];
}

/**
 * One test for each paragraph. Its first line is the law, and in brackets what differs from
 * `[4 of 5]` under strict-abort.
 */
export function transcripts(text: string): void {
  for (const paragraph of text.trim().split("\n\n")) {
    const [law = "", ...lines] = paragraph.trim().split("\n");
    const [, threshold = 4, trustees = 5] = /\[(\d) of (\d)/.exec(law)?.map(Number) ?? [];
    const policy = law.includes("quarantine]") ? "quarantine-and-continue" : "strict-abort";
    it(law, () => {
      const s = five({ threshold, trustees, policy });
      for (const line of lines) {
        const before = s.snapshot().votes;
        play(s, line);
        expectWhole(s, before);
      }
    });
  }
}

/** What goes without saying in a transcript. */
function expectWhole(s: Scenario, votesBefore: ReadonlyMap<string, unknown>): void {
  const { status, record, votes, violations } = s.snapshot();
  expect(Object.fromEntries(votes)).toMatchObject(Object.fromEntries(votesBefore));
  const counts = [...s.fold.counts].filter(([key]) => key.startsWith(`${TX}/`));
  expect(counts).toEqual([...countVotes(votes.values())].map(([v, n]) => [`${TX}/${v}`, n]));
  const offenders = [...violations].filter(([, all]) => [...all].join() !== "SILENT_FAILURE");
  expect(record?.offenders ?? []).toEqual(offenders.map(([nodeId]) => nodeId).sort());
  const { reason, value, chain = null } = record ?? {};
  const decision = reason ? { kind: "ABORT", reason } : { kind: "SUBMIT", value };
  expect(s.fold.decisions.get(TX)).toEqual(isSettled(status) ? decision : undefined);
  expect(chain).toEqual(status === "CONFIRMED" ? ON_CHAIN : null);
}
