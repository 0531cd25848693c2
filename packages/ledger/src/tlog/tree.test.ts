import { bytesToHex, unwrap } from "@quorate/core";
import { describe, expect, it } from "vitest";
import { LogReader } from "./reader.ts";
import { entriesOf, flipped, logOf } from "./testing/fixtures.ts";
import {
  appendLeaves,
  EMPTY_FRONTIER,
  headOf,
  inclusionPath,
  leafHash,
  verifyConsistency,
  verifyInclusion,
} from "./tree.ts";

const leaves = entriesOf(20).map(leafHash);
const headAt = (size: number) => headOf(appendLeaves(EMPTY_FRONTIER, leaves.slice(0, size)));
function readerAt(size: number): LogReader {
  const { head, files } = logOf(entriesOf(size));
  return new LogReader(head, files);
}

/** Each proof with one byte changed, or with one hash more, less or shorter. */
const damaged = (proof: readonly Uint8Array[]): (readonly Uint8Array[])[] => [
  [...proof, leaves[0]!],
  [leaves[0]!, ...proof],
  ...proof.flatMap((hash, i) => [
    proof.toSpliced(i, 1),
    proof.with(i, hash.slice(1)),
    ...Array.from(hash, (_, at) => proof.with(i, flipped(hash, at))),
  ]),
];

const PAIRS = leaves.flatMap((_, last) =>
  leaves.slice(0, last + 1).map((_leaf, index) => [index, last + 1] as const),
);

describe("a tree", () => {
  it("has the hash of no bytes as its root while it is empty", () => {
    expect(bytesToHex(headAt(0).root)).toBe(
      "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855",
    );
  });

  it("has paths beyond 2^32 entries", () => {
    const { siblings } = inclusionPath(2 ** 52 + 1, 2 ** 52 + 3);
    expect(siblings).toEqual([
      { start: 2 ** 52, end: 2 ** 52 + 1, isLeft: true },
      { start: 2 ** 52 + 2, end: 2 ** 52 + 3, isLeft: false },
      { start: 0, end: 2 ** 52, isLeft: true },
    ]);
  });
});

describe("an inclusion proof", () => {
  it("holds for its entry at its index, and for nothing else", () => {
    for (const [index, size] of PAIRS) {
      const [head, leaf] = [headAt(size), leaves[index]!];
      const proof = unwrap(readerAt(size).inclusionProof(index));
      const indexes = [-1, 0.5, Number.NaN, ...leaves.keys(), 2 ** 53];
      expect(indexes.filter((at) => verifyInclusion(head, at, leaf, proof))).toEqual([index]);
      expect(leaves.filter((other) => verifyInclusion(head, index, other, proof))).toEqual([leaf]);
      expect(damaged(proof).filter((bad) => verifyInclusion(head, index, leaf, bad))).toEqual([]);
    }
  });

  it("is refused for a size that is no natural number", () => {
    for (const size of [0, 1.5, Infinity, Number.NaN])
      expect(verifyInclusion({ ...headAt(1), size }, 0, leaves[0]!, [])).toBe(false);
  });
});

describe("a consistency proof", () => {
  it("holds for its two trees, and for no other root", () => {
    for (const [last, size] of PAIRS) {
      const [old, head] = [headAt(last + 1), headAt(size)];
      const proof = unwrap(readerAt(size).consistencyProof(old.size));
      expect(verifyConsistency(old, head, proof)).toBe(true);
      expect(verifyConsistency({ ...old, root: flipped(old.root, 0) }, head, proof)).toBe(false);
      expect(verifyConsistency(old, { ...head, root: flipped(head.root, 0) }, proof)).toBe(false);
      expect(verifyConsistency(head, old, proof)).toBe(old.size === size);
      expect(damaged(proof).filter((bad) => verifyConsistency(old, head, bad))).toEqual([]);
    }
  });

  it("is empty from the empty tree, whose root must be right", () => {
    const wrong = { size: 0, root: leaves[0]! };
    expect(unwrap(readerAt(5).consistencyProof(0))).toEqual([]);
    expect(verifyConsistency(headAt(0), headAt(5), [])).toBe(true);
    expect(verifyConsistency(headAt(0), headAt(0), [])).toBe(true);
    expect(verifyConsistency(headAt(0), headAt(5), [leaves[0]!])).toBe(false);
    expect(verifyConsistency(wrong, headAt(5), [])).toBe(false);
    expect(verifyConsistency(headAt(0), wrong, [])).toBe(false);
  });
});
