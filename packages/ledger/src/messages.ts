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

/** A checkpoint with the signatures of 100 trustees has 20 kB. */
const note = nullable(textLike(/^[^]{1,32768}$/, "a note"));

const request = fieldsOf({
  /** A random word. A writer that starts asks with it what each trustee has cosigned. */
  rollCall: nullable(textLike(/^[\w/.-]{1,200}$/, "a word")),
  /** To be cosigned. The writer has signed it. */
  checkpoint: note,
  /** The newest certified one. */
  certified: note,
  /** The index of the shard's last gap, or 0. */
  gap: wholeNumber,
  /** The writer wants signatures for the contract too. */
  anchor: trueOrFalse,
});

const reply = fieldsOf({
  /** The last one that the trustee has cosigned, with the writer's signature and its own. */
  checkpoint: note,
  /** At a roll call, the newest certified one that it has. */
  certified: note,
  anchor: nullable(parsedBy(parseSignature)),
  /** Over `rollCallBytes`, in base64. */
  rollCall: nullable(textLike(/^[A-Za-z0-9+/]{86}==$/, "a signature")),
});

export type Request = ReadBy<typeof request>;
export type Reply = ReadBy<typeof reply>;

export const parseRequest = (text: string) => parseJson(text, "the request", request);
export const parseReply = (text: string) => parseJson(text, "the reply", reply);

/** A signature over these shows that a reply is fresh. A restored etcd holds old ones. */
export const rollCallBytes = (word: string, checkpoint: string | null): Uint8Array =>
  utf8(`quorate/roll-call/v1\n${word}\n${checkpoint ?? ""}`);
