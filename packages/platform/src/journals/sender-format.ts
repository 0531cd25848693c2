import type { SqliteFormat } from "../sqlite/open-sqlite.ts";

/**
 * The SQL condition for nonces that are not final. A query must repeat it word for word, or SQLite
 * will not use the partial index.
 */
export const IS_LIVE = "state IN ('RESERVED', 'SIGNED', 'INCLUDED')";

// Values and fees may exceed 64 bits, so they are decimal text.
const SCHEMA = `
  CREATE TABLE account (
    id TEXT PRIMARY KEY,
    leader_epoch INTEGER NOT NULL,
    next_nonce INTEGER NOT NULL,
    frozen_reason TEXT,
    frozen_at_ms INTEGER
  ) STRICT;
  CREATE TABLE certificate (id TEXT PRIMARY KEY, json TEXT NOT NULL) STRICT;
  CREATE TABLE submission (
    seq INTEGER PRIMARY KEY,
    tx_id TEXT NOT NULL UNIQUE,
    key TEXT NOT NULL UNIQUE,
    chain_id INTEGER NOT NULL,
    value TEXT NOT NULL,
    epoch INTEGER NOT NULL,
    decision_revision INTEGER NOT NULL,
    queued_at_ms INTEGER NOT NULL,
    state TEXT NOT NULL DEFAULT 'QUEUED',
    certificate TEXT,
    account TEXT,
    nonce INTEGER,
    tx_hash TEXT,
    block_number INTEGER,
    tries INTEGER NOT NULL DEFAULT 0,
    finalized_at_ms INTEGER,
    reason TEXT
  ) STRICT;
  CREATE INDEX submission_by_state ON submission (state, seq);
  CREATE TABLE slot (
    account TEXT NOT NULL,
    nonce INTEGER NOT NULL,
    state TEXT NOT NULL,
    gas_limit INTEGER NOT NULL,
    certificate TEXT,
    tx_hash TEXT,
    block_number INTEGER,
    block_hash TEXT,
    PRIMARY KEY (account, nonce)
  ) STRICT;
  CREATE INDEX live_slot ON slot (account, nonce) WHERE ${IS_LIVE};
  CREATE TABLE attempt (
    seq INTEGER PRIMARY KEY,
    hash TEXT NOT NULL UNIQUE,
    account TEXT NOT NULL,
    nonce INTEGER NOT NULL,
    kind TEXT NOT NULL,
    max_fee_wei TEXT NOT NULL,
    tip_wei TEXT NOT NULL,
    created_at_ms INTEGER NOT NULL,
    sent_count INTEGER NOT NULL DEFAULT 0,
    raw BLOB NOT NULL
  ) STRICT;
  CREATE INDEX attempt_by_slot ON attempt (account, nonce)`;

export const SENDER_FILE: SqliteFormat = {
  name: "the sender's file",
  migrations: [SCHEMA],
  remedies: { damaged: "move it and its -wal file aside: the node then queues open results again" },
};
