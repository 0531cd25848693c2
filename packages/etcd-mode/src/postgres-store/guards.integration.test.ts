import { SLOT_MOVES, type SlotState, SUBMISSION_MOVES, type SubmissionState } from "@quorate/core";
import { slotMayMove, submissionMayMove } from "@quorate/testkit";
import { DatabaseError } from "pg";
import { describe, expect, test } from "vitest";
import { usePostgres } from "./testing/database.ts";

const { pool } = await (await usePostgres()).world();

const HASH = `decode(repeat('ab', 32), 'hex')`;
const OTHER_HASH = `decode(repeat('cd', 32), 'hex')`;
const ADDRESS = `decode(repeat('a1', 20), 'hex')`;

const idOf = (body: string): string => `sha256('${body}')`;
const storing = (body: string): string =>
  `INSERT INTO certificate (id, body) VALUES (${idOf(body)}, '${body}')`;
const BODY = `{"kind": "results", "items": [["tx-a", "7"]]}`;
const OTHER_BODY = `{"kind": "results", "items": [["tx-a", "7"], ["tx-b", "7"]]}`;
const OTHER_VALUE = `{"kind": "results", "items": [["tx-a", "8"], ["tx-b", "7"]]}`;
const CERTIFICATE = idOf(BODY);

/** A sender with one SIGNED slot and attempt, one QUEUED submission; the rest is rolled back. */
const FIXTURE = `
  INSERT INTO sender (chain_id, address, epoch, next_nonce) VALUES (1, ${ADDRESS}, 3, 1);
  ${storing(BODY)};
  INSERT INTO slot (chain_id, sender, nonce, state, certificate, gas_limit, epoch)
    VALUES (1, ${ADDRESS}, 0, 'SIGNED', ${CERTIFICATE}, 21000, 3);
  INSERT INTO attempt (hash, chain_id, sender, nonce, kind, raw, max_fee, tip, epoch)
    VALUES (${HASH}, 1, ${ADDRESS}, 0, 'ORIGINAL', 'bytes', 1, 1, 3);
  INSERT INTO tombstone (tx_id, value) VALUES ('tx-a', 7), ('tx-no', NULL);
  INSERT INTO aborted (tx_id, reason) VALUES ('tx-no', 'dissent');
  INSERT INTO submission (tx_id, key, value, trustee_epoch, decision_revision, chain_id)
    VALUES ('tx-a', ${HASH}, 7, 1, 1, 1);
  INSERT INTO submission_former_slot (tx_id, chain_id, sender, nonce)
    VALUES ('tx-old', 1, ${ADDRESS}, 0);
  INSERT INTO submission_archive (tx_id, seq, key, value, trustee_epoch, decision_revision, state,
      chain_id, tries, queued_at, finalized_at, finalized_tx, finalized_block, confirmed_at)
    VALUES ('tx-old', 1, decode(repeat('ee', 32), 'hex'), 7, 1, 1, 'FINALIZED',
      1, 0, now(), now(), ${HASH}, 8, now());
  INSERT INTO vote_history (tx_id, node_id, peer_id, epoch, value, signature, proof, issued_at, revision)
    VALUES ('tx-a', 'node', 'peer', 1, 7, 'signature', '{}', now(), 1);
  UPDATE projector_position SET revision = 5`;

const RESERVED_SLOT = `
  INSERT INTO slot (chain_id, sender, nonce, state, certificate, gas_limit, epoch)
  VALUES (1, ${ADDRESS}, 1, 'RESERVED', ${CERTIFICATE}, 21000, 3)`;

/** Columns that a row of the state must have, so that only the move itself is judged. */
function submissionTo(state: SubmissionState, nonce = 0): string {
  const reason = state === "QUARANTINED" || state === "ABORTED";
  return `UPDATE submission SET state = '${state}', ${nonceSet(state, nonce)}, ${certificateSet(state)},
    finalized_at = ${state === "FINALIZED" ? "now()" : "NULL"},
    reason = ${reason ? "'test'" : "NULL"}`;
}

