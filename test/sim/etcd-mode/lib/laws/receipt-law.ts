import type { Receipt } from "@quorate/core";
import type { GossipVerdict } from "@quorate/core/ports";
import { type RawVote, readFrame, readVote } from "../../../../kit/signed-bytes.ts";
import type { TallyLaw } from "./tally-law.ts";

interface Run {
  readonly seen: Set<string>;
  /** Messages that were refused and are no repetitions. */
  refused: number;
  readonly receipts: Map<number, number>;
}

/** I9: what a process refused it has receipted, each message once, as far as it lived to write that down. */
export class ReceiptLaw {
  /** By the process's name, and also by its trustee and its start as receipts tell them. */
  readonly #runs = new Map<string, Run>();

  begins(nodeId: string, atMs: number, processName: string): void {
    const run: Run = { seen: new Set(), refused: 0, receipts: new Map() };
    this.#runs.set(processName, run).set(`${nodeId} ${atMs}`, run);
  }

  /** One verdict of an honest trustee's process. */
  judged(processName: string, data: Uint8Array, verdict: GossipVerdict, tally: TallyLaw): void {
    const run = this.#runs.get(processName)!;
    const votes = readFrame(data)?.leaves.map(readVote) ?? [null];
    const keyOf = (v: RawVote): string => `${v.charter} ${v.txId} ${v.nodeId} ${v.value}`;
    const isRepeated = (v: RawVote): boolean =>
      run.seen.has(keyOf(v)) || tally.transactions.get(v.txId)?.votes.get(v.nodeId) === v.value;
    if (verdict === "ACCEPT") {
      for (const vote of votes) if (vote !== null) run.seen.add(keyOf(vote));
    } else if (!votes.every((vote) => vote !== null && isRepeated(vote))) run.refused++;
  }

  published(receipts: readonly Receipt[]): void {
    for (const { nodeId, runStartedAtMs, sequence, count } of receipts)
      this.#runs.get(`${nodeId} ${runStartedAtMs}`)?.receipts.set(sequence, count);
  }

  /** Live processes with refusals that no receipt counts so far. */
  open(alive: readonly string[]): readonly string[] {
    return alive.flatMap((processName) => {
      const run = this.#runs.get(processName);
      if (run === undefined) return [];
      const receipted = [...run.receipts.values()].reduce((sum, count) => sum + count, 0);
      const numbers = [...run.receipts.keys()];
      if (Math.max(...numbers) - Math.min(...numbers) >= numbers.length)
        return `${processName}'s receipts have a gap`;
      return receipted < run.refused
        ? `${processName} receipted ${receipted} of ${run.refused}`
        : [];
    });
  }
}
