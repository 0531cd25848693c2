import {
  assert,
  type Bytes32,
  type Certificate,
  carriesBatch,
  equalBytes,
  isLiveSlot,
  isOpenSubmission,
  type SlotState,
  type SubmissionState,
  type TxId,
  type Value,
} from "@quorate/core";
import type {
  Attempt,
  CertifiedBatch,
  EnqueueOutcome,
  FinalNonce,
  Hex,
  Loss,
  NewAttempt,
  NewSubmission,
  Sender,
  SenderLease,
  Slot,
  SlotTransition,
  Submission,
  SubmissionStore,
  TakeRequest,
} from "@quorate/core/ports";
import { type Mutable, refused } from "../stand-in.ts";
import { slotMayMove, submissionMayMove } from "./moves.ts";

type Inclusion = Parameters<SubmissionStore["markIncluded"]>[2];
type Final = Parameters<SubmissionStore["markFinalized"]>[2];

/** One line of the operator's log: what a person, or a freeze, did. */
export interface OperatorLogEntry {
  readonly atMs: number;
  readonly action: "RELEASE" | "UNFREEZE" | "FREEZE" | "LOWER";
  /** A transaction id, or `chainId/address` of a sender. */
  readonly subject: string;
  /** Null for a freeze: a program may do that, too. */
  readonly by: string | null;
  readonly reason: string;
}

export interface SenderRow {
  leaderEpoch: bigint;
  nextNonce: bigint;
  frozen: { readonly reason: string; readonly sinceMs: number } | null;
  readonly slots: Map<bigint, SlotRow>;
}

/** `txHash` and `blockNumber` are those of finality. Before it, the slot tells them. */
interface SubmissionRow extends Mutable<Omit<Submission, "nonce">> {
  readonly chainId: number;
  /** Order of arrival. */
  readonly seq: number;
  slot: SlotRow | null;
  /** Every one it ever had. */
  readonly slots: Set<SlotRow>;
}

interface SlotRow extends Mutable<Omit<Slot, "attempts">> {
  readonly attempts: Mutable<Attempt>[];
  /** `order` is that of all slots together. */
  readonly history: { readonly order: number; readonly transition: SlotTransition }[];
}

const GAPFILL_GAS_LIMIT = 21_000n;
const REOPENED = "its final block left the chain";

/** Whether the slot has not moved since it was reopened. */
export const isReopened = ({ history }: SlotRow): boolean =>
  history.at(-1)?.transition.reason === REOPENED;

export const senderKey = ({ chainId, address }: Sender): string => `${chainId}/${address}`;

/** The rows of the database in memory, and the rules by which they move. */
export class SubmissionTables {
  readonly senders = new Map<string, SenderRow>();
  /** The active ones, in order of arrival. */
  readonly submissions = new Map<TxId, SubmissionRow>();
  readonly archive = new Map<TxId, SubmissionRow>();
  /** Null: aborted before a value was queued. */
  readonly tombstones = new Map<TxId, Value | null>();
  readonly certificates = new Map<Hex, Certificate>();
  /** In the order in which they came. */
  readonly aborted = new Map<TxId, { certificate: Bytes32 | null }>();
  readonly attempts = new Map<Hex, Mutable<Attempt>>();
  /** Of active and archived submissions. */
  readonly #keys = new Set<Hex>();
  readonly #nowMs: () => number;
  #sequence = 0;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** The active submissions in one of these states, oldest first. */
  inState(states: readonly SubmissionState[], sender?: Sender): SubmissionRow[] {
    return [...this.submissions.values()].filter(
      ({ state, chainId }) => states.includes(state) && chainId === (sender?.chainId ?? chainId),
    );
  }

  /** The submission, which must be open unless it is in the state that it is asked to go to. */
  movable(txId: TxId, to: SubmissionState): SubmissionRow | null {
    const row = this.submissions.get(txId);
    if (row === undefined) throw refused(`there is no submission ${txId}`);
    if (row.state === to) return null;
    if (!isOpenSubmission(row.state)) throw refused(`submission ${txId} is ${row.state}`);
    return row;
  }

  /** @param reason of QUARANTINED and ABORTED only */
  move(row: SubmissionRow, to: SubmissionState, reason: string | null = null): void {
    assert(submissionMayMove(row.state, to), `submission may not move from ${row.state} to ${to}`);
    const needsReason = to === "QUARANTINED" || to === "ABORTED";
    assert(needsReason === (reason !== null), "exactly a quarantine and an abort have a reason");
    row.state = to;
    row.reason = reason;
    if (to === "QUEUED" || to === "CERTIFIED") row.slot = null;
    if (to === "QUEUED") row.certificate = null;
  }