/** As with nonces, but CERTIFIED has one. */
function certificateSet(state: SubmissionState): string {
  if (state === "QUEUED") return "certificate = NULL";
  return ["CERTIFIED", "ASSIGNED", "INCLUDED"].includes(state)
    ? `certificate = ${CERTIFICATE}`
    : "certificate = certificate";
}

/** QUEUED and CERTIFIED have no nonce, ASSIGNED and INCLUDED have one, the others keep what they had. */
function nonceSet(state: SubmissionState, nonce: number): string {
  if (state === "QUEUED" || state === "CERTIFIED") return "sender = NULL, nonce = NULL";
  if (state !== "ASSIGNED" && state !== "INCLUDED") return "nonce = nonce";
  return `sender = ${ADDRESS}, nonce = ${nonce}`;
}

function slotTo(state: SlotState): string {
  const block = state === "INCLUDED";
  return `UPDATE slot SET state = '${state}',
    block_number = ${block ? "9" : "NULL"}, block_hash = ${block ? HASH : "NULL"},
    receipt_hash = ${block ? HASH : "NULL"}, receipt_status = ${block ? "'success'" : "NULL"}`;
}

/** Pairs of all states, and the way from the first state to each, by the core's own table. */
function pairsOf<S extends string>(
  moves: Readonly<Record<S, readonly S[]>>,
  first: S,
): readonly (readonly [from: S, to: S, way: readonly S[]])[] {
  const ways = new Map<S, readonly S[]>([[first, []]]);
  for (const [state, way] of ways) {
    for (const next of moves[state]) if (!ways.has(next)) ways.set(next, [...way, next]);
  }
  const states = Object.keys(moves) as S[];
  return states.flatMap((from) => states.map((to) => [from, to, ways.get(from) ?? []] as const));
}

/** Runs statements after the fixture and rolls back. Only the last may fail. @returns its rows */
async function rowsOf(...statements: readonly string[]) {
  const client = await pool.connect();
  try {
    await client
      .query(["BEGIN", FIXTURE, ...statements.slice(0, -1)].join(";"))
      .catch((error: unknown) => expect.fail(`the set-up failed: ${String(error)}`));
    return (await client.query(statements.at(-1) ?? "")).rows;
  } finally {
    await client.query("ROLLBACK");
    client.release();
  }
}

/** The SQLSTATE that the last statement is refused with, or null when it is done. */
const refusalOf = (...statements: readonly string[]): Promise<unknown> =>
  rowsOf(...statements).then(
    () => null,
    (error: unknown) => (error instanceof DatabaseError ? error.code : error),
  );

const [CERTIFY, ASSIGN] = [submissionTo("CERTIFIED"), submissionTo("ASSIGNED")];
const [FINAL_SLOT, FINAL] = [slotTo("FINALIZED_OK"), submissionTo("FINALIZED")];

describe("the database agrees with the core on", () => {
  test.each(pairsOf(SUBMISSION_MOVES, "QUEUED"))(
    "a submission from %s to %s",
    async (from, to, way) => {
      const steps = way.map((step) => submissionTo(step));
      // Only a nonce that is final is given back; that law has its own test.
      const refusal = await refusalOf(...steps, slotTo("FINALIZED_FOREIGN"), submissionTo(to));
      expect(refusal).toBe(submissionMayMove(from, to) ? null : "QU001");
    },
  );

  test.each(pairsOf(SLOT_MOVES, "RESERVED"))("a slot from %s to %s", async (from, to, way) => {
    const steps = [...way, to].map((step) => `${slotTo(step)} WHERE nonce = 1`);
    expect(await refusalOf(RESERVED_SLOT, ...steps)).toBe(slotMayMove(from, to) ? null : "QU001");
  });
});

test("a slot that a submission leaves is remembered", async () => {
  const read = "SELECT tx_id, nonce FROM submission_former_slot WHERE tx_id <> 'tx-old'";
  const rows = await rowsOf(RESERVED_SLOT, CERTIFY, submissionTo("ASSIGNED", 1), CERTIFY, read);
  expect(rows).toEqual([{ tx_id: "tx-a", nonce: 1n }]);
});

