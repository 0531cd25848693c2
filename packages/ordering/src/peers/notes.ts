import { readStatements } from "@quorate/consensus";
import {
  fieldsOf,
  isRecord,
  LIMITS,
  listOf,
  nullable,
  optional,
  parseBytes32,
  parsedBy,
  parseEvmAddress,
  parseNodeId,
  parseSignature,
  type PeerId,
  type ReadBy,
  readCertificate,
  readCharter,
  readFormatVersion,
  textLike,
  timeMs,
  trueOrFalse,
  wholeNumber,
} from "@quorate/core";
import { readPart } from "@quorate/ledger";
import { readAnchor } from "../replicated/reports.ts";
import { SNAPSHOT_NOTES } from "./snapshot-notes.ts";

/** Proposed charters that one trustee may hold before the others. */
export const PROPOSALS_MAX = 8;
/** Votes in one answer to a poll: two of each trustee, so all on one id fit. */
export const WAITING_VOTES_MAX = 2 * LIMITS.trusteesMax;

const text = (charsMax: number) => textLike(new RegExp(`^[^]{0,${charsMax}}$`), "a short text");
const signature = parsedBy(parseSignature);
const presence = fieldsOf({
  nodeId: parsedBy(parseNodeId),
  addresses: listOf(text(300), 32),
  apiUrl: nullable(text(300)),
  version: text(100),
  startedAtMs: timeMs,
  answers: optional(timeMs),
  signature: optional(text(88)),
  formats: optional(
    fieldsOf({ data: readFormatVersion, rules: readFormatVersion, signature: text(88) }),
  ),
});
const approvals = listOf(
  fieldsOf({ signer: parsedBy(parseEvmAddress), signature }),
  LIMITS.trusteesMax,
);
const marks = fieldsOf({ settle: wholeNumber, deadline: wholeNumber });
const proposal = fieldsOf({ charter: readCharter, approvals });
export type Proposal = ReadBy<typeof proposal>;

/** What a trustee has proposed or approved. `source` is null for this one's own. */
export interface Offered {
  readonly source: PeerId | null;
  readonly proposals: readonly Proposal[];
}

/** What trustees tell each other beside the log. Nothing of it is ordered, and all of it is a claim. */
const NOTES = {
  hello: fieldsOf({
    presence,
    proposals: listOf(proposal, PROPOSALS_MAX),
    canDeliver: optional(trueOrFalse),
  }),
  /** The receiver's own presence, to all processes with its key. So a double is found. */
  echo: fieldsOf({ presence }),
  /** How far the sender's log is. */
  status: fieldsOf({
    /** Of the newest charter that it has found in the contract. */
    epoch: wholeNumber,
    segment: wholeNumber,
    /** Of its last final block. */
    height: wholeNumber,
    hasJournal: trueOrFalse,
    isHalted: trueOrFalse,
    /** While it is halted, the PREPAREs behind its lock on the next block. */
    lock: readStatements,
  }),
  /** The first charter that the receiver lacks. */
  charter: fieldsOf({ signed: readCharter }),
  /** A batch to sign. A batch of aborts comes again with its signatures. */
  ask: fieldsOf({ certificate: readCertificate }),
  answer: fieldsOf({ batchId: parsedBy(parseBytes32), signature }),
  /** These clocks have run out at the sender. The answer has the receiver's waiting votes on their ids. */
  poll: fieldsOf({ marks }),
  waiting: fieldsOf({ marks, parts: listOf(readPart, WAITING_VOTES_MAX) }),
  /** A checkpoint of the ledger to cosign, and the answer. */
  checkpoint: fieldsOf({ note: text(1_000) }),
  cosignature: fieldsOf({ note: text(1_000) }),
  /** A checkpoint to sign for the contract, and the answer. */
  anchor: fieldsOf({ anchor: readAnchor }),
  anchorSignature: fieldsOf({ signature }),
  ...SNAPSHOT_NOTES,
};

type Kind = keyof typeof NOTES;
export type NoteOf<K extends Kind> = { readonly kind: K } & ReadBy<(typeof NOTES)[K]>;
export type Note = { [K in Kind]: NoteOf<K> }[Kind];

/** Null for anything else. */
export function readNote(input: unknown): Note | null {
  const kind = (Object.keys(NOTES) as Kind[]).find(
    (one) => isRecord(input) && input["kind"] === one,
  );
  const body = kind && NOTES[kind](input, kind);
  // The table's reader for this kind has read it.
  return body?.ok ? ({ kind, ...body.value } as Note) : null;
}

/** Sends JSON to one peer, or to all. @param everywhere to each process that has its key */
export type Tell = (to: PeerId | null, message: object, everywhere?: boolean) => void;
