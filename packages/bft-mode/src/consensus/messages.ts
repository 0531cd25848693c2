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

/**
 * Maximum length of a block's payload, in characters: about 4,000 votes. A block of this size and
 * its certificate fit in a stream's flow-control window.
 */
export const PAYLOAD_CHARS_MAX = 262_144;
/**
 * Maximum number of final blocks in one reply to a fetch. The receiver verifies a quorum of
 * signatures for each block.
 */
export const FINALS_MAX = 200;

const digest = textLike(/^(?:[A-Za-z0-9+/]{43}=)?$/, "a hash");
const nonce = textLike(/^[0-9a-f]{32}$/, "16 random bytes");
const peerId = parsedBy(parsePeerId);
/** A block's payload must be ASCII, so that its length in characters equals its size in bytes. */
const payload: Reader<string> = (input, at) =>
  typeof input === "string" && input.length > PAYLOAD_CHARS_MAX
    ? err(`${at} is too long`)
    : textLike(/^[ -~]*$/, "printable ASCII")(input, at);

/** A block has no round field, so that a later round can propose the identical block again. */
const block = fieldsOf({
  height: wholeNumber,
  parent: digest,
  proposer: peerId,
  /**
   * The random nonces of trustees whose consensus journal is lost or outdated. Such a trustee may
   * sign again once a final block includes its nonce.
   */
  rejoins: listOf(nonce, LIMITS.trusteesMax),
  payload,
});

const statement = fieldsOf({
  type: wordOf(["PREPARE", "COMMIT", "CHANGE"]),
  height: wholeNumber,
  /**
   * The round, numbered from 1. In a CHANGE (a vote to change rounds), this is the round that the
   * signer wants to move to.
   */
  round: wholeNumber,
  /**
   * The block's hash. In a CHANGE (a vote to change rounds), the hash of the signer's locked block,
   * or empty if it has no lock.
   */
  hash: digest,
  /**
   * In a CHANGE (a vote to change rounds), the round in which the signer's locked block was
   * prepared. Otherwise 0.
   */
  prepared: wholeNumber,
  from: peerId,
  signature: textLike(/^[A-Za-z0-9+/]{86}==$/, "a signature"),
});

const statements = listOf(statement, LIMITS.trusteesMax);
export { statements as readStatements };
/**
 * A block with a quorum of statements from one round. PREPAREs prove that the block is prepared,
 * and COMMITs that it is final.
 */
const certified = fieldsOf({ block, statements });

/** What trustees send each other. The connection authenticates the sender. */
const PACKETS = {
  /**
   * One signed statement. A CHANGE that goes to the new round's leader also carries the signer's
   * locked block.
   */
  statement: fieldsOf({ statement, lock: nullable(certified) }),
  /**
   * The leader's PREPARE with its block. After round 1, a proposal also carries a quorum of
   * CHANGEs, and the PREPAREs that prove the highest lock among them.
   */
  proposal: fieldsOf({ statement, block, changes: statements, prepares: statements }),
  /** The heartbeat. `height` is the sender's lowest height that is not yet final. */
  head: fieldsOf({
    height: wholeNumber,
    /** True if the sender wants a block, usually for its own pending work. */
    wants: trueOrFalse,
    standing: wordOf(["asking", "rejoining", "signing"]),
    nonce,
  }),
  /**
   * The reply to a trustee that has just started: the newest statement that the sender has received
   * from that trustee.
   */
  recall: fieldsOf({ nonce, height: wholeNumber, newest: nullable(statement) }),
  fetch: fieldsOf({ height: wholeNumber }),
  finals: fieldsOf({ finals: listOf(certified, FINALS_MAX) }),
  /** The reply to a fetch of blocks that the sender has pruned after a snapshot. */
  pruned: fieldsOf({ height: wholeNumber }),
};

type Kind = keyof typeof PACKETS;
export type PacketOf<K extends Kind> = { readonly kind: K } & ReadBy<(typeof PACKETS)[K]>;
export type Packet = { [K in Kind]: PacketOf<K> }[Kind];
export type Block = ReadBy<typeof block>;
export type Statement = ReadBy<typeof statement>;
export type Certified = ReadBy<typeof certified>;

/** Validates a packet's structure, without verifying any signature. */
export const readPacket: Reader<Packet> = (input, at) => {
  const kind = wordOf(Object.keys(PACKETS) as Kind[])(isRecord(input) && input["kind"], at);
  if (!kind.ok) return kind;
  const body = PACKETS[kind.value](input, at);
  // The cast is safe: the reader that `PACKETS` lists for this kind has validated the body.
  return body.ok ? { ok: true, value: { kind: kind.value, ...body.value } as Packet } : body;
};

const hashes = new WeakMap<Block, string>();

/** The BLAKE3 hash of all of a block's fields, in base64. */
export function hashOf(one: Block): string {
  const head = () => JSON.stringify([one.height, one.parent, one.proposer, one.rejoins]);
  const digested = hashes.get(one) ?? toBase64(hash(utf8(head()), utf8(one.payload)));
  hashes.set(one, digested);
  return digested;
}

/**
 * The text that a trustee signs for a statement.
 * @param log identifies the log, so that a statement cannot be replayed in another log
 */
export const signedText = (log: string, one: Omit<Statement, "signature">): string =>
  `quorate/log/v1 ${log} ${one.type} ${one.height} ${one.round} ${one.prepared} ${one.from} ${one.hash}`;

/**
 * f: the maximum number of Byzantine or offline trustees that a committee of this size tolerates.
 */
export const faultsOf = (trustees: number): number => Math.floor((trustees - 1) / 3);

/**
 * c: the quorum size, chosen so that any two quorums share f + 1 trustees. The usual 2f + 1 is
 * enough only if N = 3f + 1.
 */
export const quorumSizeOf = (trustees: number): number =>
  Math.ceil((trustees + faultsOf(trustees) + 1) / 2);

/** The trustees of one height, in the order in which they lead. */
export type Committee = readonly PeerId[];