test("every slot transition is in the history, with epoch, block and reason", async () => {
  const rows = await rowsOf(
    `${slotTo("INCLUDED")}, epoch = 4, reason = 'seen'`,
    "UPDATE slot SET reason = 'no transition'",
    `${slotTo("SIGNED")}, epoch = 5, reason = 'reorg'`,
    "SELECT from_state, to_state, epoch, block_number, reason FROM slot_history ORDER BY id",
  );
  expect(rows.map(Object.values)).toEqual([
    [null, "SIGNED", 3n, null, null],
    ["SIGNED", "INCLUDED", 4n, 9n, "seen"],
    ["INCLUDED", "SIGNED", 5n, null, "reorg"],
  ]);
});

test.each([
  ["certificate", "body"],
  ["slot_history", "reason"],
  ["tombstone", "value"],
  ["submission_former_slot", "nonce"],
  ["submission_archive", "tries"],
  ["operator_log", "reason"],
  ["history_restart", "reason"],
  ["history_contradiction", "found"],
  ["byzantine_violations", "peer_id"],
  ["discard_receipts", "receipt"],
  ["backup_made", "taken_at"],
])("table %s only grows", async (table, column) => {
  expect(await refusalOf(`DELETE FROM ${table}`)).toBe("QU002");
  expect(await refusalOf(`UPDATE ${table} SET ${column} = ${column}`)).toBe("QU002");
  expect(await refusalOf(`TRUNCATE ${table} CASCADE`)).toBe("QU002");
});

const queueing = (txId: string, epoch = 1): string =>
  `INSERT INTO submission (tx_id, key, value, trustee_epoch, decision_revision, chain_id)
   VALUES ('${txId}', ${OTHER_HASH}, 7, ${epoch}, 1, 1)`;
const attempting = (nonce: number, kind = "ORIGINAL"): string =>
  `INSERT INTO attempt (hash, chain_id, sender, nonce, kind, raw, max_fee, tip, epoch)
   VALUES (${OTHER_HASH}, 1, ${ADDRESS}, ${nonce}, '${kind}', 'bytes', 1, 1, 3)`;
const QUARANTINE = "UPDATE submission SET state = 'QUARANTINED', reason = 'x'";

