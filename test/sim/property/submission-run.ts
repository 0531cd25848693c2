import { type Bytes32, isLiveSlot } from "@quorate/core";
import {
  type Slot,
  StoreError,
  type SubmissionDetail,
  type SubmissionStore,
} from "@quorate/core/ports";
import {
  createMemorySubmissionStore,
  slotMayMove,
  submissionMayMove,
  submissionRows,
} from "@quorate/testkit";
import { expect } from "vitest";
import { canonical } from "./canonical.ts";
import { type Command, type Database, SENDERS, type Subject, TXS } from "./submission-commands.ts";

const ALL = 100;

/**
 * Runs the commands on the store in memory, which must keep the laws at each step. It is the model
 * for `real`: that must give the same answers, and the same to every read.
 */
export async function runSubmissions(commands: readonly Command[], real?: Database): Promise<void> {
  // The clock moves once a call, as PostgreSQL's now() does.
  let nowMs = 1_000;
  const store = createMemorySubmissionStore({
    nowMs: () => nowMs,
    faults: { before: () => void nowMs++ },
  });
  const model: Database = {
    store,
    archive: async (txId) => store.archive(txId),
    operatorLog: async () => store.operatorLog(),
  };
  const choose = subjects(store);
  let before = await readAll(model);
  for (const command of commands) {
    const subject = await choose(command);
    const answer = await command.run(model, subject).catch(asAnswer);
    const after = await readAll(model);
    for (const [at, detail] of after.details.entries())
      expectLaws(before.details[at] ?? null, detail);
    before = after;
    if (real === undefined) continue;
    const found = [await command.run(real, subject).catch(asAnswer), await readAll(real)];
    expect(withoutTimes(found), command.toString()).toEqual(withoutTimes([answer, after]));
  }
}

/** Chooses mostly a nonce that is alive; else a final one, a gap, or one that was never taken. */
function subjects(model: SubmissionStore): (command: Command) => Promise<Subject> {
  const slots = new Map<string, Slot>();
  const batches = new Set<Bytes32>();
  return async ({ sender, age, pick }) => {
    for (const each of Object.values(SENDERS))
      for (const slot of await model.liveSlots(each))
        slots.set(`${each.address} ${slot.nonce}`, slot);
    for (const { id } of await model.peekCertified(sender, ALL)) batches.add(id);
    const { leaderEpoch = 0n, nextNonce = 0n } = (await model.senderState(sender)) ?? {};
    const live = (await model.liveSlots(sender)).map(({ nonce }) => nonce);
    const all = Array.from({ length: Number(nextNonce) + 1 }, (_, i) => nextNonce - BigInt(i));
    const nonces = [...live, ...live, ...live, ...all];
    const nonce = nonces[pick % nonces.length] ?? nextNonce;
    return {
      lease: { ...sender, leaderEpoch: leaderEpoch - BigInt(age) },
      nonce,
      slot: slots.get(`${sender.address} ${nonce}`),
      batch: [...batches][pick % batches.size] ?? submissionRows.certifiedBatch([]).id,
    };
  };
}

function asAnswer(error: unknown): string {
  if (error instanceof StoreError && error.code === "REFUSED") return error.code;
  throw error;
}

async function readAll({ store, operatorLog }: Database) {
  const senders = Object.values(SENDERS);
  const pages = [await store.list({ after: null, limit: 2 })];
  for (const { next } of pages)
    if (next !== null) pages.push(await store.list({ after: next, limit: 2 }));
  return {
    pages: pages.map(({ submissions }) => submissions),
    senders: await Promise.all(senders.map((sender) => store.senderState(sender))),
    live: await Promise.all(senders.map((sender) => store.liveSlots(sender))),
    gaps: await Promise.all(senders.map((sender) => store.gaps(sender, 0n, ALL))),
    submissions: await Promise.all(TXS.map((txId) => store.get(txId))),
    details: await Promise.all(TXS.map((txId) => store.detail(txId))),
    certificates: await Promise.all(TXS.map((txId) => store.certificateOf(txId))),
    queued: await store.peekQueued(SENDERS.ann, ALL),
    certified: await store.peekCertified(SENDERS.ann, ALL),
    aborted: await store.abortedAmong(TXS),
    unsignedAborts: await store.peekAborted(ALL),
    unconfirmed: await store.unconfirmed(ALL),
    counts: await store.counts(),
    log: await operatorLog(),
  };
}

/** Two stores agree on whether there is a time, not on the time. */
function withoutTimes(value: unknown): unknown {
  return JSON.parse(JSON.stringify(canonical(value)), (key, inner: unknown) =>
    key.endsWith("Ms") ? inner !== null : inner,
  );
}

/** What needs no model: the state machines, and a live nonce behind each submission that has one. */
function expectLaws(before: SubmissionDetail | null, after: SubmissionDetail | null): void {
  if (after === null) return expect(before, "a submission is never forgotten").toBeNull();
  const { txId, value, state, nonce } = after.submission;
  const was = (before ?? after).submission;
  expect(value, `the value of ${txId}`).toBe(was.value);
  expect(submissionMayMove(was.state, state), `${txId} from ${was.state} to ${state}`).toBe(true);
  const isLive = after.slots.some((slot) => isLiveSlot(slot.state) && slot.nonce === nonce);
  if (state === "ASSIGNED" || state === "INCLUDED")
    expect(isLive, `${txId} is ${state}`).toBe(true);
  if (state === "QUEUED" || state === "CERTIFIED") expect(nonce, `${txId} is ${state}`).toBeNull();
  for (const { from, to } of after.history)
    expect(from === null || slotMayMove(from, to), `a nonce from ${from} to ${to}`).toBe(true);
}
