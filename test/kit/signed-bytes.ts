import { blake3 } from "@noble/hashes/blake3.js";

// What trustees sign, written a second time from R1. It shares no code with the product.

export interface RawVote {
  /** The charter's fingerprint: hexadecimal digits after 0x. */
  readonly charter: string;
  readonly epoch: bigint;
  readonly txId: string;
  readonly value: bigint;
  readonly nodeId: string;
  readonly issuedAtMs: bigint;
}

export interface RawFrame {
  readonly signature: Uint8Array;
  readonly leaves: readonly Uint8Array[];
}

/** One vote of a frame, with its Merkle path. */
export interface RawProof {
  readonly leaf: Uint8Array;
  readonly index: number;
  readonly size: number;
  readonly path: readonly Uint8Array[];
  readonly signature: Uint8Array;
}

const DOMAIN = Buffer.from("quorate/vote/v2");
const BATCH = Buffer.from("quorate/batch/v1");
const LABEL = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/;
const TX = /^[A-Za-z0-9][A-Za-z0-9._:-]{0,127}$/;
const TIME_MAX = 8_640_000_000_000_000n;

const u16 = (n: number): Buffer => Buffer.from([n >> 8, n & 255]);
export const field = (bytes: Uint8Array): Buffer => Buffer.concat([u16(bytes.length), bytes]);

export function u64(n: bigint): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(BigInt.asUintN(64, n));
  return bytes;
}

const word = (n: bigint): Buffer => Buffer.from(n.toString(16).padStart(64, "0"), "hex");

/** A vote's bytes, whatever its fields hold. */
export function writeVote(
  vote: RawVote,
  domain: Uint8Array = DOMAIN,
  valueBytes: 8 | 32 = 8,
): Uint8Array {
  return Buffer.concat([
    field(domain),
    field(Buffer.from(vote.charter.slice(2), "hex")),
    field(u64(vote.epoch)),
    field(Buffer.from(vote.txId, "latin1")),
    field(valueBytes === 8 ? u64(vote.value) : word(vote.value)),
    field(Buffer.from(vote.nodeId, "latin1")),
    field(u64(vote.issuedAtMs)),
  ]);
}

/** @param count what the frame says that it holds */
export function writeFrame({ signature, leaves }: RawFrame, count = leaves.length): Uint8Array {
  return Buffer.concat([Buffer.of(1), signature, u16(count), ...leaves.map(field)]);
}

function split(bytes: Uint8Array, count: number): Buffer[] | null {
  const parts: Buffer[] = [];
  let rest = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  for (let i = 0; i < count; i++) {
    if (rest.length < 2) return null;
    const end = 2 + rest.readUInt16BE(0);
    if (rest.length < end) return null;
    parts.push(rest.subarray(2, end));
    rest = rest.subarray(end);
  }
  return rest.length === 0 ? parts : null;
}

/** Null unless it is a frame to the last byte. */
export function readFrame(bytes: Uint8Array): RawFrame | null {
  if (bytes.length < 67 || bytes.length > 65_536 || bytes[0] !== 1) return null;
  const count = bytes[65]! * 256 + bytes[66]!;
  const leaves = count < 1 || count > 256 ? null : split(bytes.subarray(67), count);
  return leaves && { signature: bytes.subarray(1, 65), leaves };
}

/** Null unless it is a vote to the last byte, each field within its grammar. */
export function readVote(leaf: Uint8Array, valueBits: 64 | 256 = 64): RawVote | null {
  const [domain, charter, epoch, tx, value, node, issued] = split(leaf, 7) ?? [];
  if (!domain?.equals(DOMAIN) || charter?.length !== 32 || !tx || !node) return null;
  if (epoch?.length !== 8 || !value || issued?.length !== 8) return null;
  const number = BigInt(`0x0${value.toString("hex")}`);
  if (value.length !== (number < 2n ** 64n ? 8 : valueBits / 8)) return null;
  const vote = {
    charter: `0x${charter.toString("hex")}`,
    epoch: epoch.readBigUInt64BE(),
    txId: tx.toString("latin1"),
    value: number,
    nodeId: node.toString("latin1"),
    issuedAtMs: issued.readBigUInt64BE(),
  };
  const fits = LABEL.test(vote.nodeId) && TX.test(vote.txId) && vote.issuedAtMs <= TIME_MAX;
  return fits && vote.epoch >= 1n && vote.epoch < 2n ** 53n ? vote : null;
}

export const fromBase64 = (text: unknown): Buffer =>
  Buffer.from(typeof text === "string" ? text : "", "base64");

