import {
  certificateIdOf,
  certificateText,
  readCertificate,
  type TxId,
  txIdsOf,
} from "@quorate/core";
import type { SubmissionStore } from "@quorate/core/ports";
import { bytesOfHex, type Row, txIdOf } from "../row.ts";
import { lasting } from "../store-error.ts";
import type { Calls } from "./calls.ts";
import { certifiedIn } from "./rows.ts";

// A certificate's id is derived from its content, so an existing row with that id is identical.
const INSERT = `
  INSERT INTO certificate (id, body) VALUES ($1, $2) ON CONFLICT (id) DO NOTHING`;

// Locks rows in id order, to avoid deadlocks with other statements that lock them in that order.
const CERTIFY_RESULTS = `
  WITH certified AS (
    SELECT s.tx_id FROM submission s
    JOIN unnest($3::text[], $4::numeric[]) AS item (tx_id, value)
      ON item.tx_id = s.tx_id AND item.value = s.value
    WHERE s.chain_id = $1 AND s.state = 'QUEUED'
    ORDER BY s.tx_id FOR UPDATE OF s
  )
  UPDATE submission s SET state = 'CERTIFIED', certificate = $2
  FROM certified WHERE s.tx_id = certified.tx_id`;

const CERTIFY_ABORTS = `
  UPDATE aborted SET certificate = $1 WHERE tx_id = ANY ($2::text[]) AND certificate IS NULL`;

const PEEK_CERTIFIED = `
  SELECT c.id, c.body
  FROM (
    SELECT certificate, min(seq) AS first FROM submission
    WHERE chain_id = $1 AND state = 'CERTIFIED'
    GROUP BY certificate ORDER BY first LIMIT $2
  ) waiting JOIN certificate c ON c.id = waiting.certificate
  ORDER BY waiting.first`;

const UNCERTIFY = `
  WITH going_back AS (
    SELECT tx_id FROM submission
    WHERE chain_id = $1 AND certificate = $2 AND state = 'CERTIFIED'
    ORDER BY tx_id FOR UPDATE
  )
  UPDATE submission s SET state = 'QUEUED', certificate = NULL
  FROM going_back WHERE s.tx_id = going_back.tx_id`;

const CERTIFICATE_OF = `
  SELECT id, body FROM certificate WHERE body IS NOT NULL AND id IN (
    SELECT certificate FROM submission WHERE tx_id = $1
    UNION ALL SELECT certificate FROM submission_archive WHERE tx_id = $1
    UNION ALL SELECT certificate FROM aborted WHERE tx_id = $1)`;

const INSERT_TOMBSTONES = `
  INSERT INTO tombstone (tx_id, value)
  SELECT DISTINCT tx_id, NULL::numeric FROM unnest($1::text[]) AS tx_id ORDER BY tx_id
  ON CONFLICT (tx_id) DO NOTHING`;

// A queued result with a `finalized_block` was once final, and is never aborted.
const ABORT_QUEUED = `
  WITH aborting AS (
    SELECT tx_id FROM submission
    WHERE tx_id = ANY ($1::text[]) AND state = 'QUEUED' AND finalized_block IS NULL
    ORDER BY tx_id FOR UPDATE
  )
  UPDATE submission s SET state = 'ABORTED', reason = $2
  FROM aborting WHERE s.tx_id = aborting.tx_id`;

// Records ids as aborted. An id whose tombstone (its permanent "used" marker) has a value was
// queued as a result, so it counts as aborted only if that submission is ABORTED.
const INSERT_ABORTED = `
  INSERT INTO aborted (tx_id, reason)
  SELECT t.tx_id, $2 FROM tombstone t LEFT JOIN submission s USING (tx_id)
  WHERE t.tx_id = ANY ($1::text[]) AND (t.value IS NULL OR s.state = 'ABORTED')
  ORDER BY t.tx_id
  ON CONFLICT (tx_id) DO NOTHING`;

const ABORTED_AMONG = `SELECT tx_id FROM aborted WHERE tx_id = ANY ($1::text[])`;

const KNOWN_AMONG = `SELECT tx_id FROM tombstone WHERE tx_id = ANY ($1::text[])`;

const PEEK_ABORTED = `
  SELECT tx_id FROM aborted WHERE certificate IS NULL ORDER BY created_at, tx_id LIMIT $1`;

/** The store's calls for certificates of results and of aborts. */
export function certificateCalls(db: Calls) {
  return {
    certify: (lease, certificate, options) =>
      db.fenced(lease, options, async (tx) => {
        const { batch } = certificate;
        const id = bytesOfHex(certificateIdOf(certificate));
        const txIds = txIdsOf(batch);
        const certifyItems = (): Promise<unknown> => {
          if (batch.kind === "aborts")
            return tx.query("noting certified aborts", CERTIFY_ABORTS, [id, txIds]);
          const parameters = [lease.chainId, id, txIds, batch.items.map(({ value }) => value)];
          return tx.query("certifying submissions", CERTIFY_RESULTS, parameters);
        };
        await Promise.all([
          tx.query("storing a certificate", INSERT, [id, certificateText(certificate)]),
          certifyItems(),
        ]);
      }),

    peekCertified: async ({ chainId }, limit, options) => {
      const rows = await db.rows(options, "reading batches", PEEK_CERTIFIED, [chainId, limit]);
      return rows.map((row) => certifiedIn(row, "id"));
    },

    uncertify: (lease, id, options) =>
      db.fenced(lease, options, (tx) =>
        tx.query("queueing a batch to be signed again", UNCERTIFY, [lease.chainId, bytesOfHex(id)]),
      ),

    certificateOf: async (txId, options) => {
      const [row] = await db.rows(options, "reading a certificate", CERTIFICATE_OF, [txId]);
      if (row === undefined) return null;
      const certificate = readCertificate(row["body"], "a stored certificate");
      if (certificate.ok) return certificate.value;
      throw lasting("CORRUPT", certificate.error);
    },

    abort: (lease, txIds, reason, options) =>
      db.underLease(lease, options, async (tx) => {
        const [, , , rows] = await Promise.all([
          // Write the tombstones, which mark ids as used, first. That waits for any concurrent
          // enqueue of the same id.
          tx.query("writing tombstones", INSERT_TOMBSTONES, [txIds]),
          tx.query("aborting submissions", ABORT_QUEUED, [txIds, reason]),
          tx.query("keeping aborts", INSERT_ABORTED, [txIds, reason]),
          tx.query("reading aborts", ABORTED_AMONG, [txIds]),
        ]);
        const kept = idsIn(rows);
        const aborted = [...new Set(txIds)].filter((txId) => kept.has(txId));
        return { kind: "done", aborted } as const;
      }),

    abortedAmong: async (txIds, options) =>
      idsIn(await db.rows(options, "reading aborts", ABORTED_AMONG, [txIds])),

    knownAmong: async (txIds, options) =>
      idsIn(await db.rows(options, "reading tombstones", KNOWN_AMONG, [txIds])),

    peekAborted: async (limit, options) => [
      ...idsIn(await db.rows(options, "reading unsigned aborts", PEEK_ABORTED, [limit])),
    ],
  } satisfies Partial<SubmissionStore>;
}

function idsIn(rows: readonly Row[]): ReadonlySet<TxId> {
  return new Set(rows.map((row) => txIdOf(row, "tx_id")));
}
