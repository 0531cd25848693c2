import {
  assert,
  equalBytes,
  err,
  fromBase64,
  ok,
  type Result,
  toBase64,
  type Verify,
} from "@quorate/core";
import { parseNote, type Signer, signersOf } from "./note.ts";
import { meetsQuorum, type Policy } from "./policy.ts";
import { HASH_BYTES, isSize, rootOf, type TreeHead } from "./tree.ts";

/** A tree head, and the name of its log. @see c2sp.org/tlog-checkpoint */
export interface Checkpoint extends TreeHead {
  readonly origin: string;
}

/** The text that a log and its cosigners sign. */
export function formatCheckpoint({ origin, size, root }: Checkpoint): string {
  assert(/^[^\n]+$/.test(origin), "an origin is one line");
  assert(isSize(size), "a tree's size is a natural number");
  assert(root.length === HASH_BYTES, "a root is a hash");
  return `${origin}\n${size}\n${toBase64(root)}\n`;
}

/** Parses a decimal number below 2^53 without leading zeros. Null for any other text. */
export function parseSize(text: string): number | null {
  return /^(?:0|[1-9]\d*)$/.test(text) && isSize(Number(text)) ? Number(text) : null;
}

export function parseHash(text: string): Uint8Array | null {
  const hash = fromBase64(text);
  return hash?.length === HASH_BYTES ? hash : null;
}

/** Parses a checkpoint's text, without its signatures. Extension lines are ignored. */
export function parseCheckpoint(text: string): Result<Checkpoint, string> {
  const lines = text.split("\n");
  if (lines.pop() !== "" || lines.length < 3 || lines.includes(""))
    return err("a checkpoint must have three or more lines, none of them empty");
  const [origin = "", sizeLine = "", rootLine = ""] = lines;
  const size = parseSize(sizeLine);
  if (size === null) return err("the checkpoint's size must be a decimal number below 2^53");
  const root = parseHash(rootLine);
  if (root === null) return err("the checkpoint's root must be 32 bytes in base64");
  if (size === 0 && !equalBytes(root, rootOf([])))
    return err("the checkpoint's root is not that of the empty tree");
  return ok({ origin, size, root });
}

/** A checkpoint whose signatures satisfy a trust policy. */
export interface VerifiedCheckpoint extends Checkpoint {
  readonly signers: readonly Signer[];
}

/**
 * Why a signed checkpoint or a proof was rejected. NO_QUORUM may be temporary, because more
 * cosignatures can still arrive. It does not show that the entry is in the log.
 */
export interface Refusal {
  readonly kind: "MALFORMED" | "BAD_SIGNATURE" | "UNKNOWN_LOG" | "NO_QUORUM" | "NOT_INCLUDED";
  readonly message: string;
}

export const refuse = (kind: Refusal["kind"], message: string) => err<Refusal>({ kind, message });

/**
 * Verifies that a checkpoint is signed by a log that the policy trusts, under that log's name, and
 * cosigned by a quorum of witnesses. This does not prove that the checkpoint is the newest: compare
 * it with the last one that you saw, and check the signers' timestamps.
 * @param policy as `parsePolicy` returns it
 */
export function verifyCheckpoint(
  signed: string,
  policy: Policy,
  verify: Verify,
): Result<VerifiedCheckpoint, Refusal> {
  const note = parseNote(signed);
  if (!note.ok) return refuse("MALFORMED", note.error);
  const checkpoint = parseCheckpoint(note.value.text);
  if (!checkpoint.ok) return refuse("MALFORMED", checkpoint.error);
  const { origin } = checkpoint.value;
  const logs = policy.logs.filter(({ key }) => key.name === origin);
  const keys = [...logs, ...policy.witnesses].map(({ key }) => key);
  const signers = signersOf(note.value, keys, verify);
  if (!signers.ok) return refuse("BAD_SIGNATURE", signers.error);
  const hasSigned = ({ key }: Policy["logs"][number]): boolean =>
    signers.value.some((signer) => signer.key === key);
  if (!logs.some(hasSigned))
    return refuse(
      "UNKNOWN_LOG",
      `the checkpoint is not signed by any key that the policy lists for the log ${origin}`,
    );
  const witnesses = policy.witnesses.filter(hasSigned).map(({ name }) => name);
  if (meetsQuorum(policy, witnesses)) return ok({ ...checkpoint.value, signers: signers.value });
  const names = witnesses.join(", ") || "no witness";
  return refuse(
    "NO_QUORUM",
    `only ${names} cosigned, and the quorum "${policy.quorum}" needs more`,
  );
}
