// The messages of the exchange, and their encoding. Numbers are big-endian, and a text is its length in
// one byte, then ASCII.
//
//     message   version (1 byte) kind (1) series (6), then by kind:
//     changes   isLoaded (1) head, forgotten, after, through, answers (6 each) count (2) pre-votes
//     fetch     id, after (6 each)
//     look-up   id (6) count (2) names
//     pre-vote  name, flags (1) attempt (1) correctedOn (1) value, early vote, count (1) node ids
//     value     size (1), then 0 bytes for none, or 8, or 32

import {
  type Charter,
  err,
  LIMITS,
  type NodeId,
  ok,
  type PreVote,
  parseNodeId,
  parseQuestionName,
  parseWideValue,
  type QuestionName,
  type Result,
  toBinary,
  type Value,
  valueBitsOf,
} from "@quorate/core";

const VERSION = 1;
const KINDS = { changes: 1, fetch: 2, lookUp: 3 } as const;
export const FLAGS = { hasGivenUp: 1, isReady: 2, isConfirmed: 4, all: 7 } as const;

/** Maximum pre-votes or names in a message. Handling that many takes a few ms. */
export const PAGE_MAX = 1_024;
/** A page ends once it has this size. One more pre-vote of at most 7 kB stays within the link's limit. */
export const PAGE_BYTES = 256 * 1_024;
/** A pre-vote without its name and dissenters. */
const FIXED_BYTES_MAX = 71;

/** Some of the sender's pre-votes. Without any, it is a heartbeat. */
export interface Changes {
  readonly kind: "changes";
  /** The sender's series. */
  readonly series: number;
  /** Whether the sender has published all its pre-votes from before its start. */
  readonly isLoaded: boolean;
  /** The number of the sender's newest change. */
  readonly head: number;
  /** The number of the newest change that replaced a pre-vote and is no longer offered, or 0. */
  readonly forgotten: number;
  /** `preVotes` has all offered changes with a number above `after`, up to `through`, and maybe others. */
  readonly after: number;
  readonly through: number;
  /** The id of the request that this message answers, or 0. */
  readonly answers: number;
  readonly preVotes: readonly PreVote[];
}

/** Requests the next page of the receiver's changes. */
export interface Fetch {
  readonly kind: "fetch";
  /** The receiver's series. */
  readonly series: number;
  readonly id: number;
  readonly after: number;
}

/** Requests the receiver's pre-votes on these names, offered or not. */
export interface LookUp {
  readonly kind: "lookUp";
  /** The receiver's series. */
  readonly series: number;
  readonly id: number;
  readonly names: readonly QuestionName[];
}

export type Message = Changes | Fetch | LookUp;

/** At least the size of a pre-vote's encoding, in bytes. */
export function sizeOf({ name, heldBy }: PreVote): number {
  return heldBy.reduce((bytes, nodeId) => bytes + 1 + nodeId.length, name.length + FIXED_BYTES_MAX);
}

/** How many names a node looks up at once. Their pre-votes fit a page, whoever they are held by. */
export function lookUpMaxOf({ trustees }: Charter): number {
  const heldByBytes = trustees.length * (1 + LIMITS.nodeIdCharsMax);
  return Math.floor(PAGE_BYTES / (LIMITS.questionNameCharsMax + FIXED_BYTES_MAX + heldByBytes));
}

export function encodeMessage(message: Message): Uint8Array {
  const writer = new Writer(64 + itemBytesOf(message));
  writer.byte(VERSION);
  writer.byte(KINDS[message.kind]);
  writer.number(message.series);
  if (message.kind === "changes") {
    const { head, forgotten, after, through, answers, preVotes } = message;
    writer.byte(message.isLoaded ? 1 : 0);
    for (const number of [head, forgotten, after, through, answers]) writer.number(number);
    writer.count(preVotes.length);
    for (const preVote of preVotes) writePreVote(writer, preVote);
  } else if (message.kind === "fetch") {
    writer.number(message.id);
    writer.number(message.after);
  } else {
    writer.number(message.id);
    writer.count(message.names.length);
    for (const name of message.names) writer.text(name);
  }
  return writer.written;
}

function itemBytesOf(message: Message): number {
  if (message.kind === "fetch") return 0;
  if (message.kind === "lookUp") return message.names.length * (1 + LIMITS.questionNameCharsMax);
  return message.preVotes.reduce((bytes, preVote) => bytes + sizeOf(preVote), 0);
}

function writePreVote(writer: Writer, preVote: PreVote): void {
  writer.text(preVote.name);
  writer.byte(
    (preVote.hasGivenUp ? FLAGS.hasGivenUp : 0) |
      (preVote.isReady ? FLAGS.isReady : 0) |
      (preVote.isConfirmed ? FLAGS.isConfirmed : 0),
  );
  writer.byte(preVote.attempt);
  writer.byte(preVote.correctedOn);
  writer.value(preVote.value);
  writer.value(preVote.earlyVote);
  writer.byte(preVote.heldBy.length);
  for (const nodeId of preVote.heldBy) writer.text(nodeId);
}

/**
 * Reads a message from a peer. Dissenters that are not in the charter are left out, because the sender
 * may have another charter for a moment.
 * @returns what is wrong with a malformed message
 */
export function decodeMessage(data: Uint8Array, charter: Charter): Result<Message, string> {
  try {
    const reader = new Reader(data);
    const message = readMessage(reader, charter);
    demand(reader.isAtEnd, "bytes follow its end");
    return ok(message);
  } catch (error) {
    if (error instanceof Malformed) return err(error.message);
    throw error;
  }
}

