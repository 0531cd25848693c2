import type { NodeId } from "@quorate/core";
import type { CheckpointExchange, PastVotes, TallyReader } from "@quorate/core/ports";
import type { SharedTally } from "./memory-tally-shared.ts";

// What the ledger's writer and its witnesses need of the tally in memory.

export class MemoryCheckpointExchange implements CheckpointExchange {
  readonly #shared: SharedTally;
  #request: string | null = null;

  constructor(shared: SharedTally) {
    this.#shared = shared;
  }

  request: CheckpointExchange["request"] = async (text) => this.#publish(null, text);

  readRequest: CheckpointExchange["readRequest"] = async () => this.#request;

  reply: CheckpointExchange["reply"] = async (nodeId, text) => this.#publish(nodeId, text);

  /** Call when the tally has gone back, and so has lost the writer's last request. */
  forgetRequest(): void {
    this.#request = null;
  }

  #publish(nodeId: NodeId | null, text: string): void {
    this.#shared.quota.admitWrite();
    if (nodeId === null) this.#request = text;
    this.#shared.publish([{ kind: "ledger", nodeId, text }]);
  }
}

/** The tally in memory keeps no old versions of its keys, so this answers with the present votes. */
export function memoryPastVotes(shared: SharedTally, store: Pick<TallyReader, "read">): PastVotes {
  return {
    isCompacted: async (revision) => BigInt(revision) < shared.compacted,
    votesAt: async (txId) => [...(await store.read(txId)).snapshot.votes.values()],
  };
}