  finalize(row: SubmissionRow, blockNumber: bigint | null, txHash: Hex | null): void {
    this.move(row, "FINALIZED");
    Object.assign(row, { finalizedAtMs: this.#nowMs(), blockNumber, txHash, isLost: false });
  }

  enqueue(submissions: readonly NewSubmission[], sender: Sender): readonly EnqueueOutcome[] {
    // Before anything changes: a key that stands for another id refuses the whole call.
    const owners = new Map<Hex, TxId>();
    for (const { txId, key } of submissions) {
      if (this.tombstones.has(txId)) continue;
      if (this.#keys.has(key) || (owners.get(key) ?? txId) !== txId)
        throw refused(`key ${key} belongs to another transaction id than ${txId}`);
      owners.set(key, txId);
    }
    return submissions.map((item): EnqueueOutcome => {
      const storedValue = this.tombstones.get(item.txId);
      if (storedValue === undefined) return this.#insert(item, sender);
      if (storedValue === null) return { kind: "aborted" };
      const row = this.submissions.get(item.txId);
      if (row === undefined) return { kind: "archived", storedValue };
      if (storedValue === item.value) return { kind: "exists", state: row.state };
      if (isOpenSubmission(row.state))
        this.move(row, "QUARANTINED", `decided again, with value ${item.value}`);
      return { kind: "conflict", storedValue };
    });
  }

  #insert({ txId, key, value, epoch, decisionRevision }: NewSubmission, { chainId }: Sender) {
    this.tombstones.set(txId, value);
    this.#keys.add(key);
    const given = { txId, key, value, epoch, decisionRevision, chainId };
    const unsent = { certificate: null, slot: null, txHash: null, blockNumber: null, tries: 0 };
    const open = { reason: null, finalizedAtMs: null, confirmedAtMs: null, archivedAtMs: null };
    const own = { seq: ++this.#sequence, queuedAtMs: this.#nowMs(), slots: new Set<SlotRow>() };
    const state = { state: "QUEUED", isLost: false } as const;
    this.submissions.set(txId, { ...given, ...unsent, ...open, ...own, ...state });
    return { kind: "queued" } as const;
  }

  certifiedBatch(id: Bytes32): CertifiedBatch {
    const { batch, signatures } = this.certificates.get(id) ?? {};
    assert(batch?.kind === "results" && signatures !== undefined, "results have their certificate");
    return { id, certificate: { batch, signatures } };
  }

  /** The results that wait for a nonce with this certificate. */
  waiting(sender: Sender, batch: Bytes32): readonly SubmissionRow[] {
    return this.inState(["CERTIFIED"], sender).filter(({ certificate }) => certificate === batch);
  }

  liveSlots(sender: Sender): readonly SlotRow[] {
    const slots = [...(this.senders.get(senderKey(sender))?.slots.values() ?? [])];
    return slots.filter(({ state }) => isLiveSlot(state)).sort((a, b) => Number(a.nonce - b.nonce));
  }

  /** Takes the next nonce for what waits: SIGNED with a signed transaction, or else RESERVED. */
  take(lease: SenderLease, request: TakeRequest, signed?: Omit<NewAttempt, "kind">): Slot {
    const { batch, gasLimit } = request;
    const nonce = this.#sender(lease).nextNonce++;
    const own = { nonce, gasLimit, certified: this.certifiedBatch(batch) };
    const slot = signed
      ? this.#open(lease, { ...own, state: "SIGNED" }, "assigned")
      : this.#open(lease, { ...own, state: "RESERVED" }, "reserved");
    for (const row of this.waiting(lease, batch)) {
      this.move(row, "ASSIGNED");
      row.slot = slot;
      row.slots.add(slot);
    }
    if (signed) this.#store(slot, { ...signed, kind: "ORIGINAL" });
    return slotOf(slot);
  }

  addAttempt(lease: SenderLease, nonce: bigint, attempt: NewAttempt): void {
    const { hash, kind } = attempt;
    const sender = this.#sender(lease);
    let slot = sender.slots.get(nonce);
    const stored = this.attempts.get(hash);
    if (stored !== undefined) {
      if (slot?.attempts.includes(stored) === true && equalBytes(stored.raw, attempt.raw)) return;
      throw refused(`attempt ${hash} is stored with other bytes or another nonce`);
    }
    if (slot === undefined) {
      if (kind !== "GAPFILL") throw refused(`nonce ${nonce} has no slot to add a ${kind} to`);
      if (nonce >= sender.nextNonce)
        throw refused(`nonce ${nonce} was never reserved, so it is not a gap`);
      const gap = { nonce, certified: null, gasLimit: GAPFILL_GAS_LIMIT, state: "SIGNED" } as const;
      slot = this.#open(lease, gap, "a nonce nobody used is filled");
    }
    const { state } = slot;
    if (!isLiveSlot(state)) throw refused(`slot ${nonce} is final and accepts no more attempts`);
    if ((kind === "ORIGINAL") !== (state === "RESERVED"))
      throw refused(`slot ${nonce} is ${state} and accepts no ${kind} attempt`);
    if (kind === "GAPFILL" && slot.certified !== null)
      throw refused(`slot ${nonce} carries a batch and accepts no ${kind} attempt`);
    if (state === "RESERVED") this.#moveSlot(slot, "SIGNED", lease, "signed");
    this.#store(slot, attempt);
  }

  include(lease: SenderLease, nonce: bigint, inclusion: Inclusion): void {
    const slot = this.#slot(lease, nonce);
    const { hash, blockNumber, blockHash, status } = inclusion;
    if (!isLiveSlot(slot.state)) {
      if (slot.included?.hash === hash) return;
      throw refused(`slot ${nonce} is ${slot.state} and cannot be included by ${hash}`);
    }
    const mined = slot.attempts.find((attempt) => attempt.hash === hash);
    if (mined === undefined)
      throw refused(`transaction ${hash} is not an attempt of nonce ${nonce}`);
    if (slot.included?.blockHash !== blockHash || slot.state !== "INCLUDED")
      this.#moveSlot(slot, "INCLUDED", lease, "receipt in a canonical block", blockNumber);
    slot.included = { hash, blockNumber, blockHash };
    const to = carriesBatch(mined.kind) && status === "success" ? "INCLUDED" : "ASSIGNED";
    for (const row of this.#openIn(slot)) if (row.state !== to) this.move(row, to);
  }

  reorg(lease: SenderLease, nonce: bigint, reason: string): void {
    const slot = this.#slot(lease, nonce);
    const { state } = slot;
    if (!isLiveSlot(state)) throw refused(`slot ${nonce} is ${state}, which a reorg cannot undo`);
    if (state !== "INCLUDED") return;
    this.#moveSlot(slot, "SIGNED", lease, reason);
    slot.included = null;
    for (const row of this.#openIn(slot)) if (row.state === "INCLUDED") this.move(row, "ASSIGNED");
  }

  finalizeSlot(lease: SenderLease, nonce: bigint, final: Final): void {
    const slot = this.#slot(lease, nonce);
    const { state, blockNumber, requeuesMax } = final;
    if (slot.state === state) return;
    // PostgreSQL's column is no wider.
    assert(requeuesMax === null || requeuesMax < 2 ** 31, "requeuesMax fits an int4");
    if (!isLiveSlot(slot.state) || (slot.state === "RESERVED" && state !== "FINALIZED_FOREIGN"))
      throw refused(`slot ${nonce} is ${slot.state} and cannot become ${state}`);
    for (const { txId } of final.items)
      if (!slot.items.some((item) => item.txId === txId))
        throw refused(`submission ${txId} is not in the batch of ${nonce}`);
    const moving = this.#openIn(slot).map((row) => {
      const item = final.items.findLast(({ txId }) => txId === row.txId);
      if (item === undefined)
        throw refused(`no outcome was given for ${row.txId} in the batch of nonce ${nonce}`);
      return { ...item, row };
    });
    this.#moveSlot(slot, state, lease, "final", blockNumber ?? slot.included?.blockNumber ?? null);
    const ended = `nonce ${nonce} became ${state}`;
    for (const { row, outcome, txHash } of moving) {
      const spent = `${ended} without recording it, after ${row.tries} earlier tries`;
      if (outcome === "finalized") this.finalize(row, blockNumber, txHash);
      else if (outcome === "quarantine") this.move(row, "QUARANTINED", `found when ${ended}`);
      else if (row.tries >= (requeuesMax ?? Infinity)) this.move(row, "QUARANTINED", spent);
      else {
        this.move(row, "CERTIFIED");
        if (requeuesMax !== null) row.tries += 1;
      }
    }
  }

  lastFinal(sender: Sender): FinalNonce | null {
    let last: SlotRow | null = null;
    for (const slot of this.senders.get(senderKey(sender))?.slots.values() ?? [])
      if (!isLiveSlot(slot.state) && slot.nonce > (last?.nonce ?? -1n)) last = slot;
    const blockNumber = last?.history.at(-1)?.transition.blockNumber ?? null;
    return last && { nonce: last.nonce, blockNumber };
  }

  reopen(lease: SenderLease, { fromNonce, txIds }: Loss): void {
    const { slots } = this.#sender(lease);
    for (const slot of slots.values()) {
      if (fromNonce === null || slot.nonce < fromNonce || isLiveSlot(slot.state)) continue;
      this.#setSlot(slot, slot.attempts.length > 0 ? "SIGNED" : "RESERVED", lease, REOPENED, null);
      slot.included = null;
    }
    for (const row of txIds.map((txId) => this.submissions.get(txId))) {
      if (row?.state !== "FINALIZED" || row.chainId !== lease.chainId) continue;
      const { slot } = row;
      if (slot === null || slots.get(slot.nonce) !== slot || !isLiveSlot(slot.state))
        row.slot = null;
      const unassigned = row.certificate === null ? "QUEUED" : "CERTIFIED";
      row.state = row.slot === null ? unassigned : "ASSIGNED";
      const unpaid = { finalizedAtMs: null, confirmedAtMs: null, txHash: null, blockNumber: null };
      Object.assign(row, { ...unpaid, isLost: true });
    }
  }

  #sender(lease: SenderLease): SenderRow {
    const row = this.senders.get(senderKey(lease));
    assert(row !== undefined, "a lease is checked before it is used");
    return row;
  }

  #slot(lease: SenderLease, nonce: bigint): SlotRow {
    const slot = this.#sender(lease).slots.get(nonce);
    if (slot === undefined) throw refused(`nonce ${nonce} has no slot`);
    return slot;
  }

  #openIn(slot: SlotRow): readonly SubmissionRow[] {
    return this.inState(["ASSIGNED", "INCLUDED"]).filter((row) => row.slot === slot);
  }

