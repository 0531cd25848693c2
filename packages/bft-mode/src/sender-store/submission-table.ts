import {
  type Bytes32,
  type Certificate,
  certificateIdOf,
  certificateToJson,
  isOpenSubmission,
  parseEpoch,
  parseJson,
  parseWideValue,
  type ResultItem,
  readCertificate,
  SUBMISSION_MOVES,
  SUBMISSION_STATES,
  type SubmissionState,
  type TxId,
  unwrap,
} from "@quorate/core";
import type {
  CertifiedBatch,
  EnqueueOutcome,
  Hex,
  NewSubmission,
  Sender,
  SenderStore,
  Submission,
  SubmissionsPage,
  UnreadableBatch,
} from "@quorate/core/ports";
import { accountIdOf, refused, type SenderFile } from "./sender-file.ts";

/** The columns of a submission that change as its state advances. */
interface Progress {
  readonly certificate: Bytes32 | null;
  readonly account: string | null;
  readonly nonce: bigint | null;
  readonly tx_hash: Hex | null;
  readonly block_number: bigint | null;
  readonly tries: bigint;
  readonly reason: string | null;
}

/**
 * The columns that a state change needs. Reading whole rows would cost more than the update itself.
 */
export interface MovingRow {
  readonly seq: bigint;
  readonly tx_id: TxId;
  readonly state: SubmissionState;
  readonly tries: bigint;
}

interface ItemRow {
  readonly tx_id: TxId;
  readonly value: string;
}

export interface SubmissionRow extends Progress, MovingRow, ItemRow {
  readonly key: Hex;
  readonly chain_id: bigint;
  readonly epoch: bigint;
  readonly decision_revision: bigint;
  readonly queued_at_ms: bigint;
  readonly finalized_at_ms: bigint | null;
}

/** Maximum cached batches. That many full batches take 5 MB. */
const BATCHES_KEPT_MAX = 256;

/**
 * A subquery for the elements of a JSON array. Queries that use it write `+state`, which stops
 * SQLite from scanning all rows of a state through that column's index.
 */
const LISTED = "(SELECT value FROM json_each(?))";

/**
 * The queued results and their certificates. One statement moves a whole batch.
 * Every method runs inside the caller's transaction.
 */
export class SubmissionTable {
  readonly #file: SenderFile;
  readonly #nowMs: () => number;
  /**
   * Caches parsed certificates, which every poll of the live nonces reads. An id is the hash of the
   * content, so entries never go stale.
   */
  readonly #batches = new Map<Bytes32, CertifiedBatch>();

  constructor(file: SenderFile, nowMs: () => number) {
    this.#file = file;
    this.#nowMs = nowMs;
  }

  find(txId: TxId): SubmissionRow | undefined {
    return this.#select("tx_id = ?", txId)[0];
  }