/** Laws by the SQLSTATE that a breach is refused with. */
const LAWS: Readonly<Record<string, readonly (readonly [law: string, ...sql: string[]])[]>> = {
  QU001: [
    ["an aborted id is never queued", queueing("tx-no")],
    [
      "a submission is not aborted beside it",
      "INSERT INTO aborted (tx_id, reason) VALUES ('tx-a', 'x')",
    ],
    ["a reserved nonce has no attempt before it is signed", RESERVED_SLOT, attempting(1)],
    ["a final nonce takes no attempt", FINAL_SLOT, attempting(0, "BUMP")],
    ["an epoch never goes down", "UPDATE sender SET epoch = 2"],
    ["a nonce never goes down", "UPDATE sender SET next_nonce = 0"],
    ["the projector never goes back", "UPDATE projector_position SET revision = 4"],
    ["the projector never forgets", "UPDATE projector_position SET revision = NULL"],
  ],
  QU002: [
    ["a signed attempt is never rewritten", "UPDATE attempt SET raw = 'other'"],
    ["a hash is never rewritten", `UPDATE attempt SET hash = ${OTHER_HASH}`],
    ["attempts of a live nonce are never deleted", "DELETE FROM attempt"],
    ["attempts are never truncated", "TRUNCATE attempt"],
    ["a live slot is never deleted", "DELETE FROM slot"],
    ["a reserved nonce is never deleted", RESERVED_SLOT, "DELETE FROM slot WHERE nonce = 1"],
    ["a slot's batch is never rewritten", "UPDATE slot SET certificate = NULL"],
    ["an abort is never forgotten", "DELETE FROM aborted"],
    ["aborts are never truncated", "TRUNCATE aborted"],
    [
      "an abort is signed once",
      `UPDATE aborted SET certificate = ${CERTIFICATE}`,
      "UPDATE aborted SET certificate = NULL",
    ],
    [
      "no certificate of another value certifies",
      storing(OTHER_VALUE),
      `UPDATE submission SET state = 'CERTIFIED', certificate = ${idOf(OTHER_VALUE)}`,
    ],
    [
      "no certificate is changed on the way",
      storing(OTHER_BODY),
      CERTIFY,
      `UPDATE submission SET certificate = ${idOf(OTHER_BODY)}`,
    ],
    ["a decided value is never rewritten", "UPDATE submission SET value = 8"],
    ["a submission that is not confirmed is never deleted", "DELETE FROM submission"],
    [
      "a nonce is kept until the submission goes again",
      CERTIFY,
      ASSIGN,
      `${QUARANTINE}, sender = NULL, nonce = NULL`,
    ],
    ["no nonce is exchanged", RESERVED_SLOT, CERTIFY, ASSIGN, "UPDATE submission SET nonce = 1"],
    ["what is not assigned gets no nonce", `${QUARANTINE}, sender = ${ADDRESS}, nonce = 0`],
    ["a final block is written once", FINAL, "UPDATE submission SET finalized_block = 9"],
    ["a recorded vote is never rewritten", "UPDATE vote_history SET value = 8"],
    ["a sender is never deleted", "DELETE FROM sender"],
  ],
  23503: [["a submission has a tombstone", queueing("tx-b")]],
  23505: [
    ["a nonce has one original", attempting(0)],
    [
      "a nonce is used once",
      `INSERT INTO slot (chain_id, sender, nonce, state, gas_limit, epoch)
       VALUES (1, ${ADDRESS}, 0, 'SIGNED', 1, 1)`,
    ],
  ],
  23514: [
    [
      "nothing takes the place of a certificate before it comes",
      `INSERT INTO certificate (id, body) VALUES (${idOf(OTHER_BODY)}, '${OTHER_VALUE}')`,
    ],
    [
      "a typed row gets no nonce without a certificate",
      "UPDATE submission SET state = 'CERTIFIED'",
    ],
    [
      "only a freeze is done by nobody",
      "INSERT INTO operator_log (action, subject, reason) VALUES ('UNFREEZE', 'x', 'y')",
    ],
    [
      "only what is confirmed is archived",
      "INSERT INTO submission_archive SELECT * FROM submission",
    ],
    ["a freeze has a reason", "UPDATE sender SET frozen = true"],
    ["there is one projector position", "INSERT INTO projector_position VALUES (false, 1)"],
    ["a value is a u256", `INSERT INTO tombstone VALUES ('tx-b', ${2n ** 256n})`],
    ["a value is whole", "INSERT INTO tombstone VALUES ('tx-b', 1.5)"],
    ["a value is not negative", "INSERT INTO tombstone VALUES ('tx-b', -1)"],
    ["an id is one that can be read", "INSERT INTO tombstone VALUES ('tx b', 1)"],
    ["so is an epoch", "INSERT INTO tombstone VALUES ('tx-b', 7)", queueing("tx-b", 0)],
    ["so is a time", "UPDATE submission SET queued_at = 'infinity'"],
  ],
};

describe.each(Object.entries(LAWS))("refused with %s", (code, laws) => {
  test.each(laws)("%s", async (_law, ...statements) => {
    expect(await refusalOf(...statements)).toBe(code);
  });
});

test.each([
  ["noting a send", "UPDATE attempt SET sent_count = 1, last_outcome = 'accepted'"],
  ["retention of a final nonce", `${FINAL_SLOT}; DELETE FROM attempt; DELETE FROM slot`],
  ["retention of a confirmed submission", `${FINAL}, confirmed_at = now(); DELETE FROM submission`],
  ["retention of old votes", "DELETE FROM vote_history"],
])("not refused: %s", async (_law, statement) => {
  expect(await refusalOf(statement)).toBeNull();
});