  #open(
    lease: SenderLease,
    own: Pick<SlotRow, "nonce" | "certified" | "gasLimit" | "state">,
    reason: string,
  ): SlotRow {
    const items = own.certified?.certificate?.batch.items ?? [];
    const slot: SlotRow = { ...own, items, attempts: [], history: [], included: null };
    this.#sender(lease).slots.set(own.nonce, slot);
    this.#moveSlot(slot, own.state, lease, reason);
    return slot;
  }

  #moveSlot(
    slot: SlotRow,
    to: SlotState,
    lease: SenderLease,
    reason: string,
    blockNumber: bigint | null = null,
  ): void {
    const isAllowed = slot.history.length === 0 || slotMayMove(slot.state, to);
    assert(isAllowed, `slot may not move from ${slot.state} to ${to}`);
    this.#setSlot(slot, to, lease, reason, blockNumber);
  }

  #setSlot(
    slot: SlotRow,
    to: SlotState,
    { leaderEpoch }: SenderLease,
    reason: string,
    blockNumber: bigint | null,
  ): void {
    const { nonce, history } = slot;
    const from = history.length === 0 ? null : slot.state;
    const transition = { nonce, from, to, leaderEpoch, blockNumber, reason, atMs: this.#nowMs() };
    history.push({ order: ++this.#sequence, transition });
    slot.state = to;
  }

  #store(slot: SlotRow, attempt: NewAttempt): void {
    const { hash, kind, maxFeePerGasWei, maxPriorityFeePerGasWei } = attempt;
    const own = { raw: Uint8Array.from(attempt.raw), createdAtMs: this.#nowMs(), sentCount: 0 };
    const row = { hash, kind, maxFeePerGasWei, maxPriorityFeePerGasWei, ...own };
    slot.attempts.push(row);
    this.attempts.set(hash, row);
  }
}

/** A copy: what a caller holds does not change when the store does. */
export function slotOf(stored: SlotRow): Slot {
  const { history: _, ...slot } = stored;
  const attempts = slot.attempts.map((row) => ({ ...row, raw: Uint8Array.from(row.raw) }));
  return { ...slot, attempts, included: slot.state === "INCLUDED" ? slot.included : null };
}

export function submissionOf(row: SubmissionRow): Submission {
  const { chainId: _chainId, seq: _seq, slots: _slots, slot, ...fields } = row;
  const included = row.state === "INCLUDED" ? slot?.included : null;
  const mined = included && { txHash: included.hash, blockNumber: included.blockNumber };
  return { ...fields, ...mined, nonce: slot?.nonce ?? null };
}
