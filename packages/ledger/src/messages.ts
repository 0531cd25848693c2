import {
  fieldsOf,
  nullable,
  parsedBy,
  parseJson,
  parseSignature,
  type ReadBy,
  textLike,
  trueOrFalse,
  utf8,
  wholeNumber,
} from "@quorate/core";

/** A signed checkpoint. With the signatures of 100 trustees it takes 20 kB. */
const note = nullable(textLike(/^[^]{1,32768}$/, "a note"));

const request = fieldsOf({
  /**
   * A random challenge. A starting writer sends it to ask each trustee for the last checkpoint that
   * it cosigned.
   */
  rollCall: nullable(textLike(/^[\w/.-]{1,200}$/, "a word")),
  /** The checkpoint to cosign, already signed by the writer. */
  checkpoint: note,
  /** The newest certified checkpoint. */
  certified: note,
  /** The index of the shard's last `gap` entry, which marks missing commits. 0 if there is none. */
  gap: wholeNumber,
  /** Whether the writer also wants signatures to anchor the checkpoint in the contract. */
  anchor: trueOrFalse,
});

const reply = fieldsOf({
  /** The last checkpoint that the trustee cosigned, with the writer's signature and its own. */
  checkpoint: note,
  /**
   * The newest checkpoint that this trustee has with a quorum of cosignatures. Sent in reply to a
   * starting writer's `rollCall` challenge.
   */
  certified: note,
  anchor: nullable(parsedBy(parseSignature)),
  /** The trustee's signature over `rollCallBytes`, in base64. */
  rollCall: nullable(textLike(/^[A-Za-z0-9+/]{86}==$/, "a signature")),
});

export type Request = ReadBy<typeof request>;
export type Reply = ReadBy<typeof reply>;

export const parseRequest = (text: string) => parseJson(text, "the request", request);
export const parseReply = (text: string) => parseJson(text, "the reply", reply);

/**
 * The bytes that a trustee signs to prove that its reply is fresh. A restored etcd may hold old
 * replies.
 */
export const rollCallBytes = (word: string, checkpoint: string | null): Uint8Array =>
  utf8(`quorate/roll-call/v1\n${word}\n${checkpoint ?? ""}`);
