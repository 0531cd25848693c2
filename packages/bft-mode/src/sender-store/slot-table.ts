import {
  type AttemptKind,
  type Bytes32,
  carriesBatch,
  equalBytes,
  isLiveSlot,
  SLOT_MOVES,
  type SlotState,
} from "@quorate/core";
import type {
  Attempt,
  FinalNonce,
  Hex,
  NewAttempt,
  SenderStore,
  Slot,
  TakeRequest,
} from "@quorate/core/ports";
import { IS_LIVE } from "@quorate/platform/journals";
import { refused, type SenderFile } from "./sender-file.ts";
import type { MovingRow, SubmissionTable } from "./submission-table.ts";

type Inclusion = Parameters<SenderStore["markIncluded"]>[2];
type Final = Parameters<SenderStore["markFinalized"]>[2];
type FinalItem = Final["items"][number];

interface SlotRow {
  readonly nonce: bigint;
  readonly state: SlotState;
  readonly gas_limit: bigint;
  readonly certificate: Bytes32 | null;
  /**
   * These three columns describe the last inclusion in a block. Read them only while the slot is
   * INCLUDED or final.
   */
  readonly tx_hash: Hex;
  readonly block_number: bigint;
  readonly block_hash: Hex;
}

interface AttemptRow {
  readonly hash: Hex;
  readonly account: string;
  readonly nonce: bigint;
  readonly kind: AttemptKind;
  readonly max_fee_wei: string;
  readonly tip_wei: string;
  readonly created_at_ms: bigint;
  readonly sent_count: bigint;
  readonly raw: Uint8Array;
}

/**
 * The gas limit stored for a nonce that only fills a gap. The real limit is in the signed bytes.
 */
const TRANSFER_GAS = 21_000n;
const OF_SLOT = "account = ? AND nonce = ?";

/** One account's nonces and what was signed for them. Every method runs inside the caller's transaction. */
export class SlotTable {
  readonly #account: string;
  readonly #file: SenderFile;
  readonly #submissions: SubmissionTable;
  readonly #nowMs: () => number;

  constructor(
    account: string,
    file: SenderFile,
    submissions: SubmissionTable,
    nowMs: () => number,
  ) {
    this.#account = account;
    this.#file = file;
    this.#submissions = submissions;
    this.#nowMs = nowMs;
  }

  get(nonce: bigint): Slot {
    return this.#slotOf(this.#require(nonce));
  }

  live(): Slot[] {
    return this.#liveRows().map((row) => this.#slotOf(row));
  }

  lastFinal(): FinalNonce | null {
    const sql = `SELECT nonce, block_number AS blockNumber FROM slot
      WHERE account = ? AND NOT ${IS_LIVE} ORDER BY nonce DESC LIMIT 1`;
    const [row] = this.#file.all<FinalNonce>(sql, this.#account);
    return row === undefined ? null : { ...row };
  }

  countUnmined(): number {
    return this.#liveRows().filter(({ state }) => state !== "INCLUDED").length;
  }

