import { IS_LIVE } from "@quorate/platform/journals";
import type { SenderFile } from "./sender-file.ts";

/**
 * How many of the newest rows are kept even when finished, because the sender may still be using
 * them.
 */
export interface KeptRows {
  readonly results: number;
  readonly nonces: number;
}

/**
 * The default numbers of rows to keep. Both exceed what the maximum number of unmined batches can
 * refer to. Together the rows take about 10 MB.
 */
export const KEPT_ROWS: KeptRows = { results: 10_000, nonces: 256 };

/** Maximum results deleted in one call, so that a large file does not block the process. */
const DELETED_MAX = 20_000;

/**
 * Deletes old final results and nonces, inside the caller's transaction. Quarantined results stay.
 * A deleted result is not sent again, because only results that the contract lacks are queued.
 */
export function pruneFinished(file: SenderFile, kept: KeptRows): void {
  file.run(
    `DELETE FROM submission WHERE seq IN (
       SELECT seq FROM submission
       WHERE state = 'FINALIZED' AND seq <= (SELECT max(seq) FROM submission) - ?
       LIMIT ?)`,
    kept.results,
    DELETED_MAX,
  );
  const newestFinal = `SELECT account, max(nonce) AS nonce FROM slot WHERE NOT ${IS_LIVE} GROUP BY account`;
  for (const { account, nonce } of file.all<{ account: string; nonce: bigint }>(newestFinal))
    file.run(
      `DELETE FROM slot WHERE account = ? AND nonce <= ? AND NOT ${IS_LIVE}`,
      account,
      nonce - BigInt(kept.nonces),
    );
  file.run(
    `DELETE FROM certificate WHERE id NOT IN (
       SELECT certificate FROM slot WHERE certificate NOT NULL
       UNION SELECT certificate FROM submission WHERE state = 'CERTIFIED' AND certificate NOT NULL)`,
  );
}
