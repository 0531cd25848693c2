import { closeSync, fstatSync, openSync, readSync } from "node:fs";
import { MigrationError } from "../errors.ts";

// An etcd snapshot is a bbolt file: a B+tree of pages, in little-endian order. Its bucket "key"
// maps each revision to a protobuf KeyValue. Parsing it directly means that a trustee needs no etcd
// server to read a backup.

const MAGIC = 0xed0cdaed;
const VERSION = 2;
/** A page's header, one of its elements, and a bucket's header all have this size. */
const HEADER_BYTES = 16;
const PAGE = { flags: 8, count: 10, overflow: 12 };
const META = { magic: 16, version: 20, pageBytes: 24, root: 32, transaction: 64, end: 80 };
const BRANCH = 1;
const LEAF = 2;
/** The length of a revision in bbolt. A deletion's revision has one more byte. */
const REVISION_BYTES = 17;
const FIELD = { key: 1, value: 5 };

type ReadPage = (id: bigint) => Buffer;

/** Each write that the snapshot holds, oldest first. A deletion has the value null. */
export function* writesInSnapshot(path: string): Generator<readonly [string, string | null]> {
  const file = openSync(path, "r");
  try {
    const { readPage, root } = openTree(file);
    const bucket = entriesOf(root, readPage).find(([name]) => String(name) === "key")?.[1];
    if (bucket === undefined) throw new Error("it has no keys");
    const pageId = bucket.readBigUInt64LE(0);
    // bbolt stores a small bucket inline, with its page right after its header.
    const top = pageId === 0n ? bucket.subarray(HEADER_BYTES) : readPage(pageId);
    for (const [revision, message] of entriesOf(top, readPage)) {
      const fields = textFieldsOf(message);
      const value = revision.length > REVISION_BYTES ? null : (fields.get(FIELD.value) ?? "");
      yield [fields.get(FIELD.key) ?? "", value];
    }
  } catch (cause) {
    throw new MigrationError(`${path} can't be read as a snapshot of etcd (${String(cause)})`, {
      cause,
    });
  } finally {
    closeSync(file);
  }
}

function openTree(file: number): { readonly readPage: ReadPage; readonly root: Buffer } {
  const { size } = fstatSync(file);
  const read = (position: number, length: number): Buffer => {
    if (position + length > size) throw new Error("a page lies beyond the end of the file");
    const bytes = Buffer.alloc(length);
    readSync(file, bytes, 0, length, position);
    return bytes;
  };
  const first = read(0, META.end);
  if (first.readUInt32LE(META.magic) !== MAGIC || first.readUInt32LE(META.version) !== VERSION)
    throw new Error("the file does not begin with the header of a supported etcd database");
  const pageBytes = first.readUInt32LE(META.pageBytes);
  const second = read(pageBytes, META.end);
  const transactionOf = (meta: Buffer): bigint => meta.readBigUInt64LE(META.transaction);
  const meta = transactionOf(second) > transactionOf(first) ? second : first;
  const seen = new Set<bigint>();
  const readPage: ReadPage = (id) => {
    if (seen.has(id)) throw new Error("the file is damaged: its pages do not form a tree");
    seen.add(id);
    const position = Number(id) * pageBytes;
    const page = read(position, pageBytes);
    const overflow = page.readUInt32LE(PAGE.overflow);
    return overflow === 0 ? page : read(position, (overflow + 1) * pageBytes);
  };
  return { readPage, root: readPage(meta.readBigUInt64LE(META.root)) };
}

function* entriesOf(page: Buffer, readPage: ReadPage): Generator<readonly [Buffer, Buffer]> {
  const flags = page.readUInt16LE(PAGE.flags);
  if (flags !== BRANCH && flags !== LEAF) throw new Error("a page of the file has an unknown type");
  for (let i = 1; i <= page.readUInt16LE(PAGE.count); i++) {
    const element = page.subarray(i * HEADER_BYTES);
    if (flags === BRANCH) {
      yield* entriesOf(readPage(element.readBigUInt64LE(8)), readPage);
      continue;
    }
    const keyAt = element.readUInt32LE(4);
    const valueAt = keyAt + element.readUInt32LE(8);
    const end = valueAt + element.readUInt32LE(12);
    yield [element.subarray(keyAt, valueAt), element.subarray(valueAt, end)];
  }
}

/** The length-delimited fields of a protobuf message whose other fields are all varints. */
function textFieldsOf(message: Buffer): ReadonlyMap<number, string> {
  const fields = new Map<number, string>();
  let at = 0;
  const varint = (): number => {
    let value = 0;
    for (let weight = 1; ; weight *= 128) {
      const byte = message.readUInt8(at++);
      value += (byte & 127) * weight;
      if (byte < 128) return value;
    }
  };
  while (at < message.length) {
    const tag = varint();
    const length = varint();
    if ((tag & 7) !== 2) continue;
    fields.set(tag >> 3, message.toString("utf8", at, at + length));
    at += length;
  }
  return fields;
}
