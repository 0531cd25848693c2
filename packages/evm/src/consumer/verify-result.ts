import { formatValue, parseValueInput } from "@quorate/core";
import type { Block, Cluster } from "./cluster.ts";
import { questionResultOf } from "./results.ts";

/**
 * The question has no result, or another one. The proof does not show that the row is in its list. Or
 * a host's files are not that list's, which says nothing about the row.
 */
export type VerificationCode = "NOT_RECORDED" | "WRONG_VALUE" | "NOT_IN_LIST" | "WRONG_FILES";

/** The chain does not confirm what was presented. Any other error says nothing about that. */
export class VerificationError extends Error {
  override readonly name = "VerificationError";
  readonly code: VerificationCode;

  constructor(code: VerificationCode, message: string) {
    super(message);
    this.code = code;
  }
}

/**
 * Resolves only if a question's result at a block is `value`. It throws rather than return false,
 * so that a program can't act on an answer that it forgot to check.
 * @throws VerificationError NOT_RECORDED or WRONG_VALUE, and Error as `questionResultOf`
 * @example
 * ```ts
 * import { verifyResult } from "quorate/consumer";
 *
 * const rpc = ["https://a.example", "https://b.example"];
 * const cluster = { rpc, recorder: "0x…", clusterId: "billing" };
 * await verifyResult(cluster, "invoice-17", 1250n, "finalized");
 * ```
 */
export async function verifyResult(
  cluster: Cluster,
  name: string,
  value: bigint | string,
  block: Block,
): Promise<void> {
  const presented = parseValueInput(value, 256);
  if (!presented.ok) throw new TypeError(presented.error.message);
  const result = await recordedValueOf(cluster, name, block);
  if (result !== presented.value)
    throw new VerificationError(
      "WRONG_VALUE",
      `the result of ${name} is ${formatValue(result)}, not ${formatValue(presented.value)}`,
    );
}

/** @throws VerificationError NOT_RECORDED, and Error as `questionResultOf` */
export async function recordedValueOf(
  cluster: Cluster,
  name: string,
  block: Block,
): Promise<bigint> {
  const result = await questionResultOf(cluster, name, block);
  if (result !== null) return result.value;
  const at = typeof block === "bigint" ? `block ${block}` : `the ${block} block`;
  throw new VerificationError(
    "NOT_RECORDED",
    `the question ${name} has no result at ${at}. Check its name and the cluster's id, or try again later`,
  );
}