/** A proof as etcd and evidence hold it. Anything else gives one that does not verify. */
export function readProofJson(json: unknown): RawProof {
  const { leaf, signature, path, index, size } = Object(json);
  const joined = fromBase64(path);
  const length = Math.ceil(joined.length / 32);
  const siblings = Array.from({ length }, (_, i) => joined.subarray(32 * i, 32 * i + 32));
  return { leaf: fromBase64(leaf), signature: fromBase64(signature), path: siblings, index, size };
}

type HeldProof = Omit<RawProof, "leaf" | "path"> & Readonly<Record<"leaf" | "path", string>>;

/** A proof as a process holds it. */
export const rawProofOf = (held: HeldProof): RawProof => ({
  ...readProofJson(held),
  signature: held.signature,
});

export const heldProofOf = (raw: RawProof): HeldProof => ({
  ...raw,
  leaf: Buffer.from(raw.leaf).toString("base64"),
  path: Buffer.concat(raw.path).toString("base64"),
});

// Merkle trees as in RFC 6962: a leaf is hashed behind a 0, an inner node behind a 1.
const hash = (kind: number, ...parts: Uint8Array[]): Uint8Array =>
  blake3(Buffer.concat([Buffer.of(kind), ...parts]));
/** The votes of a frame share their inner nodes, and a long load has a million paths' worth of them. */
const inner = new Map<string, Uint8Array>();
const INNER_MAX = 100_000;

function parentOf(left: Uint8Array, right: Uint8Array): Uint8Array {
  const children = Buffer.concat([left, right]).toString("latin1");
  if (inner.size >= INNER_MAX) inner.clear();
  if (!inner.has(children)) inner.set(children, hash(1, left, right));
  return inner.get(children)!;
}

const leftOf = (size: number): number => 2 ** (Math.ceil(Math.log2(size)) - 1);
const signed = (size: number, root: Uint8Array) => Buffer.concat([field(BATCH), u16(size), root]);

function rootOf(leaves: readonly Uint8Array[]): Uint8Array {
  if (leaves.length === 1) return hash(0, leaves[0]!);
  const left = leftOf(leaves.length);
  return hash(1, rootOf(leaves.slice(0, left)), rootOf(leaves.slice(left)));
}

export function pathOf(leaves: readonly Uint8Array[], index: number): readonly Uint8Array[] {
  if (leaves.length === 1) return [];
  const at = leftOf(leaves.length);
  const [left, right] = [leaves.slice(0, at), leaves.slice(at)];
  return index < at
    ? [...pathOf(left, index), rootOf(right)]
    : [...pathOf(right, index - at), rootOf(left)];
}

/**
 * Each leaf's own path, from a multiproof.
 * @param leaves some of a frame of `size`, by index
 * @param others the roots of the largest subtrees without any of them, from left to right
 */
export function pathsOf(leaves: ReadonlyMap<number, Uint8Array>, size: number, others: Buffer) {
  const paths = new Map(Array.from(leaves.keys(), (index) => [index, [] as Uint8Array[]]));
  let taken = 0;
  const visit = (from: number, width: number, inside: readonly number[]): Uint8Array => {
    if (inside.length === 0) return others.subarray(taken, (taken += 32));
    if (width === 1) return hash(0, leaves.get(from)!);
    const half = leftOf(width);
    const sides = Object.groupBy(inside, (index) => (index < from + half ? "left" : "right"));
    const left = visit(from, half, sides.left ?? []);
    const right = visit(from + half, width - half, sides.right ?? []);
    for (const index of inside) paths.get(index)!.push(index < from + half ? right : left);
    return parentOf(left, right);
  };
  visit(0, size, [...leaves.keys()]);
  return paths;
}

/** The root that a path leads to; null when its length does not fit the place. */
function climb({ leaf, index, size, path }: Omit<RawProof, "signature">): Uint8Array | null {
  const sibling = path.at(-1);
  if (size === 1 || sibling?.length !== 32) return size === 1 && !sibling ? hash(0, leaf) : null;
  const at = leftOf(size);
  const place = index < at ? { index, size: at } : { index: index - at, size: size - at };
  const own = climb({ leaf, ...place, path: path.slice(0, -1) });
  return own && (index < at ? parentOf(own, sibling) : parentOf(sibling, own));
}

/** What the signature of a frame covers. */
export const messageOf = (leaves: readonly Uint8Array[]) => signed(leaves.length, rootOf(leaves));

/** The same by one vote's proof; null when the proof is malformed. */
export function messageBy(proof: RawProof): Uint8Array | null {
  const { index, size } = proof;
  const isPlace = [index, size].every(Number.isInteger) && index >= 0 && index < size;
  const root = isPlace && size <= 256 ? climb(proof) : null;
  return root && signed(size, root);
}