  gaps(from: bigint, nextNonce: bigint, limit: number): bigint[] {
    const gaps: bigint[] = [];
    // All nonces below a finalized nonce are used, even if their rows have been pruned.
    const sql = `SELECT nonce FROM slot WHERE account = ? AND NOT ${IS_LIVE} ORDER BY nonce LIMIT 1`;
    const used = this.#file.all<{ nonce: bigint }>(sql, this.#account)[0]?.nonce ?? 0n;
    for (let nonce = from > used ? from : used; nonce < nextNonce && gaps.length < limit; nonce++)
      if (this.#find(nonce) === undefined) gaps.push(nonce);
    return gaps;
  }

  reserve(nonce: bigint, { batch, gasLimit }: TakeRequest): void {
    this.#insert(nonce, "RESERVED", gasLimit, batch);
    const rows = this.#submissions.certifiedBy(batch);
    this.#submissions.move(rows, "ASSIGNED", { account: this.#account, nonce });
  }

  /** Inserts a row for a skipped nonce, unless one exists. */
  openGap(nonce: bigint): void {
    if (this.#find(nonce) === undefined) this.#insert(nonce, "SIGNED", TRANSFER_GAS, null);
  }

  addAttempt(nonce: bigint, attempt: NewAttempt): void {
    const { hash, kind, raw } = attempt;
    const [stored] = this.#file.all<AttemptRow>("SELECT * FROM attempt WHERE hash = ?", hash);
    if (stored !== undefined) {
      const isSameSlot = stored.account === this.#account && stored.nonce === nonce;
      if (isSameSlot && equalBytes(stored.raw, raw)) return;
      throw refused(`attempt ${hash} is stored with other bytes or another nonce`);
    }
    const slot = this.#require(nonce);
    if (!isLiveSlot(slot.state) || (kind === "ORIGINAL") !== (slot.state === "RESERVED"))
      throw refused(`slot ${nonce} is ${slot.state} and accepts no ${kind} attempt`);
    if (kind === "GAPFILL" && slot.certificate !== null)
      throw refused(`slot ${nonce} carries a batch and accepts no ${kind} attempt`);
    if (slot.state === "RESERVED") this.#move(slot, "SIGNED");
    this.#file.run(
      `INSERT INTO attempt (hash, account, nonce, kind, max_fee_wei, tip_wei, created_at_ms, raw)
       VALUES (?, ?, ?, ?, ?, ?, ?, ?)`,
      hash,
      this.#account,
      nonce,
      kind,
      attempt.maxFeePerGasWei.toString(),
      attempt.maxPriorityFeePerGasWei.toString(),
      this.#nowMs(),
      raw,
    );
  }

  include(nonce: bigint, { hash, blockNumber, blockHash, status }: Inclusion): void {
    const slot = this.#require(nonce);
    if (!isLiveSlot(slot.state) && slot.tx_hash === hash) return;
    const mined = this.#attempts(nonce).find((attempt) => attempt.hash === hash);
    if (mined === undefined) throw refused(`${hash} is not an open attempt of nonce ${nonce}`);
    if (slot.state !== "INCLUDED") this.#move(slot, "INCLUDED");
    const sql = `UPDATE slot SET tx_hash = ?, block_number = ?, block_hash = ? WHERE ${OF_SLOT}`;
    this.#file.run(sql, hash, blockNumber, blockHash, this.#account, nonce);
    const hasDelivered = carriesBatch(mined.kind) && status === "success";
    const place = { tx_hash: hash, block_number: blockNumber };
    if (hasDelivered) this.#submissions.move(this.#resultsOf(slot), "INCLUDED", place);
    else this.#submissions.move(this.#resultsOf(slot), "ASSIGNED");
  }

  reorg(nonce: bigint): void {
    const slot = this.#require(nonce);
    if (slot.state === "RESERVED" || slot.state === "SIGNED") return;
    this.#move(slot, "SIGNED");
    this.#submissions.move(this.#resultsOf(slot), "ASSIGNED");
  }

  /**
   * Marks a nonce as final, and updates its results. It also deletes the signed transactions,
   * because a final nonce is never sent again.
   */
  finalize(nonce: bigint, final: Final): void {
    const slot = this.#require(nonce);
    if (slot.state === final.state) return;
    const inBatch = new Set(this.#slotOf(slot).items.map(({ txId }) => txId));
    const stranger = final.items.find(({ txId }) => !inBatch.has(txId));
    if (stranger) throw refused(`submission ${stranger.txId} is not in the batch of ${nonce}`);
    this.#move(slot, final.state);
    const sql = `UPDATE slot SET block_number = coalesce(?, block_number) WHERE ${OF_SLOT}`;
    this.#file.run(sql, final.blockNumber, this.#account, nonce);
    this.#settleResults(slot, final);
    this.#file.run(`DELETE FROM attempt WHERE ${OF_SLOT}`, this.#account, nonce);
  }

  /**
   * Updates the state of a final nonce's results, with one SQL statement for each group that needs
   * the same update. Usually the whole batch is one group.
   */
  #settleResults(slot: SlotRow, final: Final): void {
    const byId = new Map(final.items.map((item) => [item.txId, item]));
    const groups = new Map<
      string,
      { readonly item: FinalItem; rows: [MovingRow, ...MovingRow[]] }
    >();
    for (const row of this.#resultsOf(slot)) {
      const item = byId.get(row.tx_id);
      if (item === undefined)
        throw refused(`no outcome was given for ${row.tx_id} in the batch of nonce ${slot.nonce}`);
      const key = `${item.outcome} ${item.outcome === "finalized" ? item.txHash : row.tries}`;
      const group = groups.get(key);
      if (group === undefined) groups.set(key, { item, rows: [row] });
      else group.rows.push(row);
    }
    const { state, blockNumber, requeuesMax } = final;
    const submissions = this.#submissions;
    const ended = `nonce ${slot.nonce} became ${state}`;
    for (const { item, rows } of groups.values()) {
      const [{ tries }] = rows;
      if (item.outcome === "finalized")
        submissions.move(rows, "FINALIZED", { tx_hash: item.txHash, block_number: blockNumber });
      else if (item.outcome === "quarantine")
        submissions.move(rows, "QUARANTINED", { reason: `found when ${ended}` });
      else if (requeuesMax === null) submissions.move(rows, "CERTIFIED");
      else if (tries < requeuesMax) submissions.move(rows, "CERTIFIED", { tries: tries + 1n });
      else {
        const reason = `${ended} without recording it, after ${tries} earlier tries`;
        submissions.move(rows, "QUARANTINED", { reason });
      }
    }
  }

  #resultsOf({ nonce, certificate }: SlotRow): MovingRow[] {
    return this.#submissions.assignedTo(this.#account, nonce, certificate);
  }

