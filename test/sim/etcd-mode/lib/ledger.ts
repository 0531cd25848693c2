import { createMemoryLedgerStore, headIn, readText, Shard } from "@quorate/ledger";
import { overriding } from "@quorate/engine";
import {
  type MemoryAuditLog,
  MemoryCheckpointExchange,
  memoryPastVotes,
  NO_ANCHORS,
  type SimLink,
  simVoteSigner,
} from "@quorate/testkit";
import type { World } from "./world.ts";

/** A process's client of a server: each call goes over the link. */
function over(link: SimLink, server) {
  const entries = Object.entries(server).map(([name, member]) => [
    name,
    typeof member === "function"
      ? (...call) => link.forward(name, call, async (sent) => member(...sent))
      : member,
  ]);
  return Object.fromEntries(entries);
}

/** The reason of each gap that the first node holds a certified checkpoint for. */
export async function certifiedGaps({ nodes }: World): Promise<string[]> {
  const { ledger } = nodes[0]!;
  const head = headIn((await readText(ledger, "checkpoint", {})) ?? "");
  const reasons: string[] = [];
  if (head !== null)
    for await (const { entry } of new Shard(ledger, head, {}).entries(0))
      if (entry.claim.type === "gap") reasons.push(entry.claim.reason);
  return reasons;
}

/** What etcd and PostgreSQL keep for the ledger. No anchor is sent. */
export class LedgerServers {
  readonly #world: World;
  readonly #files = createMemoryLedgerStore();
  /** Results that the ledger has decided, and does not call final. */
  readonly #due = new Map();
  readonly #exchange: MemoryCheckpointExchange;

  constructor(world: World) {
    this.#world = world;
    this.#exchange = new MemoryCheckpointExchange(world.tally);
  }

  /** The writer's entries are committed with history, or not at all. */
  beside(history: MemoryAuditLog): MemoryAuditLog {
    return overriding(history, {
      append: async (expected, batch) => {
        const { ledger } = batch;
        const isStale = history.positionNow() !== expected;
        if (isStale || (ledger && (await this.#files.append(ledger)) === "stale")) return "stale";
        for (const { txId, value } of ledger?.decided ?? [])
          this.#due.set(txId, { txId, value, submission: null });
        for (const txId of ledger?.finalized ?? []) this.#due.delete(txId);
        return history.append(expected, batch);
      },
    });
  }

  /** A trustee fetches from the submitter, which reads PostgreSQL. */
  ofTrustee(files, links: Record<"etcd" | "pg", SimLink>) {
    const sources = [over(links.pg, this.#files)];
    return { files, sources, exchange: over(links.etcd, this.#exchange), anchors: NO_ANCHORS };
  }

  ofWriter(rollCall: string, links: Record<"etcd" | "pg", SimLink>) {
    const { tally, etcdServer } = this.#world;
    const due = (limit: number) => this.#due.values().take(limit).toArray();
    return {
      rollCall,
      anchorMs: Infinity,
      files: over(links.pg, { ...this.#files, due }),
      sources: [],
      exchange: over(links.etcd, this.#exchange),
      past: over(links.etcd, memoryPastVotes(tally, etcdServer)),
      logSigner: simVoteSigner(new Uint8Array(32)),
      anchors: NO_ANCHORS,
      sendAnchor: null,
    };
  }

  /** Call when etcd has gone back, and so has lost the writer's last request. */
  rolledBack(): void {
    this.#exchange.forgetRequest();
  }

  head() {
    return this.#files.head();
  }
}
