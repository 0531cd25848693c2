import {
  err,
  fieldsOf,
  hash,
  isRecord,
  LIMITS,
  listOf,
  nullable,
  type PeerId,
  parsedBy,
  parsePeerId,
  type ReadBy,
  type Reader,
  textLike,
  toBase64,
  trueOrFalse,
  utf8,
  wholeNumber,
  wordOf,
} from "@quorate/core";

/** One block's payload, in characters: some 4,000 votes. With its certificate it fits a stream's window. */
export const PAYLOAD_CHARS_MAX = 262_144;
/** Final blocks in one answer. Each costs c signatures. */
export const FINALS_MAX = 200;

const digest = textLike(/^(?:[A-Za-z0-9+/]{43}=)?$/, "a hash");
const nonce = textLike(/^[0-9a-f]{32}$/, "16 random bytes");
const peerId = parsedBy(parsePeerId);
/** ASCII, so that its length is its size. */
const payload: Reader<string> = (input, at) =>
  typeof input === "string" && input.length > PAYLOAD_CHARS_MAX
    ? err(`${at} is too long`)
    : textLike(/^[ -~]*$/, "printable ASCII")(input, at);

/** It names no round, so that a later round can propose the same bytes. */
const block = fieldsOf({
  height: wholeNumber,
  parent: digest,
  proposer: peerId,
  /** The nonces of trustees that have lost their journal. */
  rejoins: listOf(nonce, LIMITS.trusteesMax),
  payload,
});

const statement = fieldsOf({
  type: wordOf(["PREPARE", "COMMIT", "CHANGE"]),
  height: wholeNumber,
  /** From 1. A CHANGE names the round that it asks for. */
  round: wholeNumber,
  /** Of the block. In a CHANGE, of the one that its signer has prepared last; empty if there is none. */
  hash: digest,
  /** In a CHANGE, the round in which that block was prepared. Else 0. */
  prepared: wholeNumber,
  from: peerId,
  signature: textLike(/^[A-Za-z0-9+/]{86}==$/, "a signature"),
});

const statements = listOf(statement, LIMITS.trusteesMax);
export { statements as readStatements };
/** A block with c statements of one round for it: PREPAREs make it prepared, and COMMITs final. */
const certified = fieldsOf({ block, statements });

/** What trustees send each other. The connection authenticates the sender. */
const PACKETS = {
  /** A CHANGE brings its signer's lock to the new round's leader. */
  statement: fieldsOf({ statement, lock: nullable(certified) }),
  /** The leader's PREPARE. After round 1 it shows c CHANGEs, and the PREPAREs behind the highest lock among them. */
  proposal: fieldsOf({ statement, block, changes: statements, prepares: statements }),
  /** The heartbeat. `height` is the first one that is not final. */
  head: fieldsOf({
    height: wholeNumber,
    /** The sender has something to order. */
    wants: trueOrFalse,
    standing: wordOf(["asking", "rejoining", "signing"]),
    nonce,
  }),
  /** To a trustee that asks: the newest statement that the sender has of it. */
  recall: fieldsOf({ nonce, height: wholeNumber, newest: nullable(statement) }),
  fetch: fieldsOf({ height: wholeNumber }),
  finals: fieldsOf({ finals: listOf(certified, FINALS_MAX) }),
  /** The answer to a fetch of blocks that a snapshot has replaced. */
  pruned: fieldsOf({ height: wholeNumber }),
};

type Kind = keyof typeof PACKETS;
export type PacketOf<K extends Kind> = { readonly kind: K } & ReadBy<(typeof PACKETS)[K]>;
export type Packet = { [K in Kind]: PacketOf<K> }[Kind];
export type Block = ReadBy<typeof block>;
export type Statement = ReadBy<typeof statement>;
export type Certified = ReadBy<typeof certified>;

/** Reads a packet's shape. No signature is verified. */
export const readPacket: Reader<Packet> = (input, at) => {
  const kind = wordOf(Object.keys(PACKETS) as Kind[])(isRecord(input) && input["kind"], at);
  if (!kind.ok) return kind;
  const body = PACKETS[kind.value](input, at);
  // The table's reader for this kind has read it.
  return body.ok ? { ok: true, value: { kind: kind.value, ...body.value } as Packet } : body;
};

const hashes = new WeakMap<Block, string>();

/** BLAKE3 of all its fields, in base64. */
export function hashOf(one: Block): string {
  const head = () => JSON.stringify([one.height, one.parent, one.proposer, one.rejoins]);
  const digested = hashes.get(one) ?? toBase64(hash(utf8(head()), utf8(one.payload)));
  hashes.set(one, digested);
  return digested;
}

/** What a trustee signs. @param log names the log, so that no statement counts in another one */
export const signedText = (log: string, one: Omit<Statement, "signature">): string =>
  `quorate/log/v1 ${log} ${one.type} ${one.height} ${one.round} ${one.prepared} ${one.from} ${one.hash}`;

/** f: so many of N trustees may lie or be away. */
export const faultsOf = (trustees: number): number => Math.floor((trustees - 1) / 3);

/** c: two such sets share f + 1 trustees. 2f + 1 would do only where N = 3f + 1. */
export const quorumSizeOf = (trustees: number): number =>
  Math.ceil((trustees + faultsOf(trustees) + 1) / 2);

/** The trustees of one height, in the order in which they lead. */
export type Committee = readonly PeerId[];
