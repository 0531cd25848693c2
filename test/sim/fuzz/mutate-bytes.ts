import type { SeededRandom } from "@quorate/testkit";
import { pick } from "../../kit/pick.ts";

const BYTES = [0, 1, 2, 8, 15, 16, 32, 64, 127, 128, 255];
const LENGTHS = [0, 1, 7, 8, 9, 255, 256, 257, 512, 513, 65_535];

/** One to four changes that know nothing of what the bytes mean. @param other what may be spliced in */
export function mutateBytes(start: Uint8Array, random: SeededRandom, other: Uint8Array) {
  let bytes = start;
  const below = (limit: number): number => random.below(Math.max(1, limit));
  const splice = (at: number, count: number, put: ArrayLike<number> = []): Uint8Array =>
    Buffer.concat([bytes.subarray(0, at), Uint8Array.from(put), bytes.subarray(at + count)]);
  const mutations: readonly ((at: number) => Uint8Array)[] = [
    (at) => splice(at, 1, [(bytes[at] ?? 0) ^ (1 << below(8))]),
    (at) => splice(at, 1, [below(256)]),
    (at) => splice(at, 1, [(bytes[at] ?? 0) + pick(random, [1, 255])]),
    (at) => splice(at, 1, [pick(random, BYTES)]),
    (at) => splice(at, 0, random.bytes(1 + below(4))),
    (at) => splice(at, 1 + below(4)),
    (at) => {
      const piece = bytes.subarray(at, at + 1 + below(64));
      return splice(below(bytes.length), 0, piece);
    },
    (at) => bytes.subarray(0, at),
    // Two inputs, each cut where it happens to be.
    (at) => splice(at, bytes.length, other.subarray(below(other.length))),
    // And at the same place, so that the lengths before it stay true.
    (anywhere) => {
      const at = anywhere % Math.max(1, other.length);
      return splice(at, bytes.length, other.subarray(at));
    },
    // Two bytes together are a length, more often than not.
    (at) => {
      const length = pick(random, LENGTHS);
      return splice(at, 2, [length >> 8, length & 255]);
    },
  ];
  for (let left = 1 + below(4); left > 0; left--)
    bytes = pick(random, mutations)(below(bytes.length));
  return Uint8Array.from(bytes);
}
