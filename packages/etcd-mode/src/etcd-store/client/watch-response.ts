import type { IWatchResponse } from "etcd3";
import protobuf from "protobufjs/minimal.js";

/** A key that was put or deleted. */
export interface WatchEvent {
  isDelete: boolean;
  key: string;
  /** The key's value, as a view into the response's buffer rather than a copy. */
  value: Buffer;
  revision: number;
  /** How many times the key has been written since it was created. */
  version: number;
}

export type WatchResponse = Omit<IWatchResponse, "events"> & {
  /** The response's events. They are decoded lazily, because one response may have 100,000. */
  readonly events: Iterable<WatchEvent>;
};

/** Field numbers of etcd's `rpc.proto` and `kv.proto`, with their wire types. */
const TAG = {
  events: (11 << 3) | 2,
  type: 1 << 3,
  kv: (2 << 3) | 2,
  key: (1 << 3) | 2,
  revision: 3 << 3,
  version: 4 << 3,
  value: (5 << 3) | 2,
} as const;
const EMPTY = Buffer.alloc(0);

/**
 * Decodes a watch response by hand, for speed: every process reads every event, and the generated
 * decoder allocates twenty objects for each.
 * @param decode the generated decoder, for all other fields
 * @throws RangeError if the bytes are truncated
 */
export function readWatchResponse(
  bytes: Buffer,
  decode: (bytes: Buffer) => IWatchResponse,
): WatchResponse {
  const reader = protobuf.Reader.create(bytes);
  const others: Buffer[] = [];
  while (reader.pos < reader.len) {
    const start = reader.pos;
    const tag = reader.uint32();
    reader.skipType(tag & 7);
    if (tag !== TAG.events) others.push(bytes.subarray(start, reader.pos));
  }
  return { ...decode(Buffer.concat(others)), events: readEvents(bytes) };
}

function* readEvents(bytes: Buffer): Generator<WatchEvent, void, void> {
  const reader = protobuf.Reader.create(bytes);
  while (reader.pos < reader.len) {
    const tag = reader.uint32();
    if (tag === TAG.events) yield readEvent(reader);
    else reader.skipType(tag & 7);
  }
}

function readEvent(reader: protobuf.Reader): WatchEvent {
  const event: WatchEvent = { isDelete: false, key: "", value: EMPTY, revision: 0, version: 0 };
  for (const end = endOfField(reader); reader.pos < end;) {
    const tag = reader.uint32();
    if (tag === TAG.type) event.isDelete = reader.uint32() === 1;
    else if (tag === TAG.kv) readKeyValue(reader, event);
    else reader.skipType(tag & 7);
  }
  return event;
}

function readKeyValue(reader: protobuf.Reader, event: WatchEvent): void {
  for (const end = endOfField(reader); reader.pos < end;) {
    const tag = reader.uint32();
    if (tag === TAG.key) event.key = reader.string();
    else if (tag === TAG.revision) event.revision = readNumber(reader);
    else if (tag === TAG.version) event.version = readNumber(reader);
    else if (tag === TAG.value) event.value = reader.bytes() as Buffer;
    else reader.skipType(tag & 7);
  }
}

const endOfField = (reader: protobuf.Reader): number => reader.uint32() + reader.pos;

/**
 * Reads a varint as a number. It is exact below 2^53, which lasts three centuries at a million
 * revisions a second.
 */
function readNumber(reader: protobuf.Reader): number {
  const byte = (reader.buf as Buffer).readUInt8(reader.pos++);
  return byte < 0x80 ? byte : byte - 0x80 + 0x80 * readNumber(reader);
}