  enqueue(item: NewSubmission, { chainId }: Sender): EnqueueOutcome {
    const { txId, key, value } = item;
    const inserted = this.#file.run(
      `INSERT INTO submission (tx_id, key, chain_id, value, epoch, decision_revision, queued_at_ms)
       VALUES (?, ?, ?, ?, ?, ?, ?) ON CONFLICT DO NOTHING`,
      txId,
      key,
      chainId,
      value.toString(),
      item.epoch,
      item.decisionRevision,
      this.#nowMs(),
    );
    if (inserted > 0) return { kind: "queued" };
    const row = this.find(txId);
    if (row === undefined)
      throw refused(`key ${key} belongs to another transaction id than ${txId}`);
    if (row.value === value.toString()) return { kind: "exists", state: row.state };
    if (isOpenSubmission(row.state))
      this.move([row], "QUARANTINED", { reason: `decided again, with value ${value}` });
    return { kind: "conflict", storedValue: itemOf(row).value };
  }

  /**
   * Changes the state of rows. All updates go through this method, which also clears the columns
   * that the new state does not use.
   */
  move(rows: readonly MovingRow[], state: SubmissionState, changes: Partial<Progress> = {}): void {
    for (const row of rows)
      if (state !== row.state && !SUBMISSION_MOVES[row.state].includes(state))
        throw refused(`submission ${row.tx_id} is ${row.state} and can't become ${state}`);
    const columns = {
      state,
      tx_hash: null,
      block_number: null,
      reason: null,
      finalized_at_ms: state === "FINALIZED" ? this.#nowMs() : null,
      ...changes,
      ...(state === "QUEUED" && { certificate: null }),
      ...((state === "QUEUED" || state === "CERTIFIED") && { account: null, nonce: null }),
    };
    const assignments = Object.keys(columns).map((name) => `${name} = ?`);
    this.#file.run(
      `UPDATE submission SET ${assignments.join(", ")} WHERE seq IN ${LISTED}`,
      ...Object.values(columns),
      `[${rows.map(({ seq }) => seq).join()}]`,
    );
  }

  /** Moves an open submission to a terminal state. Idempotent. */
  end(txId: TxId, state: "FINALIZED" | "QUARANTINED", changes: Partial<Progress>): void {
    const row = this.find(txId);
    if (row === undefined) throw refused(`there is no submission ${txId}`);
    if (row.state !== state) this.move([row], state, changes);
  }

  /**
   * Takes over the results that are assigned to other accounts on the sender's chain, by moving
   * them back to the state CERTIFIED.
   */
  takeOver(sender: Sender): void {
    const condition = "state IN ('ASSIGNED', 'INCLUDED') AND chain_id = ? AND account <> ?";
    this.move(this.#moving(condition, sender.chainId, accountIdOf(sender)), "CERTIFIED");
  }

  peekQueued({ chainId }: Sender, limit: number): ResultItem[] {
    const sql = `SELECT tx_id, value FROM submission WHERE state = 'QUEUED' AND chain_id = ?
      ORDER BY seq LIMIT ?`;
    return this.#file.all<ItemRow>(sql, chainId, limit).map(itemOf);
  }

  certify({ chainId }: Sender, certificate: Certificate): void {
    if (certificate.batch.kind !== "results") return;
    const id = certificateIdOf(certificate);
    const json = JSON.stringify(certificateToJson(certificate));
    this.#file.run("REPLACE INTO certificate VALUES (?, ?)", id, json);
    const items = certificate.batch.items.map(({ txId, value }) => [txId, String(value)]);
    const condition = `+state = 'QUEUED' AND chain_id = ?
      AND (tx_id, value) IN (SELECT value ->> 0, value ->> 1 FROM json_each(?))`;
    const rows = this.#moving(condition, chainId, JSON.stringify(items));
    this.move(rows, "CERTIFIED", { certificate: id });
  }

  /**
   * Aborts the listed results that are still QUEUED, which means that they have no certificate yet.
   */
  abortQueued(txIds: readonly TxId[], reason: string): void {
    const rows = this.#moving(`+state = 'QUEUED' AND tx_id IN ${LISTED}`, JSON.stringify(txIds));
    this.move(rows, "ABORTED", { reason });
  }

  batch(id: Bytes32): CertifiedBatch | UnreadableBatch {
    const known = this.#batches.get(id);
    if (known !== undefined) return known;
    const [row] = this.#file.all<{ json: string }>("SELECT json FROM certificate WHERE id = ?", id);
    const read = parseJson(row?.json ?? "", "certificate", readCertificate);
    if (!read.ok || read.value.batch.kind !== "results") return { id, certificate: null };
    const { batch, signatures } = read.value;
    const certified = { id, certificate: { batch, signatures } };
    if (this.#batches.size >= BATCHES_KEPT_MAX) this.#batches.clear();
    this.#batches.set(id, certified);
    return certified;
  }

  peekCertified({ chainId }: Sender, limit: number): (CertifiedBatch | UnreadableBatch)[] {
    const sql = `SELECT certificate FROM submission WHERE state = 'CERTIFIED' AND chain_id = ?
      GROUP BY certificate ORDER BY min(seq) LIMIT ?`;
    const rows = this.#file.all<{ certificate: Bytes32 }>(sql, chainId, limit);
    return rows.map(({ certificate }) => this.batch(certificate));
  }

  /** The results in this certificate that are still waiting for a nonce. */
  certifiedBy(id: Bytes32): MovingRow[] {
    return this.#moving("state = 'CERTIFIED' AND certificate = ?", id);
  }

  /**
   * The open results assigned to a nonce. They are looked up by the ids in its certificate, to
   * avoid scanning the many results that wait for finality. Only an unreadable certificate needs
   * that scan.
   */
  assignedTo(account: string, nonce: bigint, certificate: Bytes32 | null): MovingRow[] {
    if (certificate === null) return [];
    const condition = "state IN ('ASSIGNED', 'INCLUDED') AND account = ? AND nonce = ?";
    const txIds = this.batch(certificate).certificate?.batch.items.map(({ txId }) => txId);
    if (txIds === undefined) return this.#moving(condition, account, nonce);
    const listed = JSON.stringify(txIds);
    return this.#moving(`+${condition} AND tx_id IN ${LISTED}`, account, nonce, listed);
  }

  list(page: Parameters<SenderStore["list"]>[0]): SubmissionsPage {
    const { states = SUBMISSION_STATES, order, after, limit } = page;
    if (after !== null && !/^\d{1,18}$/.test(after))
      throw refused(`"${after}" is not a valid page cursor`);
    const isNewestFirst = order === "newest";
    const range = isNewestFirst ? "seq < ? ORDER BY seq DESC" : "seq > ? ORDER BY seq";
    const from = BigInt(after ?? (isNewestFirst ? Number.MAX_SAFE_INTEGER : 0));
    // One range of the index for each state, so that finished rows are never scanned.
    const rows = [...new Set(states)]
      .flatMap((state) => this.#select(`state = ? AND ${range} LIMIT ?`, state, from, limit + 1))
      .sort((a, b) => Number(isNewestFirst ? b.seq - a.seq : a.seq - b.seq));
    const next = rows.length > limit ? String(rows[limit - 1]?.seq) : null;
    return { submissions: rows.slice(0, limit).map(submissionOf), next };
  }

  #select(condition: string, ...values: (string | number | bigint)[]): SubmissionRow[] {
    return this.#file.all(`SELECT * FROM submission WHERE ${condition}`, ...values);
  }

  #moving(condition: string, ...values: (string | number | bigint)[]): MovingRow[] {
    const sql = `SELECT seq, tx_id, state, tries FROM submission WHERE ${condition}`;
    return this.#file.all(sql, ...values);
  }
}

function itemOf(row: ItemRow): ResultItem {
  return { txId: row.tx_id, value: unwrap(parseWideValue(row.value)) };
}

export function submissionOf(row: SubmissionRow): Submission {
  return {
    ...itemOf(row),
    key: row.key,
    epoch: unwrap(parseEpoch(Number(row.epoch))),
    decisionRevision: row.decision_revision,
    state: row.state,
    certificate: row.certificate,
    nonce: row.nonce,
    txHash: row.tx_hash,
    blockNumber: row.block_number,
    tries: Number(row.tries),
    queuedAtMs: Number(row.queued_at_ms),
    finalizedAtMs: row.finalized_at_ms === null ? null : Number(row.finalized_at_ms),
    reason: row.reason,
    confirmedAtMs: null,
    archivedAtMs: null,
    isLost: false,
  };
}
