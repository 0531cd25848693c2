import type { BlockSpan } from "@quorate/core/internal";
import { type Chain, ChainError, type RecordedKeys } from "@quorate/ports";
import type { Options } from "../uses.ts";

/**
 * The contract's final records in an inclusive block range. The range is empty if the chain has not
 * grown.
 */
export interface RecordedSpan {
  readonly fromBlock: bigint;
  readonly throughBlock: bigint;
  /** The chain's final head. */
  readonly final: bigint;
  readonly keys: RecordedKeys["keys"];
  /** True if the contract was deployed in this range. */
  readonly hasDeployment?: boolean;
}

export interface RecordedRequest {
  readonly fromBlock: bigint;
  readonly toBlock: bigint;
  /**
   * Chooses the size of block ranges for log requests, and is told whether this request succeeded.
   */
  readonly span: BlockSpan;
  readonly isCatchingUp: boolean;
}

export const min = (a: bigint, b: bigint): bigint => (a < b ? a : b);

/**
 * Reads the `Recorded` events on which the endpoints agree.
 * @returns null if the answer may be truncated
 */
export async function readRecorded(
  chain: Pick<Chain, "recordedIn">,
  { fromBlock, toBlock, span, isCatchingUp }: RecordedRequest,
  options: Options,
): Promise<RecordedKeys | null> {
  const blocks = Number(toBlock - fromBlock) + 1;
  const recordedIn = chain.recordedIn?.bind(chain);
  if (recordedIn === undefined) throw new Error("a spent index needs a chain with `recordedIn`");
  const ask = (): Promise<RecordedKeys> =>
    recordedIn(fromBlock, toBlock, { ...options, agreed: true });
  try {
    let read = await ask();
    // Repeat a read that found nothing while catching up, because a server behind a load balancer
    // may lack the logs and return an empty list. An up-to-date node needs no repeat: it notices a
    // missing event when that result is deleted from etcd.
    const isEmpty = read.keys.length === 0 && !read.hasDeployment;
    if (isEmpty && isCatchingUp) read = await ask();
    return span.onServed(blocks, read.keys.length) ? read : null;
  } catch (error) {
    span.onFailed(blocks);
    throw error;
  }
}

/** The errors that a read can have if some endpoint answers it with a refusal. */
const REFUSALS: readonly ChainError["code"][] = ["STATE_PRUNED", "RPC_ERROR", "RPC_DISAGREE"];

/**
 * Whether the contract may have records up to this block. An endpoint may refuse a pruned state in
 * any words, so every refusal counts as "deployed". If that is wrong, it only costs a longer search.
 */
export async function mayBeDeployedAt(
  chain: Pick<Chain, "charterInForce">,
  block: bigint,
  options: Options,
): Promise<boolean> {
  try {
    return (await chain.charterInForce(block, { ...options, agreed: true })) !== null;
  } catch (error) {
    if (error instanceof ChainError && REFUSALS.includes(error.code)) return true;
    throw error;
  }
}
