import { assert } from "@quorate/core";
import type { AbortOptions, Hex, RecordedEvent } from "@quorate/ports";

import { type RpcCall, RpcFailure } from "../rpc/json-rpc.ts";
import { decodeRecordEvent, recordedTopic } from "./recorder-codec.ts";
import { blocksNamed, isRangeNamed, isRangeRefused } from "../rpc/rpc-errors.ts";
import { type LogShape, quantity, readLogs } from "../rpc/rpc-shapes.ts";

/** What public endpoints allow at once; less when one refuses. */
export const BLOCKS_PER_CALL_DEFAULT = 2_000;
// After so many answers in a row the step is doubled again: one crowded stretch must not make the rest of a long
// history slow. Most limits are fixed, though: each time the doubled step is refused the next try is put off for longer.
const GROW_AFTER_ANSWERS_MIN = 4;
const GROW_AFTER_ANSWERS_MAX = 64;

export interface EventRange {
  readonly address: Hex;
  /** Both included. */
  readonly from: bigint;
  readonly to: bigint;
}

/** How many blocks one endpoint answers for at once, as far as scans have found out. */
export class EventStep {
  readonly #widest: bigint;
  #blocks: bigint;
  #growAfter = GROW_AFTER_ANSWERS_MIN;
  #answers = 0;
  /** Whether the step was doubled, and no such range answered yet. */
  #trying = false;

  constructor(widest = BLOCKS_PER_CALL_DEFAULT) {
    assert(widest >= 1, "a call asks for at least one block");
    this.#widest = BigInt(widest);
    this.#blocks = this.#widest;
  }

  get blocks(): bigint {
    return this.#blocks;
  }

  answered(): void {
    if (this.#trying) this.#growAfter = GROW_AFTER_ANSWERS_MIN;
    this.#trying = false;
    if (++this.#answers < this.#growAfter || this.#blocks === this.#widest) return;
    this.#answers = 0;
    this.#trying = true;
    this.#blocks = 2n * this.#blocks < this.#widest ? 2n * this.#blocks : this.#widest;
  }

  /** @param named what the endpoint says that it would take. */
  refused(asked: bigint, named: bigint | null): void {
    if (this.#trying) this.#growAfter = Math.min(2 * this.#growAfter, GROW_AFTER_ANSWERS_MAX);
    this.#trying = false;
    this.#answers = 0;
    this.#blocks = named ?? (asked > 1n ? asked / 2n : 1n);
  }
}

/**
 * All `Recorded` events of the contract in a range, in chain order, from ONE endpoint. What it refuses, answers at greater
 * length than is read, or never answers, is asked for in smaller steps, down to one block.
 * @param step what is known of this endpoint; it learns
 * @throws RpcFailure; its text names the blocks it failed at.
 */
export async function scanRecordedEvents(
  call: RpcCall,
  range: EventRange,
  step: EventStep,
  options: AbortOptions,
): Promise<readonly RecordedEvent[]> {
  const events: RecordedEvent[] = [];
  for (let from = range.from; from <= range.to; ) {
    const last = from + step.blocks - 1n;
    const to = last < range.to ? last : range.to;
    const asked = to - from + 1n;
    try {
      const found = await readRange(call, { address: range.address, from, to }, options);
      // One by one: as arguments of one call so many would overflow the stack.
      for (const event of found) events.push(event);
      from = to + 1n;
      step.answered();
    } catch (error) {
      if (!(error instanceof RpcFailure)) throw error;
      const tooMuch = mayBeTooMuch(error);
      if (tooMuch) step.refused(asked, blocksNamed(error.words, from, asked));
      // One that was silent may have had too much to do: the next scan asks for less.
      else if (error.kind === "unreachable") step.refused(asked, null);
      if (tooMuch && asked > 1n) continue;
      const where = tooMuch
        ? `events of block ${from}, which can't be asked for in smaller steps`
        : `events of blocks ${from} to ${to}`;
      throw new RpcFailure(error.kind, `${where}: ${error.text}`, {
        words: error.words,
        tooLong: error.tooLong,
        rpcCode: error.rpcCode,
        data: error.data,
        cause: error,
      });
    }
  }
  return events;
}

function mayBeTooMuch({ kind, tooLong, httpStatus, rpcCode, words }: RpcFailure): boolean {
  if (tooLong) return true;
  return kind === "error"
    ? isRangeRefused(rpcCode, words)
    : httpStatus === 429 && isRangeNamed(words);
}

async function readRange(
  call: RpcCall,
  range: EventRange,
  { signal }: AbortOptions,
): Promise<readonly RecordedEvent[]> {
  const filter = {
    address: range.address,
    topics: [recordedTopic],
    fromBlock: quantity(range.from),
    toBlock: quantity(range.to),
  };
  const logs = readLogs(await call("eth_getLogs", [filter], { signal }));
  return logs
    .map((log) => toRecordedEvent(log, range))
    .toSorted((a, b) => Number(a.blockNumber - b.blockNumber) || a.logIndex - b.logIndex);
}

function toRecordedEvent(log: LogShape, range: EventRange): RecordedEvent {
  const event = decodeRecordEvent(log);
  const asked =
    log.address === range.address && log.blockNumber >= range.from && log.blockNumber <= range.to;
  if (!asked || event?.kind !== "recorded") {
    throw new RpcFailure("malformed", "the answer holds a log that was not asked for");
  }
  return {
    key: event.key,
    value: event.value,
    blockNumber: log.blockNumber,
    txHash: log.transactionHash,
    logIndex: log.logIndex,
  };
}
