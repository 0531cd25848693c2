import { deserialize, serialize } from "node:v8";
import type { RawProof } from "../../kit/signed-bytes.ts";
import type { Who } from "./people.ts";

/** One input, with all that it takes to run it alone. */
export interface FuzzCase {
  /** "frame" is what gossip has authenticated, "rpc" is bytes off a stream, "proof" is a stored vote with its path. */
  readonly target: "frame" | "rpc" | "proof";
  /** Who seals the envelope around a frame. */
  readonly author: Who;
  /** Who delivers it. */
  readonly forwarder: Who;
  /** The epoch in force. */
  readonly epoch: number;
  /** Wall time, in ms since 1970. */
  readonly atMs: number;
  readonly bytes: Uint8Array;
}

export const caseToHex = (input: FuzzCase): string => serialize(input).toString("hex");

/** @throws Error when the text is not what `caseToHex` wrote. */
export function caseFromHex(hex: string): FuzzCase {
  if (!/^(?:[0-9a-f]{2})+$/.test(hex)) throw new Error("a case is written in hexadecimal digits");
  return deserialize(Buffer.from(hex, "hex"));
}

/** A stored vote's proof as bytes, so that it can be mutated and written down like all else. */
export function writeProof({ index, size, path, signature, leaf }: RawProof): Uint8Array {
  const numbers = Buffer.alloc(16);
  numbers.writeDoubleBE(index, 0);
  numbers.writeDoubleBE(size, 8);
  const parts = [...path, signature].map((part) => [Buffer.from([part.length]), part]);
  return Buffer.concat([numbers, Buffer.from([path.length]), ...parts.flat(), leaf]);
}

/** Reads whatever there is: any bytes are some proof. */
export function readProof(bytes: Uint8Array): RawProof {
  const all = Buffer.alloc(Math.max(17, bytes.length));
  all.set(bytes);
  let at = 17;
  const next = (): Uint8Array => {
    const part = all.subarray(at + 1, at + 1 + (all[at] ?? 0));
    at += 1 + part.length;
    return part;
  };
  const path = Array.from({ length: all[16] ?? 0 }, next);
  const signature = next();
  const leaf = all.subarray(at);
  return { index: all.readDoubleBE(0), size: all.readDoubleBE(8), path, signature, leaf };
}