function readMessage(reader: Reader, charter: Charter): Message {
  demand(reader.byte() === VERSION, "its version is unknown");
  const kind = reader.byte();
  const series = reader.number();
  demand(series > 0, "its series is 0");
  if (kind === KINDS.changes) return readChanges(reader, series, charter);
  demand(kind === KINDS.fetch || kind === KINDS.lookUp, "its kind is unknown");
  const id = reader.number();
  if (kind === KINDS.fetch) return { kind: "fetch", series, id, after: reader.number() };
  return { kind: "lookUp", series, id, names: reader.list(() => readName(reader)) };
}

function readChanges(reader: Reader, series: number, charter: Charter): Changes {
  const loaded = reader.byte();
  demand(loaded <= 1, "a flag is unknown");
  const head = reader.number();
  const forgotten = reader.number();
  const after = reader.number();
  const through = reader.number();
  const answers = reader.number();
  demand(after <= through && Math.max(through, forgotten) <= head, "its numbers are out of order");
  const preVotes = reader.list(() => readPreVote(reader, charter));
  const isLoaded = loaded === 1;
  return { kind: "changes", series, isLoaded, head, forgotten, after, through, answers, preVotes };
}

function readPreVote(reader: Reader, charter: Charter): PreVote {
  const name = readName(reader);
  const flags = reader.byte();
  demand(flags <= FLAGS.all, "a flag is unknown");
  const attempt = reader.byte();
  const correctedOn = reader.byte();
  const isInRange = attempt >= 1 && Math.max(attempt, correctedOn) <= LIMITS.questionAttemptsMax;
  demand(isInRange, "an attempt is out of range");
  const value = reader.value(valueBitsOf(charter));
  const earlyVote = reader.value(valueBitsOf(charter));
  const hasGivenUp = (flags & FLAGS.hasGivenUp) !== 0;
  const isReady = (flags & FLAGS.isReady) !== 0;
  const isConfirmed = (flags & FLAGS.isConfirmed) !== 0;
  const heldBy = readDissenters(reader, charter);
  return { name, value, hasGivenUp, attempt, isReady, earlyVote, correctedOn, heldBy, isConfirmed };
}

function readName(reader: Reader): QuestionName {
  const name = parseQuestionName(reader.text());
  demand(name.ok, "a name is invalid");
  return name.value;
}

function readDissenters(reader: Reader, charter: Charter): readonly NodeId[] {
  const count = reader.byte();
  demand(count <= LIMITS.trusteesMax, "it names too many dissenters");
  const dissenters: NodeId[] = [];
  for (let index = 0; index < count; index++) {
    const nodeId = parseNodeId(reader.text());
    demand(nodeId.ok, "a node id is invalid");
    // The charter's own string is kept, so that the cache holds no copy of it.
    const known = charter.byNodeId.get(nodeId.value)?.nodeId;
    if (known !== undefined && !dissenters.includes(known)) dissenters.push(known);
  }
  return dissenters;
}

class Malformed extends Error {}

function demand(condition: boolean, problem: string): asserts condition {
  if (!condition) throw new Malformed(problem);
}

class Writer {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  #at = 0;

  constructor(bytesMax: number) {
    this.#bytes = new Uint8Array(bytesMax);
    this.#view = new DataView(this.#bytes.buffer);
  }

  get written(): Uint8Array {
    return this.#bytes.subarray(0, this.#at);
  }

  byte(byte: number): void {
    this.#bytes[this.#at++] = byte;
  }

  count(count: number): void {
    this.#view.setUint16(this.#at, count);
    this.#at += 2;
  }

  number(number: number): void {
    this.count(Math.floor(number / 2 ** 32));
    this.#view.setUint32(this.#at, number);
    this.#at += 4;
  }

  text(text: string): void {
    this.byte(text.length);
    for (let index = 0; index < text.length; index++) this.byte(text.charCodeAt(index));
  }

  value(value: Value | null): void {
    if (value === null) return this.byte(0);
    const size = value <= LIMITS.valueMax ? 8 : 32;
    this.byte(size);
    for (let rest: bigint = value, at = size - 8; at >= 0; rest >>= 64n, at -= 8)
      this.#view.setBigUint64(this.#at + at, rest);
    this.#at += size;
  }
}

class Reader {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  get isAtEnd(): boolean {
    return this.#at === this.#bytes.length;
  }

  byte(): number {
    return this.#view.getUint8(this.#take(1));
  }

  number(): number {
    const at = this.#take(6);
    return this.#view.getUint16(at) * 2 ** 32 + this.#view.getUint32(at + 2);
  }

  list<Item>(readItem: () => Item): readonly Item[] {
    const length = this.#view.getUint16(this.#take(2));
    demand(length <= PAGE_MAX, "its list is too long");
    return Array.from({ length }, readItem);
  }

  text(): string {
    const at = this.#take(this.byte());
    return toBinary(this.#bytes.subarray(at, this.#at));
  }

  value(bitsMax: number): Value | null {
    const size = this.byte();
    if (size === 0) return null;
    demand(size === 8 || size * 8 === bitsMax, "a value has the wrong width");
    let sum = this.#view.getBigUint64(this.#take(8));
    for (let read = 8; read < size; read += 8)
      sum = (sum << 64n) | this.#view.getBigUint64(this.#take(8));
    const value = parseWideValue(sum);
    demand(value.ok, "a value has the wrong width");
    return value.value;
  }

  /** @returns where the next bytes begin */
  #take(size: number): number {
    demand(this.#at + size <= this.#bytes.length, "it is cut short");
    this.#at += size;
    return this.#at - size;
  }
}
