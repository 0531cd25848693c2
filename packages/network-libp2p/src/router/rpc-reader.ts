import { setImmediate } from "node:timers/promises";
import type { Stream } from "@libp2p/interface";
import type { PeerId } from "@quorate/core";
import type { Clock } from "@quorate/ports";
import { COST_MS, SHARES } from "../options.ts";
import { RPC_BYTES_MAX } from "./router-options.ts";
import { chunksOf, framesOf } from "../streams.ts";
import { WorkBudget } from "../work-budget.ts";

/** The longest that one stream is read without a turn of the event loop, in ms. */
const BUSY_MS_MAX = 5;
/** A reader that waits looks this often whether its stream has ended, and frees what it holds. */
const WAIT_MS = 50;

/**
 * Reads each trustee's RPCs no faster than its rate limit allows. Nothing is dropped and nobody
 * is disconnected: a flood waits in its sender's memory, and an honest backlog only comes later.
 */
export class RpcReader {
  readonly budget: WorkBudget;
  readonly #clock: Clock;
  readonly #onWait: (ms: number) => void;
  readonly #bytesMax: number;

  constructor(clock: Clock, onWait: (ms: number) => void, bytesMax: number = RPC_BYTES_MAX) {
    this.#bytesMax = bytesMax;
    this.budget = new WorkBudget(SHARES.gossip, clock);
    this.#clock = clock;
    this.#onWait = onWait;
  }

  /** Never throws: GossipSub would forget the peer, which may have opened another stream. */
  async *read(peer: PeerId, stream: Stream): AsyncIterable<Uint8Array> {
    this.budget.charge(peer, COST_MS.stream);
    let turnAtMs = this.#clock.monotonicMs();
    try {
      for await (const rpc of framesOf(this.#chunks(peer, stream), this.#bytesMax)) {
        if (this.#clock.monotonicMs() - turnAtMs > BUSY_MS_MAX) {
          await setImmediate();
          turnAtMs = this.#clock.monotonicMs();
        }
        await this.#pay(peer, stream, COST_MS.rpc);
        yield rpc;
      }
      await stream.close();
    } catch (cause) {
      stream.abort(new Error("the gossip stream is unreadable", { cause }));
    }
  }

  /** Bytes are charged as they come, for an RPC need never be completed. */
  async *#chunks(peer: PeerId, stream: Stream): AsyncIterable<Uint8Array> {
    for await (const chunk of chunksOf(stream)) {
      await this.#pay(peer, stream, COST_MS.chunk + chunk.length * COST_MS.byte);
      yield chunk;
    }
  }

  async #pay(peer: PeerId, stream: Stream, workMs: number): Promise<void> {
    while (!this.budget.take(peer, workMs)) {
      if (stream.status !== "open") throw new Error("the stream has ended");
      this.#onWait(WAIT_MS);
      await this.#clock.sleep(WAIT_MS);
    }
  }
}