  #insert(nonce: bigint, state: SlotState, gasLimit: bigint, certificate: Bytes32 | null): void {
    const sql =
      "INSERT INTO slot (account, nonce, state, gas_limit, certificate) VALUES (?, ?, ?, ?, ?)";
    this.#file.run(sql, this.#account, nonce, state, gasLimit, certificate);
  }

  #move({ nonce, state }: SlotRow, to: SlotState): void {
    if (!SLOT_MOVES[state].includes(to))
      throw refused(`slot ${nonce} is ${state} and can't become ${to}`);
    this.#file.run(`UPDATE slot SET state = ? WHERE ${OF_SLOT}`, to, this.#account, nonce);
  }

  #find(nonce: bigint): SlotRow | undefined {
    return this.#file.all<SlotRow>(`SELECT * FROM slot WHERE ${OF_SLOT}`, this.#account, nonce)[0];
  }

  #require(nonce: bigint): SlotRow {
    const row = this.#find(nonce);
    if (row === undefined) throw refused(`nonce ${nonce} has no slot`);
    return row;
  }

  #liveRows(): SlotRow[] {
    const sql = `SELECT * FROM slot INDEXED BY live_slot WHERE account = ? AND ${IS_LIVE} ORDER BY nonce`;
    return this.#file.all(sql, this.#account);
  }

  #attempts(nonce: bigint): Attempt[] {
    const sql = `SELECT * FROM attempt WHERE ${OF_SLOT} ORDER BY seq`;
    return this.#file.all<AttemptRow>(sql, this.#account, nonce).map((row) => ({
      hash: row.hash,
      raw: row.raw,
      kind: row.kind,
      maxFeePerGasWei: BigInt(row.max_fee_wei),
      maxPriorityFeePerGasWei: BigInt(row.tip_wei),
      createdAtMs: Number(row.created_at_ms),
      sentCount: Number(row.sent_count),
    }));
  }

  #slotOf(row: SlotRow): Slot {
    const certified = row.certificate === null ? null : this.#submissions.batch(row.certificate);
    const inclusion = {
      hash: row.tx_hash,
      blockNumber: row.block_number,
      blockHash: row.block_hash,
    };
    return {
      nonce: row.nonce,
      state: row.state,
      gasLimit: row.gas_limit,
      certified,
      items: certified?.certificate?.batch.items ?? [],
      attempts: this.#attempts(row.nonce),
      included: row.state === "INCLUDED" ? inclusion : null,
    };
  }
}
