import type { Chain, RecordedKeys } from "@quorate/ports";
import type { Options } from "../uses.ts";
import type { BlockSpan } from "./block-span.ts";

/** The final records of some blocks, both included. It has no blocks if the chain has not grown. */
export interface RecordedSpan {
  readonly fromBlock: bigint;
  readonly throughBlock: bigint;
  /** The chain's final head. */
  readonly final: bigint;
  readonly keys: RecordedKeys["keys"];
}

export interface RecordedRequest {
  readonly fromBlock: bigint;
  readonly toBlock: bigint;
  /** Told how the endpoints have taken the request's width. */
  readonly span: BlockSpan;
  readonly isCatchingUp: boolean;
}

/**
 * A larger answer is read again in narrower spans: some providers silently cut one at 1,000 logs, and
 * storing a large one blocks the event loop.
 */
const KEYS_PER_READ = 900;

/** The `Recorded` events on which the endpoints agree. @returns null when the answer may have been cut */
export async function readRecorded(
  chain: Pick<Chain, "recordedIn">,
  { fromBlock, toBlock, span, isCatchingUp }: RecordedRequest,
  options: Options,
): Promise<RecordedKeys | null> {
  const blocks = toBlock - fromBlock + 1n;
  const recordedIn = chain.recordedIn?.bind(chain);
  if (recordedIn === undefined) throw new Error("a spent index needs a chain with `recordedIn`");
  const ask = (): Promise<RecordedKeys> =>
    recordedIn(fromBlock, toBlock, { ...options, agreed: true });
  try {
    let read = await ask();
    // Behind a load balancer, a server that lacks the logs answers with none. A node that keeps
    // up notices that when the result leaves etcd. One that catches up may have missed the moment.
    const isEmpty = read.keys.length === 0 && !read.hasDeployment;
    if (isEmpty && isCatchingUp) read = await ask();
    span.onServed(blocks, read.keys.length);
    return read.keys.length > KEYS_PER_READ && blocks > 1n ? null : read;
  } catch (error) {
    span.onFailed(blocks);
    throw error;
  }
}