describe("view blockchain_submissions", () => {
  const read = (txId: string, suffix = ""): string =>
    `SELECT state, nonce, encode(tx_hash, 'hex') AS tx_hash, block_number,
      submitted_at IS NOT NULL AS submitted, confirmed_at IS NOT NULL AS confirmed
    FROM blockchain_submissions${suffix} WHERE tx_id = '${txId}'`;
  const MINED = "ab".repeat(32);
  const unsent = { state: "PENDING", tx_hash: null, submitted: false };

  test.each([
    ["QUEUED", [], { ...unsent, nonce: null }],
    ["reserved", [RESERVED_SLOT, CERTIFY, submissionTo("ASSIGNED", 1)], { ...unsent, nonce: 1n }],
    [
      "ASSIGNED",
      [CERTIFY, ASSIGN],
      { state: "PENDING", nonce: 0n, tx_hash: MINED, submitted: true },
    ],
    ["QUARANTINED", [QUARANTINE], { state: "PENDING" }],
    ["FINALIZED", [FINAL], { state: "CONFIRMED", confirmed: true }],
    ["ABORTED", [submissionTo("ABORTED")], { state: "ABORTED_BYZANTINE", confirmed: false }],
  ])("shows what is %s in the view's three states", async (_state, way, expected) => {
    expect(await rowsOf(...way, read("tx-a"))).toMatchObject([expected]);
  });

  test("shows what is archived in a view of its own, with the same columns", async () => {
    const archived = { state: "CONFIRMED", tx_hash: MINED, block_number: 8n, confirmed: true };
    expect(await rowsOf(read("tx-old", "_archive"))).toMatchObject([archived]);
    const columns = async (suffix: string) =>
      Object.keys((await rowsOf(`SELECT * FROM blockchain_submissions${suffix}`))[0]);
    expect(await columns("_archive")).toEqual(await columns(""));
  });

  test("shows what was aborted before it became a submission, once, and nothing else of the history", async () => {
    const rows = await rowsOf(
      `INSERT INTO transaction_history (tx_id, status, epoch, opened_at, record, revision) VALUES
        ('tx-a', 'ABORTED_BYZANTINE', 1, now(), '{}', 1),
        ('tx-aborted', 'ABORTED_BYZANTINE', 1, now(), '{}', 1),
        ('tx-open', 'PENDING', 1, now(), '{}', 1)`,
      "SELECT tx_id, state FROM blockchain_submissions ORDER BY tx_id",
    );
    expect(rows).toEqual([
      { tx_id: "tx-a", state: "PENDING" },
      { tx_id: "tx-aborted", state: "ABORTED_BYZANTINE" },
    ]);
  });
});

describe("reopening", () => {
  const ALLOW = "SET LOCAL quorate.reopening = 'on'";
  const FINAL = `${submissionTo("FINALIZED")}, finalized_block = 5`;
  const LOST = [FINAL, ALLOW, submissionTo("QUEUED")];

  test("a final state is undone only in a transaction that says so", async () => {
    for (const [final, open] of [
      [slotTo("FINALIZED_OK"), slotTo("SIGNED")],
      [FINAL, submissionTo("QUEUED")],
    ]) {
      expect(await refusalOf(final, open)).toBe("QU001");
      expect(await refusalOf(final, ALLOW, open)).toBeNull();
    }
  });

  test("a result that was final is never aborted, and keeps its mark and its value", async () => {
    expect(await refusalOf(FINAL, ALLOW, submissionTo("ABORTED"))).toBe("QU001");
    expect(await refusalOf(...LOST, submissionTo("ABORTED"))).toBe("QU001");
    expect(await refusalOf(...LOST, "UPDATE submission SET finalized_block = NULL")).toBe("QU001");
    expect(await refusalOf(FINAL, ALLOW, `${submissionTo("QUEUED")}, value = 8`)).toBe("QU002");
  });
});
