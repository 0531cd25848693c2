import type { Pool } from "pg";

/** Finished ids, named `${prefix}0` to `${prefix}${count - 1}`. */
export interface AgedRows {
  readonly count: number;
  /** Use another one for each call on the same schema. */
  readonly prefix: string;
  readonly value: bigint;
  readonly chainId: number;
  /** How long ago the newest id was confirmed. Each earlier one is 1 ms older. */
  readonly ageMs: number;
  /** What history believes that etcd still holds of them. */
  readonly inEtcd: "votes" | "records" | "decisions";
  /** Whether their submissions have moved to the archive. Default false. */
  readonly archived?: boolean;
  /** Votes an id in `vote_history`. Default 0. */
  readonly votes?: number;
  /** Ids under one certificate and one nonce. Default 100. */
  readonly batch?: number;
  /** The sender's address, without `0x`. By default a former account, so any chain will do. */
  readonly senderHex?: string;
}

const GIVEN = `
  CREATE TEMPORARY TABLE given ON COMMIT DROP AS
  SELECT $1::integer AS count, $2::text AS prefix, $3::numeric AS value, $4::numeric AS chain_id,
    now() - make_interval(secs => $5) AS newest_at, $6::text AS in_etcd, $7::integer AS votes,
    $8::integer AS batch, decode($9, 'hex') AS sender,
    COALESCE((SELECT next_nonce FROM sender WHERE chain_id = $4 AND address = decode($9, 'hex')), 0)
      AS first_nonce`;

const BATCHES = `
  CREATE TEMPORARY TABLE batches ON COMMIT DROP AS
  SELECT given.*, first, last, body, first_nonce + first / batch AS nonce,
    sha256(convert_to(body::text, 'UTF8')) AS hash,
    newest_at - (count - 1 - last) * interval '1 ms' AS at
  FROM given, generate_series(0, count - 1, batch) AS first, LEAST(first + batch - 1, count - 1) AS last,
    LATERAL (
      SELECT json_build_object('kind', 'results', 'items', json_agg(ARRAY[prefix || i, value::text])) AS body
      FROM generate_series(first, last) AS i) AS certified;

  INSERT INTO sender (chain_id, address, epoch, next_nonce)
    SELECT chain_id, sender, 1, max(nonce) + 1 FROM batches GROUP BY chain_id, sender
    ON CONFLICT (chain_id, address) DO UPDATE SET next_nonce = excluded.next_nonce;
  INSERT INTO certificate (id, body, created_at) SELECT hash, body, at FROM batches;
  INSERT INTO slot (chain_id, sender, nonce, state, certificate, gas_limit, block_number, block_hash,
      receipt_hash, receipt_status, epoch, reason, created_at)
    SELECT chain_id, sender, nonce, 'FINALIZED_OK', hash, 1, 1, hash, hash, 'success', 1, 'final', at
    FROM batches;
  INSERT INTO slot_history (chain_id, sender, nonce, to_state, epoch, at)
    SELECT chain_id, sender, nonce, state, 1, at
    FROM batches, unnest('{SIGNED,INCLUDED,FINALIZED_OK}'::text[]) AS state;
  INSERT INTO attempt (hash, chain_id, sender, nonce, kind, raw, max_fee, tip, epoch, created_at)
    SELECT hash, chain_id, sender, nonce, 'ORIGINAL', hash, 1, 1, 1, at FROM batches`;

const IDS = `(
  SELECT batches.*, i, prefix || i AS tx_id, at - (last - i) * interval '1 ms' AS ended_at
  FROM batches, generate_series(first, last) AS i) AS ids`;

const HISTORY = `
  INSERT INTO tombstone (tx_id, value, created_at) SELECT tx_id, value, ended_at FROM ${IDS};
  INSERT INTO transaction_history (tx_id, status, value, epoch, opened_at, record, revision,
      decided_revision, settled_at, recorded_at, votes_purged_at, purged_at)
    SELECT tx_id, 'CONFIRMED', value, 1, ended_at, '{}', 1, 1, ended_at, ended_at,
      CASE WHEN in_etcd <> 'votes' THEN ended_at END, CASE WHEN in_etcd = 'decisions' THEN ended_at END
    FROM ${IDS};
  INSERT INTO vote_history
      (tx_id, node_id, peer_id, epoch, value, signature, proof, issued_at, revision, received_at)
    SELECT tx_id, 'aged-' || n, 'aged-' || n, 1, value, hash, '{}', ended_at, 1, ended_at
    FROM ${IDS}, generate_series(1, votes) AS n`;

// Keys ascend, because an index of random ones takes several times as long to fill.
const submissionsInto = (table: string): string => `
  INSERT INTO ${table} (tx_id, seq, key, value, trustee_epoch, decision_revision, state, certificate,
      chain_id, sender, nonce, tries, queued_at, finalized_at, finalized_block, finalized_tx, confirmed_at)
    OVERRIDING SYSTEM VALUE
    SELECT tx_id, nextval('submission_seq_seq'), int4send(i) || substr(hash, 5), value, 1, 1, 'FINALIZED',
      hash, chain_id, sender, nonce, 0, ended_at, ended_at, 1, hash, ended_at
    FROM ${IDS}`;

/**
 * Fills a schema with the rows that confirmed ids leave behind, as a superuser and past the guards.
 * Their number and indexes are real. Keys, proofs, records and signed bytes are short placeholders.
 */
export async function addAgedRows(pool: Pool, rows: AgedRows): Promise<void> {
  const { count, prefix, value, chainId, ageMs, inEtcd } = rows;
  const { archived = false, votes = 0, batch = 100, senderHex = "a9".repeat(20) } = rows;
  const client = await pool.connect();
  // The pool's own limit is for the product's short statements.
  const run = (text: string, values: unknown[] = []) => {
    const query = { text, values, query_timeout: 3_600_000 };
    return client.query(query);
  };
  try {
    await run("SET statement_timeout = 0; SET jit = off; SET session_replication_role = replica");
    await run("BEGIN");
    await run(GIVEN, [
      count,
      prefix,
      value,
      chainId,
      ageMs / 1_000,
      inEtcd,
      votes,
      batch,
      senderHex,
    ]);
    await run(BATCHES);
    await run(HISTORY);
    await run(submissionsInto(archived ? "submission_archive" : "submission"));
    await run("COMMIT");
    // Autovacuum would have done this long ago, and must not do it during a measurement.
    await run(`VACUUM ANALYZE tombstone, transaction_history, vote_history, submission,
      submission_archive, certificate, slot, slot_history, attempt`);
  } finally {
    client.release(true);
  }
}
