import { expect, it } from "vitest";
import { framesOf } from "./streams.ts";

async function lengthsIn(bytes: readonly number[], chunkBytes: number): Promise<number[]> {
  async function* chunks(): AsyncIterable<Uint8Array> {
    for (let at = 0; at < bytes.length; at += chunkBytes)
      yield Uint8Array.from(bytes.slice(at, at + chunkBytes));
  }
  const lengths: number[] = [];
  for await (const frame of framesOf(chunks(), 300))
    lengths.push(frame.filter((b) => b === 7).length);
  return lengths;
}

it.each([1, 2, 5, 1_000])("frames are whole when they come in chunks of %i bytes", async (size) => {
  const bytes = [2, 7, 7, 0, 0xac, 2, ...new Uint8Array(300).fill(7), 0];
  expect(await lengthsIn(bytes, size)).toEqual([2, 0, 300, 0]);
});

it("a length that is too great, or never ends, is refused", async () => {
  await expect(lengthsIn([0xad, 2], 1)).rejects.toThrow("too long");
  await expect(lengthsIn([0x80, 0x80, 0x80], 1)).rejects.toThrow("too long");
});
