import {
  fieldsOf,
  isRecord,
  LIMITS,
  listOf,
  nullable,
  optional,
  type PeerId,
  parseBytes32,
  parsedBy,
  parseEvmAddress,
  parseNodeId,
  parseSignature,
  type ReadBy,
  readCertificate,
  readCharter,
  readFormatVersion,
  readPart,
  textLike,
  timeMs,
  trueOrFalse,
  wholeNumber,
} from "@quorate/core";
import { readStatements } from "../../consensus/messages.ts";
import { readAnchor } from "../replicated/reports.ts";
import { readConfirmation, readTimerReport } from "../replicated/signed-reports.ts";
import { SNAPSHOT_NOTES } from "./snapshot-notes.ts";

/** Maximum charter proposals that one trustee may advertise to the others. */
export const PROPOSALS_MAX = 8;
/** Maximum votes in one reply to a poll: two per trustee, so that all votes on one id fit. */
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

/** The charters that a trustee has proposed or approved. `source` is null for this node's own. */
export interface Offered {
  readonly source: PeerId | null;
  readonly proposals: readonly Proposal[];
}

/**
 * Notes are the messages that trustees exchange outside consensus. They are not ordered, and their
 * content is untrusted.
 */
const NOTES = {
  hello: fieldsOf({
    presence,
    proposals: listOf(proposal, PROPOSALS_MAX),
    canDeliver: optional(trueOrFalse),
  }),
  /**
   * Echoes the receiver's own presence to every process with its key, so that a duplicate process
   * is detected.
   */
  echo: fieldsOf({ presence }),
  /** Reports how far the sender's log has progressed. */
  status: fieldsOf({
    /** The epoch of the newest charter that the sender has found in the contract. */
    epoch: wholeNumber,
    segment: wholeNumber,
    /** The height of the sender's last final block. */
    height: wholeNumber,
    hasJournal: trueOrFalse,
    isHalted: trueOrFalse,
    /** If the sender is halted, the PREPARE votes that prove which next block it has locked. */
    lock: readStatements,
  }),
  /** Carries the first charter that the receiver lacks. */
  charter: fieldsOf({ signed: readCharter }),
  /**
   * A request to sign a batch. A batch of aborts is sent a second time, with the collected
   * signatures.
   */
  ask: fieldsOf({ certificate: readCertificate }),
  answer: fieldsOf({ batchId: parsedBy(parseBytes32), signature }),
  /** The sender's signed reports, for the receiver's next block. From rules version 3 on. */
  reports: fieldsOf({
    timers: nullable(readTimerReport),
    confirmation: nullable(readConfirmation),
  }),
  /**
   * Before rules version 3: asks for the receiver's pending votes on the ids whose timers have ended at the sender.
   * `waiting` is the reply. From version 3 on, it forwards votes that leaders have left out.
   */
  poll: fieldsOf({ marks }),
  waiting: fieldsOf({ marks, parts: listOf(readPart, WAITING_VOTES_MAX) }),
  /** A request to cosign a ledger checkpoint. `cosignature` is the reply. */
  checkpoint: fieldsOf({ note: text(1_000) }),
  cosignature: fieldsOf({ note: text(1_000) }),
  /**
   * A request to sign a checkpoint for anchoring in the contract. `anchorSignature` is the reply.
   */
  anchor: fieldsOf({ anchor: readAnchor }),
  anchorSignature: fieldsOf({ signature }),
  ...SNAPSHOT_NOTES,
};

type Kind = keyof typeof NOTES;
export type NoteOf<K extends Kind> = { readonly kind: K } & ReadBy<(typeof NOTES)[K]>;
export type Note = { [K in Kind]: NoteOf<K> }[Kind];

/** Parses a note. Null if the input is malformed or of an unknown kind. */
export function readNote(input: unknown): Note | null {
  const kind = (Object.keys(NOTES) as Kind[]).find(
    (one) => isRecord(input) && input["kind"] === one,
  );
  const body = kind && NOTES[kind](input, kind);
  // The cast is safe: the reader that `NOTES` lists for this kind has validated the body.
  return body?.ok ? ({ kind, ...body.value } as Note) : null;
}

/**
 * Sends JSON to one peer, or to all if `to` is null. A `hello`, `status` or `snapshots` for all
 * goes only to the peers that need it (see `StateNotes`).
 * @param everywhere send on every connection, to reach each process that uses the peer's key
 */
export type Tell = (to: PeerId | null, message: object, everywhere?: boolean) => void;
