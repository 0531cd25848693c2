import { NewerFormatError } from "@quorate/core";
import { type Block, type Certified, hashOf, type Statement } from "../../consensus/messages.ts";
import type { Journal } from "../../consensus/state.ts";
import { unpack } from "./database.ts";

// The consensus journal is one row:
//
//     the record as JSON | the JSON's length, 4 bytes | MARK
//
// It is read from its end, because releases up to 0.6.0 put a copy in V8's format before the JSON.
// A row of 0.1.0 or 0.2.0 has only that copy.

const MARK = Buffer.from("quorate/journal");
const LENGTH_BYTES = 4;
const FORMAT = 1;

// These types fix the stored field names, which must not change when a field of `Journal` is
// renamed.

interface StoredBlock {
  readonly height: number;
  readonly parent: string;
  readonly proposer: Block["proposer"];
  readonly rejoins: readonly string[];
  readonly payload: string;
}

interface StoredStatement {
  readonly type: "PREPARE" | "COMMIT" | "CHANGE";
  readonly height: number;
  readonly round: number;
  readonly hash: string;
  readonly prepared: number;
  readonly from: Statement["from"];
  readonly signature: string;
}

interface StoredProposal {
  readonly kind: "proposal";
  readonly statement: StoredStatement;
  readonly block: StoredBlock;
  readonly changes: readonly StoredStatement[];
  readonly prepares: readonly StoredStatement[];
}

interface StoredJournal<LockedBlock = StoredBlock> {
  readonly height: number;
  readonly statements: readonly StoredStatement[];
  readonly proposal: StoredProposal | null;
  readonly lock: {
    readonly block: LockedBlock;
    readonly statements: readonly StoredStatement[];
  } | null;
}

interface JournalJson {
  readonly format: number;
  /**
   * To save space, the lock's block is null if it equals the proposal's block, as it usually does.
   */
  readonly journal: StoredJournal<StoredBlock | null> | null;
}

/**
 * Encodes the consensus journal as its database row.
 * @param journal null if the journal is lost
 */
export function encodeJournal(journal: Journal | null): Uint8Array {
  const stored = journal && storedJournal(journal);
  const document: JournalJson = { format: FORMAT, journal: stored && withOneBlock(stored) };
  const json = Buffer.from(JSON.stringify(document));
  const length = Buffer.alloc(LENGTH_BYTES);
  length.writeUInt32BE(json.length);
  return Buffer.concat([json, length, MARK]);
}

/**
 * Decodes the consensus journal from its database row.
 * @throws NewerFormatError, NewerV8Error. Any other error means that the row is damaged
 */
export function decodeJournal(row: Uint8Array): Journal | null {
  const bytes = Buffer.from(row.buffer, row.byteOffset, row.byteLength);
  if (!bytes.subarray(-MARK.length).equals(MARK)) return unpack<StoredJournal | null>(row);
  const end = bytes.length - MARK.length - LENGTH_BYTES;
  const json = bytes.toString("utf8", end - bytes.readUInt32BE(end), end);
  const { format, journal }: JournalJson = JSON.parse(json);
  if (format > FORMAT) throw new NewerFormatError("the consensus journal", format, FORMAT);
  if (journal === null) return null;
  const { lock, proposal } = journal;
  if (lock === null) return { ...journal, lock };
  const block = lock.block ?? proposal?.block;
  if (block === undefined)
    throw new Error("the consensus journal is damaged: the journal's lock has no block");
  return { ...journal, lock: { ...lock, block } };
}

function storedJournal({ height, statements, proposal, lock }: Journal): StoredJournal {
  const proposed = proposal && storedProposal(proposal);
  return {
    height,
    statements: statements.map(storedStatement),
    proposal: proposed,
    lock: lock && { block: lockedBlock(lock), statements: lock.statements.map(storedStatement) },
  };

  /** Reuses the proposal's block object if it is the locked block, so that it is stored once. */
  function lockedBlock({ block }: Certified): StoredBlock {
    const isProposed = proposal !== null && hashOf(proposal.block) === hashOf(block);
    return isProposed && proposed !== null ? proposed.block : storedBlock(block);
  }
}

function withOneBlock(journal: StoredJournal): StoredJournal<StoredBlock | null> {
  const { lock, proposal } = journal;
  if (lock === null || lock.block !== proposal?.block) return journal;
  return { ...journal, lock: { ...lock, block: null } };
}

function storedProposal(proposal: NonNullable<Journal["proposal"]>): StoredProposal {
  return {
    kind: "proposal",
    statement: storedStatement(proposal.statement),
    block: storedBlock(proposal.block),
    changes: proposal.changes.map(storedStatement),
    prepares: proposal.prepares.map(storedStatement),
  };
}

function storedBlock({ height, parent, proposer, rejoins, payload }: Block): StoredBlock {
  return { height, parent, proposer, rejoins, payload };
}

function storedStatement(statement: Statement): StoredStatement {
  const { type, height, round, hash, prepared, from, signature } = statement;
  return { type, height, round, hash, prepared, from, signature };
}
