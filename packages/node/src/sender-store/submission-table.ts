import {
  type Bytes32,
  type Certificate,
  certificateIdOf,
  certificateToJson,
  isOpenSubmission,
  parseEpoch,
  parseJson,
  parseWideValue,
  readCertificate,
  type ResultItem,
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
} from "@quorate/ports";
import { accountIdOf, refused, type SenderFile } from "./sender-file.ts";

/** The columns that change with the state. */
interface Progress {
  readonly certificate: Bytes32 | null;
  readonly account: string | null;
  readonly nonce: bigint | null;
  readonly tx_hash: Hex | null;
  readonly block_number: bigint | null;
  readonly tries: bigint;
  readonly reason: string | null;
}

export interface SubmissionRow extends Progress {
  readonly seq: bigint;
  readonly tx_id: TxId;
  readonly key: Hex;
  readonly chain_id: bigint;
  readonly value: string;
  readonly epoch: bigint;
  readonly decision_revision: bigint;
  readonly queued_at_ms: bigint;
  readonly state: SubmissionState;
  readonly finalized_at_ms: bigint | null;
}

/** Full ones take 5 MB. */
const BATCHES_KEPT_MAX = 256;

/** The queued results and their certificates. Every method runs inside the caller's transaction. */
export class SubmissionTable {
  readonly #file: SenderFile;
  readonly #nowMs: () => number;
  /** Each look at the live nonces reads their certificates. An id is the hash of the text, so none goes stale. */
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
    const row = this.find(txId);
    if (row?.value === value.toString()) return { kind: "exists", state: row.state };
    if (row !== undefined) {
      if (isOpenSubmission(row.state))
        this.move(row, "QUARANTINED", { reason: `decided again, with value ${value}` });
      return { kind: "conflict", storedValue: itemOf(row).value };
    }
    if (this.#select("key = ?", key).length > 0)
      throw refused(`key ${key} belongs to another transaction id than ${txId}`);
    this.#file.run(
      `INSERT INTO submission (tx_id, key, chain_id, value, epoch, decision_revision, queued_at_ms)
       VALUES (?, ?, ?, ?, ?, ?, ?)`,
      txId,
      key,
      chainId,
      value.toString(),
      item.epoch,
      item.decisionRevision,
      this.#nowMs(),
    );
    return { kind: "queued" };
  }

  /** The only way in which a row changes. It clears the columns that the new state has no use for. */
  move(row: SubmissionRow, state: SubmissionState, changes: Partial<Progress> = {}): void {
    if (state !== row.state && !SUBMISSION_MOVES[row.state].includes(state))
      throw refused(`submission ${row.tx_id} is ${row.state} and can't become ${state}`);
    const next = { ...row, tx_hash: null, block_number: null, reason: null, ...changes };
    const keepsNonce = state !== "QUEUED" && state !== "CERTIFIED";
    this.#file.run(
      `UPDATE submission SET state = ?, certificate = ?, account = ?, nonce = ?, tx_hash = ?,
         block_number = ?, tries = ?, reason = ?, finalized_at_ms = ? WHERE seq = ?`,
      state,
      state === "QUEUED" ? null : next.certificate,
      keepsNonce ? next.account : null,
      keepsNonce ? next.nonce : null,
      next.tx_hash,
      next.block_number,
      next.tries,
      next.reason,
      state === "FINALIZED" ? this.#nowMs() : null,
      row.seq,
    );
  }

  /** Ends an open submission. A repetition changes nothing. */
  end(txId: TxId, state: "FINALIZED" | "QUARANTINED", changes: Partial<Progress>): void {
    const row = this.find(txId);
    if (row === undefined) throw refused(`there is no submission ${txId}`);
    if (row.state !== state) this.move(row, state, changes);
  }

  /** Frees the results under nonces of other accounts on the sender's chain. */
  takeOver(sender: Sender): void {
    const condition = "state IN ('ASSIGNED', 'INCLUDED') AND chain_id = ? AND account <> ?";
    for (const row of this.#select(condition, sender.chainId, accountIdOf(sender)))
      this.move(row, "CERTIFIED");
  }

  peekQueued({ chainId }: Sender, limit: number): ResultItem[] {
    const condition = "state = 'QUEUED' AND chain_id = ? ORDER BY seq LIMIT ?";
    return this.#select(condition, chainId, limit).map(itemOf);
  }

  certify({ chainId }: Sender, certificate: Certificate): void {
    if (certificate.batch.kind !== "results") return;
    const id = certificateIdOf(certificate);
    const json = JSON.stringify(certificateToJson(certificate));
    this.#file.run("REPLACE INTO certificate VALUES (?, ?)", id, json);
    for (const { txId, value } of certificate.batch.items) {
      const row = this.find(txId);
      const isQueued = row?.state === "QUEUED" && row.chain_id === BigInt(chainId);
      if (isQueued && row.value === value.toString())
        this.move(row, "CERTIFIED", { certificate: id });
    }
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

  /** The results that wait for a nonce with this certificate. */
  certifiedBy(id: Bytes32): SubmissionRow[] {
    return this.#select("state = 'CERTIFIED' AND certificate = ?", id);
  }

  /** The open results under a nonce. */
  assignedTo(account: string, nonce: bigint): SubmissionRow[] {
    const condition = "state IN ('ASSIGNED', 'INCLUDED') AND account = ? AND nonce = ?";
    return this.#select(condition, account, nonce);
  }

  list(page: Parameters<SenderStore["list"]>[0]): SubmissionsPage {
    const { states = SUBMISSION_STATES, order, after, limit } = page;
    if (after !== null && !/^\d{1,18}$/.test(after)) throw refused(`no page begins at "${after}"`);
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
}

function itemOf(row: SubmissionRow): ResultItem {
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
  };
}
