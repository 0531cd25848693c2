import { expect, it } from "vitest";
import { frameSplitter } from "./streams.ts";

function lengthsIn(bytes: readonly number[], chunkBytes: number): number[] {
  const framesIn = frameSplitter(300);
  const frames: Uint8Array[] = [];
  for (let at = 0; at < bytes.length; at += chunkBytes)
    frames.push(...framesIn(Uint8Array.from(bytes.slice(at, at + chunkBytes))));
  return frames.map((frame) => frame.filter((b) => b === 7).length);
}

it.each([1, 2, 5, 1_000])("frames are whole when they come in chunks of %i bytes", (size) => {
  const bytes = [2, 7, 7, 0, 0xac, 2, ...new Uint8Array(300).fill(7), 0];
  expect(lengthsIn(bytes, size)).toEqual([2, 0, 300, 0]);
});

it("a length that is too great, or never ends, is refused", () => {
  expect(() => lengthsIn([0xad, 2], 1)).toThrow("too long");
  expect(() => lengthsIn([0x80, 0x80, 0x80], 1)).toThrow("too long");
});
