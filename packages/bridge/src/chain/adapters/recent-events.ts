import { ChainError, type Hex } from "@quorate/core/ports";
import { type AgreedChain, type ChainLog, type LogFilter, searchLogs } from "@quorate/evm";
import { toEventSelector } from "viem";
import type { BlockOptions } from "./adapter.ts";

interface RecentEvent {
  readonly transactionHash: Hex;
  readonly block: number;
  readonly topics: readonly Hex[];
  readonly data: Hex;
}

export interface Attestation {
  readonly messageId: Hex | undefined;
  readonly at: { readonly transactionHash: Hex; readonly block: number };
}

/**
 * Maximum pages of logs per search. A user waits for it, and LayerZero's events can't be filtered
 * by application.
 */
const PAGES_MAX = 50;
const ATTESTED = toEventSelector("Attested(bytes32,bytes32)");

/**
 * Yields matching events, newest first. It stops early at the page limit or in an outage, so a
 * missing event proves nothing.
 */
export async function* recentEvents(
  { pool }: AgreedChain,
  filter: LogFilter,
  options: BlockOptions,
): AsyncGenerator<RecentEvent> {
  const decode = (logs: readonly ChainLog[]): readonly RecentEvent[] =>
    logs.map(({ transactionHash, block, topics, data }) => ({
      transactionHash,
      block,
      topics,
      data,
    }));
  const search = { ...options, what: "events", filter, decode, from: 0, to: Number(options.block) };
  let pages = 0;
  try {
    for await (const { found } of searchLogs(pool, search)) {
      yield* found.toReversed();
      if (++pages === PAGES_MAX) return;
    }
  } catch (error) {
    if (!(error instanceof ChainError)) throw error;
  }
}

/**
 * Finds an adapter's newest `Attested` event for a log key. If `messageId` is null, any message
 * matches.
 */
export async function findAttestation(
  chain: AgreedChain,
  wanted: { readonly address: string; readonly key: Hex; readonly messageId: Hex | null },
  options: BlockOptions,
): Promise<Attestation | null> {
  const filter = { address: wanted.address, topics: [ATTESTED, wanted.messageId, wanted.key] };
  for await (const { topics, transactionHash, block } of recentEvents(chain, filter, options))
    return { messageId: topics[1], at: { transactionHash, block } };
  return null;
}
