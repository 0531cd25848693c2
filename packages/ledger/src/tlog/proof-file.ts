import { assert, err, fromBase64, ok, type Result, toBase64, type Verify } from "@quorate/core";
import {
  parseHash,
  parseSize,
  type Refusal,
  refuse,
  type VerifiedCheckpoint,
  verifyCheckpoint,
} from "./checkpoint.ts";
import type { Policy } from "./policy.ts";
import { isSize, leafHash, verifyInclusion } from "./tree.ts";

const HEADER = "c2sp.org/tlog-proof@v1";
/** Maximum hashes in a proof, which is the height of the largest supported tree. */
const HASHES_MAX = 53;

/** A proof that a log contains an entry, which can be verified offline. @see c2sp.org/tlog-proof */
export interface ProofFile {
  /** Optional application data, such as the entry itself. No signature covers it. */
  readonly extra?: Uint8Array;
  readonly index: number;
  readonly proof: readonly Uint8Array[];
  /** The signed checkpoint, exactly as the log served it. */
  readonly checkpoint: string;
}

export function formatProofFile({ extra, index, proof, checkpoint }: ProofFile): string {
  assert(isSize(index), "an index is a natural number");
  const extraLines = extra === undefined ? [] : [`extra ${toBase64(extra)}`];
  const hashes = proof.map((hash) => toBase64(hash));
  return [HEADER, ...extraLines, `index ${index}`, ...hashes, "", checkpoint].join("\n");
}

export function parseProofFile(text: string): Result<ProofFile, string> {
  const split = text.indexOf("\n\n");
  const lines = text.slice(0, split).split("\n");
  if (split < 0 || lines.shift() !== HEADER)
    return err(`a proof must begin with ${HEADER}, and have an empty line before its checkpoint`);
  const take = (word: string): string | undefined =>
    lines[0]?.startsWith(word) ? lines.shift()?.slice(word.length) : undefined;
  const encoded = take("extra ");
  const extra = encoded === undefined ? undefined : fromBase64(encoded);
  if (extra === null) return err("the proof's extra data must be base64");
  const index = parseSize(take("index ") ?? "");
  if (index === null) return err('the proof needs a line "index NUMBER"');
  if (lines.length > HASHES_MAX) return err(`the proof has more than ${HASHES_MAX} hashes`);
  const proof = lines.map(parseHash).filter((hash) => hash !== null);
  if (proof.length < lines.length) return err("each hash of the proof must be 32 bytes in base64");
  return ok({ ...(extra && { extra }), index, proof, checkpoint: text.slice(split + 2) });
}

/** Verifies that the checkpoint meets the policy, and that its tree holds `entry` at the file's index. */
export function verifyProofFile(
  { index, proof, checkpoint }: ProofFile,
  entry: Uint8Array,
  policy: Policy,
  verify: Verify,
): Result<VerifiedCheckpoint, Refusal> {
  const head = verifyCheckpoint(checkpoint, policy, verify);
  if (!head.ok || verifyInclusion(head.value, index, leafHash(entry), proof)) return head;
  return refuse("NOT_INCLUDED", `the proof does not show this entry at index ${index}`);
}
