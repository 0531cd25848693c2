import type { StepBatch } from "../../hooks/steps/step.ts";
import type { Refusal } from "./refusal.ts";
import type { Spot, Tape } from "./tape.ts";

export const FIXTURES = ["consensus", "double-vote", "silent", "foreign"] as const;

/** One kind of wrong step, and how the checker has to refuse it. */
export interface Planted {
  readonly name: string;
  readonly fixture: (typeof FIXTURES)[number];
  /** @returns where the wrong step is */
  readonly plant: (tape: Tape) => Spot;
  readonly by: Refusal["by"];
  readonly guard: RegExp;
}

export const PLANTED: readonly Planted[] = [
  {
    name: "a counter that counts a vote nobody gave",
    fixture: "consensus",
    plant: (tape) => {
      const second = tape.begin("etcd.commit", ({ counts }) => counts[0]?.count === 2);
      tape.edit(second, { counts: [{ value: "1", count: 3 }] });
      return second.spot;
    },
    by: "TraceVoting",
    guard: /the rules decide otherwise/,
  },
  {
    name: "THRESHOLD_REACHED with one vote too few",
    fixture: "consensus",
    plant: (tape) => {
      const opening = tape.begin("etcd.commit", ({ version }) => version === "0");
      const third = tape.begin("etcd.commit", ({ counts }) => counts[0]?.count === 3);
      const { record } = opening.line.step;
      tape.edit(third, {
        status: "THRESHOLD_REACHED",
        record: record === null ? null : { ...record, value: "1" },
      });
      return third.spot;
    },
    by: "TraceVoting",
    guard: /the rules decide otherwise.*COLLECTING.*THRESHOLD_REACHED/s,
  },
  {
    name: "a decision that is taken back",
    fixture: "consensus",
    plant: (tape) => {
      const claim = tape.begin("etcd.commit", ({ decision }) => decision !== null);
      const confirm = tape.begin("etcd.commit", ({ status }) => status === "CONFIRMED");
      const { revision } = committed(tape, claim);
      const { record } = claim.line.step;
      const later = `${BigInt(revision) + 1n}`;
      // Behind it everything goes on from here, one revision later.
      tape.edit(confirm, { version: later });
      const end = tape.endOf(confirm);
      tape.replace(end.spot, {
        ...end.line,
        outcome: { kind: "committed", revision: `${BigInt(revision) + 2n}` },
      });
      return tape.insertCall(
        tape.endOf(claim).spot,
        {
          ...claim.line.step,
          version: revision,
          status: "ABORTED_BYZANTINE",
          record: record === null ? null : { ...record, value: null, reason: "SPLIT_VOTE" },
          decision: { kind: "ABORT", value: null, reason: "SPLIT_VOTE" },
        },
        { kind: "committed", revision: later },
      );
    },
    by: "TraceVoting",
    guard: /the decision is written once/,
  },
  {
    name: "a vote that is written over",
    fixture: "consensus",
    plant: (tape) => {
      const third = tape.begin("etcd.commit", ({ counts }) => counts[0]?.count === 3);
      const second = tape.begin("etcd.commit", ({ counts }) => counts[0]?.count === 2);
      const [vote] = second.line.step.votes;
      if (vote === undefined) throw new Error("it has a vote");
      tape.edit(third, {
        votes: [{ ...vote, value: "2" }],
        counts: [{ value: "2", count: 1 }],
      });
      return third.spot;
    },
    by: "TraceVoting",
    guard: /a vote is written once/,
  },
  {
    name: "the vote of a trustee that is banned",
    fixture: "double-vote",
    plant: (tape) => {
      const opening = tape.begin("etcd.commit", ({ version }) => version === "0");
      const ban = tape.begin("etcd.commit", ({ bans }) => bans.length > 0);
      const { nodeId, peerId } = ban.line.step.bans[0] ?? {};
      if (nodeId === undefined || nodeId === null || peerId === undefined)
        throw new Error("somebody is banned");
      const late = `${BigInt(committed(tape, ban).revision) + 100n}`;
      return tape.insertCall(
        tape.endOf(ban).spot,
        {
          ...opening.line.step,
          txId: "another-tx",
          votes: [{ nodeId, peerId, epoch: 1, value: "1" }],
        },
        { kind: "committed", revision: late },
      );
    },
    by: "TraceVoting",
    guard: /no vote is recorded of a trustee that is banned/,
  },
  {
    name: "a ban without its violation",
    fixture: "double-vote",
    plant: (tape) => {
      const ban = tape.begin("etcd.commit", ({ bans }) => bans.length > 0);
      tape.edit(ban, { violations: [] });
      return ban.spot;
    },
    by: "TraceVoting",
    guard: /the rules decide otherwise/,
  },
  {
    name: "a ban that nobody is recorded to have written",
    fixture: "double-vote",
    plant: (tape) => {
      const ban = tape.begin("etcd.commit", ({ bans }) => bans.length > 0);
      const spot = tape.endOf(ban).spot;
      const [trustee] = tape.sight("config").trustees;
      if (trustee === undefined) throw new Error("there are trustees");
      const { nodeId, peerId } = trustee;
      tape.insertSight(spot, {
        what: "ban",
        revision: "9999",
        peerId,
        ban: { nodeId, peerId, reason: "MINORITY_VOTE", grade: "OPINION" },
      });
      return { ...spot, index: spot.index + 1 };
    },
    by: "order",
    guard: /nobody recorded writing this ban/,
  },
  {
    name: "a claim of what was aborted",
    fixture: "double-vote",
    plant: (tape) => {
      const abort = tape.begin("etcd.commit", ({ decision }) => decision !== null);
      const last = tape.last("etcd.commit");
      const { record } = abort.line.step;
      const { revision } = committed(tape, last);
      return tape.insertCall(
        tape.endOf(last).spot,
        {
          ...last.line.step,
          version: revision,
          votes: [],
          counts: [],
          status: "SUBMITTED",
          record: record === null ? null : { ...record, reason: null, value: "1" },
          decision: { kind: "SUBMIT", value: "1", reason: null },
        },
        { kind: "committed", revision: `${BigInt(revision) + 1n}` },
      );
    },
    by: "TraceVoting",
    guard: /only what has reached its threshold is claimed/,
  },
  {
    name: "the queueing of what was aborted",
    fixture: "double-vote",
    plant: (tape) => {
      const lead = tape.begin("pg.lead");
      const abort = tape.begin("etcd.commit", ({ decision }) => decision !== null);
      return tape.insertCall(
        tape.endOf(lead).spot,
        {
          op: "pg.enqueue",
          txId: abort.line.step.txId,
          value: "1",
          decisionRevision: committed(tape, abort).revision,
        },
        { kind: "enqueued", as: "queued", state: null },
      );
    },
    by: "order",
    guard: /only what etcd's write-once decision says is queued/,
  },
  {
    name: "a claim before the settle window is over",
    fixture: "silent",
    plant: (tape) => {
      const claim = tape.begin("etcd.commit", ({ decision }) => decision !== null);
      const reached = tape.begin("etcd.commit", ({ status }) => status === "THRESHOLD_REACHED");
      tape.replace(claim.spot, { ...claim.line, at: reached.line.at + 100_000 });
      return claim.spot;
    },
    by: "TraceVoting",
    guard: /a claim waits for the settle window/,
  },
  {
    name: "silence that is judged before its deadline",
    fixture: "silent",
    plant: (tape) => {
      const opening = tape.begin("etcd.commit", ({ version }) => version === "0");
      const judging = tape.begin("etcd.commit", ({ record }) => (record?.absent ?? null) !== null);
      tape.replace(judging.spot, { ...judging.line, at: opening.line.at + 100_000 });
      return judging.spot;
    },
    by: "TraceVoting",
    guard: /silence is judged once the deadline has passed/,
  },
  {
    name: "a commit on a snapshot that was no longer the newest",
    fixture: "consensus",
    plant: (tape) => {
      const opening = tape.begin("etcd.commit", ({ version }) => version === "0");
      const third = tape.begin("etcd.commit", ({ counts }) => counts[0]?.count === 3);
      tape.edit(third, { version: committed(tape, opening).revision });
      return third.spot;
    },
    by: "order",
    guard: /the status key's guard/,
  },
  {
    name: "a second live nonce of one result",
    fixture: "consensus",
    plant: (tape) => {
      const taking = tape.begin("pg.assign");
      const end = tape.endOf(taking);
      const { outcome } = end.line;
      if (outcome.kind !== "taken") throw new Error("it took a nonce");
      const [attempt] = outcome.slot.attempts;
      if (attempt === undefined) throw new Error("it has an attempt");
      const other = { ...attempt, hash: `0x${"ab".repeat(32)}`, bytes: "cd".repeat(32) };
      return tape.insertCall(end.spot, taking.line.step, {
        kind: "taken",
        slot: { ...outcome.slot, nonce: "1", attempts: [other] },
      });
    },
    by: "TraceSubmission",
    guard: /it has no other live nonce/,
  },
  {
    name: "a send before the assignment was committed",
    fixture: "consensus",
    plant: (tape) => {
      const taking = tape.begin("pg.assign");
      const sending = tape.begin("chain.send");
      return tape.moveBehind(taking.spot, sending.spot, tape.endOf(sending).spot);
    },
    by: "order",
    guard: /only bytes that are known to be committed are sent/,
  },
  {
    name: "bytes that nobody stored",
    fixture: "consensus",
    plant: (tape) => {
      const sending = tape.begin("chain.send");
      tape.edit(sending, { bytes: "ef".repeat(32) });
      return sending.spot;
    },
    by: "order",
    guard: /only stored bytes are sent/,
  },
  {
    name: "an end of a nonce that nobody saw on the chain",
    fixture: "consensus",
    plant: (tape) => {
      tape.remove(
        (line) => line.line === "saw" && line.sight.what === "receipt" && line.sight.agreed,
      );
      return tape.begin("pg.finalize").spot;
    },
    by: "TraceSubmission",
    guard: /nobody saw such a receipt or count/,
  },
  {
    name: "a result that goes again before its nonce is gone for good",
    fixture: "foreign",
    plant: (tape) => {
      tape.remove((line) => line.line === "saw" && line.sight.what === "count");
      return tape.begin("pg.finalize", ({ state }) => state === "FINALIZED_FOREIGN").spot;
    },
    by: "TraceSubmission",
    guard: /nobody saw such a receipt or count/,
  },
  {
    name: "a new nonce while the old one may still be mined",
    fixture: "foreign",
    plant: (tape) => {
      const foreign = tape.begin("pg.finalize", ({ state }) => state === "FINALIZED_FOREIGN");
      const [item] = foreign.line.step.items;
      const again = tape.last("pg.reserve", ({ batch }) =>
        tape.itemsOf(batch).some(({ txId }) => txId === item?.txId),
      );
      // While its first nonce is only sent.
      const taken = tape.begin("pg.reserve", ({ batch }) =>
        tape.itemsOf(batch).some(({ txId }) => txId === item?.txId),
      );
      const sent = tape.endOf(taken);
      const end = tape.endOf(again);
      tape.replace(again.spot, { ...again.line, at: sent.line.at + 1 });
      tape.replace(end.spot, { ...end.line, at: sent.line.at + 2 });
      return again.spot;
    },
    by: "TraceSubmission",
    guard: /it has no other live nonce/,
  },
  {
    name: "an inclusion of somebody else's transaction",
    fixture: "consensus",
    plant: (tape) => {
      const including = tape.begin("pg.include");
      tape.edit(including, { hash: `0x${"12".repeat(32)}` });
      return including.spot;
    },
    by: "order",
    guard: /an inclusion names an attempt that is stored for its nonce/,
  },
  {
    name: "a write of a leader that was deposed",
    fixture: "consensus",
    plant: (tape) => {
      const first = tape.begin("pg.lead");
      const including = tape.begin("pg.include");
      // Another process takes the lead before the first one's inclusion.
      const at = including.line.at - 2;
      tape.addRun("submitter-2.ndjson", first.spot.file, () => [
        { line: "begin", at, call: 0, step: first.line.step },
        { line: "end", at: at + 1, call: 0, outcome: { kind: "leads", lease: "2" } },
      ]);
      return including.spot;
    },
    by: "TraceSubmission",
    guard: /a later leader's epoch stands/,
  },
  {
    name: "CONFIRMED at inclusion, before finality",
    fixture: "consensus",
    plant: (tape) => {
      const including = tape.begin("pg.include");
      const confirm = tape.begin("etcd.commit", ({ status }) => status === "CONFIRMED");
      return tape.moveBehind(tape.endOf(including).spot, confirm.spot, tape.endOf(confirm).spot);
    },
    by: "TraceSubmission",
    guard: /only what is FINALIZED is confirmed/,
  },
  {
    name: "a signature for a value before it is claimed",
    fixture: "consensus",
    plant: (tape) => {
      const claim = tape.begin("etcd.commit", ({ decision }) => decision !== null);
      const signing = tape.begin("etcd.answer");
      const end = tape.endOf(signing);
      const at = claim.line.at - 1;
      tape.replace(signing.spot, { ...signing.line, at });
      tape.replace(end.spot, { ...end.line, at });
      return signing.spot;
    },
    by: "order",
    guard: /a value is signed for only when the submitter has claimed it/,
  },
  {
    name: "a signature for a claim that was lost, and came too late to be applied",
    fixture: "double-vote",
    plant: (tape) => {
      const abort = tape.begin("etcd.commit", ({ decision }) => decision !== null);
      const { step } = abort.line;
      const decision = { kind: "SUBMIT", value: "1", reason: null } as const;
      // On the revision that the abort has replaced.
      const claim = { ...step, bans: [], violations: [], status: "SUBMITTED", decision } as const;
      const outcome = { kind: "unknown", why: "TIMEOUT" } as const;
      tape.insertCall({ file: tape.file("submitter"), index: 0 }, claim, outcome);
      return signed(tape, tape.endOf(abort).spot, [{ txId: step.txId, value: "1" }]);
    },
    by: "order",
    guard: /a value is signed for only when the submitter has claimed it/,
  },
  {
    name: "a signature for the abort of what is claimed",
    fixture: "consensus",
    plant: (tape) => {
      const claim = tape.begin("etcd.commit", ({ decision }) => decision !== null);
      return signed(tape, tape.endOf(claim).spot, [{ txId: claim.line.step.txId, value: null }]);
    },
    by: "order",
    guard: /no abort is signed of what was claimed/,
  },
  {
    name: "a trustee that signs an abort, and then a value",
    fixture: "double-vote",
    plant: (tape) => {
      const abort = tape.begin("etcd.commit", ({ decision }) => decision !== null);
      const { spot } = tape.endOf(abort);
      const { txId } = abort.line.step;
      const first = signed(tape, spot, [{ txId, value: null }]);
      // Behind the end of the first signature.
      return signed(tape, { file: first.file, index: first.index + 1 }, [{ txId, value: "1" }]);
    },
    by: "order",
    guard: /a trustee signs one outcome for each id/,
  },
  {
    name: "a certificate with a signature too few",
    fixture: "consensus",
    plant: (tape) => {
      const { spot, line } = tape.begin("etcd.answer");
      tape.remove(
        (one, file) =>
          file === spot.file &&
          (one.line === "begin" || one.line === "end") &&
          one.call === line.call,
      );
      return tape.begin("pg.certify").spot;
    },
    by: "order",
    guard: /a batch is certified with 4 trustees' signatures, and 3 had signed/,
  },
  {
    name: "a nonce for what nobody has signed for",
    fixture: "consensus",
    plant: (tape) => {
      const { spot, line } = tape.begin("pg.certify");
      tape.remove(
        (one, file) =>
          file === spot.file &&
          (one.line === "begin" || one.line === "end") &&
          one.call === line.call,
      );
      return tape.begin("pg.assign").spot;
    },
    by: "TraceSubmission",
    guard: /a nonce is taken only for what is CERTIFIED/,
  },
  {
    name: "a step that is missing",
    fixture: "consensus",
    plant: (tape) => {
      const second = tape.begin("etcd.commit", ({ counts }) => counts[0]?.count === 2);
      const { call } = second.line;
      tape.remove(
        (line, file) =>
          file === second.spot.file &&
          (line.line === "begin" || line.line === "end") &&
          line.call === call,
      );
      return tape.begin("etcd.commit", ({ counts }) => counts[0]?.count === 3).spot;
    },
    by: "order",
    guard: /a step is missing/,
  },
];

/** Puts a batch behind a line, and the first trustee's signature for it. @returns where it is signed */
function signed(tape: Tape, after: Spot, items: StepBatch["items"]): Spot {
  const { charter, trustees } = tape.sight("config");
  const id = `0x${items.some(({ value }) => value === null) ? "ab" : "cd"}`;
  tape.insertSight(after, { what: "batch", batch: { id, charter, items } });
  const signer = trustees[0]?.evmAddress ?? "0x";
  const sight = { file: after.file, index: after.index + 1 };
  return tape.insertCall(sight, { op: "etcd.answer", batch: id, signer }, { kind: "done" });
}

function committed(
  tape: Tape,
  commit: Parameters<Tape["endOf"]>[0],
): { readonly revision: string } {
  const { outcome } = tape.endOf(commit).line;
  if (outcome.kind !== "committed") throw new Error("it was committed");
  return outcome;
}
