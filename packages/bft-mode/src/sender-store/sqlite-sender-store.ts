import type {
  AbortOptions,
  Clock,
  FencedOutcome,
  OwnSenderStore,
  Sender,
  SenderLease,
  SenderState,
  TakeRefusal,
  TakeRequest,
} from "@quorate/core/ports";
import { AccountTable } from "./account-table.ts";
import { KEPT_ROWS, type KeptRows, pruneFinished } from "./prune.ts";
import { accountIdOf, type Durability, SenderFile } from "./sender-file.ts";
import { SlotTable } from "./slot-table.ts";
import { SubmissionTable, submissionOf } from "./submission-table.ts";

type Call = AbortOptions | undefined;

/**
 * Opens a node's `SenderStore`. Signed bytes are on disk before the sender can read them back.
 * Losing the file only wastes gas, because the undelivered results can be recovered from the
 * consensus log, and the used nonces from the chain.
 * @throws SqliteFileError, NewerFormatError
 */
export function openSenderStore(
  path: string,
  clock: Pick<Clock, "nowMs">,
  kept: KeptRows = KEPT_ROWS,
): OwnSenderStore {
  const nowMs = (): number => Math.floor(clock.nowMs());
  const file = new SenderFile(path);
  const accounts = new AccountTable(file);
  const submissions = new SubmissionTable(file, nowMs);
  const slotsOf = (sender: Sender): SlotTable =>
    new SlotTable(accountIdOf(sender), file, submissions, nowMs);

  const run = <const T>(call: Call, body: () => T): Promise<T> =>
    file.transaction("unsynced", call?.signal, body);
  const runSynced = <const T>(call: Call, body: () => T | Promise<T>): Promise<T> =>
    file.transaction("synced", call?.signal, body);

  function underLease(
    lease: SenderLease,
    call: Call,
    body: (account: SenderState) => void,
    durability: Durability = "unsynced",
  ): Promise<FencedOutcome> {
    return file.transaction(durability, call?.signal, (): FencedOutcome => {
      const account = accounts.heldBy(lease);
      if (account === null) return "fenced";
      body(account);
      return "done";
    });
  }

  function takeNonce(lease: SenderLease, request: TakeRequest): bigint | TakeRefusal {
    const account = accounts.heldBy(lease);
    if (account === null) return { kind: "fenced" };
    if (account.frozen !== null) return { kind: "frozen" };
    const nonce = account.nextNonce;
    if (request.nonce !== undefined && request.nonce !== nonce) return { kind: "nonce-moved" };
    if (slotsOf(lease).countUnmined() >= request.windowMax) return { kind: "window-full" };
    if (submissions.certifiedBy(request.batch).length === 0) return { kind: "nothing-certified" };
    accounts.raiseFloor(account, nonce + 1n);
    slotsOf(lease).reserve(nonce, request);
    return nonce;
  }

  return {
    close: () => file.close(),
    prune: (call) => run(call, () => pruneFinished(file, kept)),

    becomeLeader: (sender, floor, call) =>
      run(call, () => {
        submissions.takeOver(sender);
        return accounts.lead(sender, floor);
      }),
    isLeader: (lease, call) => run(call, () => accounts.heldBy(lease) !== null),
    senderState: (sender, call) => run(call, () => accounts.get(sender)),
    raiseFloor: (lease, floor, call) =>
      underLease(lease, call, (account) => accounts.raiseFloor(account, floor)),
    freeze: (sender, reason, call) =>
      runSynced(call, () => {
        const account = accounts.get(sender);
        if (account?.frozen === null)
          accounts.put({ ...account, frozen: { reason, sinceMs: nowMs() } });
        return account !== null;
      }),
    unfreeze: (sender, _by, call) =>
      runSynced(call, () => {
        const account = accounts.get(sender);
        if (account !== null) accounts.put({ ...account, frozen: null });
        return account !== null;
      }),

    enqueue: (items, sender, call) =>
      run(call, () => items.map((item) => submissions.enqueue(item, sender))),
    peekQueued: (sender, limit, call) => run(call, () => submissions.peekQueued(sender, limit)),
    certify: (lease, certificate, call) =>
      underLease(lease, call, () => submissions.certify(lease, certificate)),
    peekCertified: (sender, limit, call) =>
      run(call, () => submissions.peekCertified(sender, limit)),
    uncertify: (lease, id, call) =>
      underLease(lease, call, () => submissions.move(submissions.certifiedBy(id), "QUEUED")),
    markAlreadyRecorded: (lease, txId, block, call) =>
      underLease(lease, call, () => submissions.end(txId, "FINALIZED", { block_number: block })),
    quarantine: (lease, txId, reason, call) =>
      underLease(lease, call, () => submissions.end(txId, "QUARANTINED", { reason })),
    abortQueued: (txIds, reason, call) => run(call, () => submissions.abortQueued(txIds, reason)),
    list: (page, call) => run(call, () => submissions.list(page)),
    get: (txId, call) =>
      run(call, () => {
        const row = submissions.find(txId);
        return row === undefined ? null : submissionOf(row);
      }),

    assign: (lease, request, call) =>
      runSynced(call, async () => {
        const nonce = takeNonce(lease, request);
        if (typeof nonce !== "bigint") return nonce;
        const signed = await request.sign(nonce);
        slotsOf(lease).addAttempt(nonce, { ...signed, kind: "ORIGINAL" });
        return { kind: "assigned", slot: slotsOf(lease).get(nonce) };
      }),
    reserve: (lease, request, call) =>
      runSynced(call, () => {
        const nonce = takeNonce(lease, request);
        if (typeof nonce !== "bigint") return nonce;
        return { kind: "reserved", slot: slotsOf(lease).get(nonce) };
      }),
    addAttempt: (lease, nonce, attempt, call) => {
      const add = ({ nextNonce }: SenderState): void => {
        if (attempt.kind === "GAPFILL" && nonce < nextNonce) slotsOf(lease).openGap(nonce);
        slotsOf(lease).addAttempt(nonce, attempt);
      };
      return underLease(lease, call, add, "synced");
    },
    gaps: (sender, from, limit, call) =>
      run(call, () => slotsOf(sender).gaps(from, accounts.get(sender)?.nextNonce ?? 0n, limit)),
    liveSlots: (sender, call) => run(call, () => slotsOf(sender).live()),
    lastFinalNonce: (sender, call) => run(call, () => slotsOf(sender).lastFinal()),
    noteSent: (hash, _outcome, call) =>
      run(call, () => {
        file.run("UPDATE attempt SET sent_count = sent_count + 1 WHERE hash = ?", hash);
      }),
    markIncluded: (lease, nonce, inclusion, call) =>
      underLease(lease, call, () => slotsOf(lease).include(nonce, inclusion)),
    markReorged: (lease, nonce, _reason, call) =>
      underLease(lease, call, () => slotsOf(lease).reorg(nonce)),
    markFinalized: (lease, nonce, final, call) =>
      underLease(lease, call, () => slotsOf(lease).finalize(nonce, final)),
  };
}
