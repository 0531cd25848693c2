import { anchorIdOf, bytes32Of, signingDigest, toBase64, unwrap } from "@quorate/core";
import { type Anchor, type SendAnchor, StoreError } from "@quorate/core/ports";
import { Problems } from "@quorate/core/runtime";
import {
  cosignCheckpoint,
  createMemoryLedgerStore,
  headIn,
  parseRequest,
  type Request,
  readText,
  rollCallBytes,
  Shard,
} from "@quorate/ledger";
import { formatNote, parseNote } from "@quorate/ledger/tlog";
import {
  type ChainFault,
  MemoryChain,
  MemoryCheckpointExchange,
  memoryLogger,
  memoryMetrics,
  memoryPastVotes,
  NO_ANCHORS,
  nodeAt,
} from "@quorate/testkit";
import { expect } from "vitest";
import { FINALIZED } from "../../../../engine/src/testing/fixtures.ts";
import { Tally } from "../../../../engine/src/testing/tally.ts";
import { LedgerWriter } from "../ledger/ledger-writer.ts";

/** How the trustees answer the writer. Without "anchor" they withhold the contract's signature. */
type Answer = "roll call" | "checkpoint" | "anchor";

/** A ledger's writer with a minimal projector, and trustees who sign whatever it asks for. */
export class WriterWorld extends Tally {
  readonly files = createMemoryLedgerStore();
  chainFault: ChainFault | null = null;
  readonly chain = new MemoryChain(
    { cluster: this.cluster, finalizedDepth: 1, fault: () => this.chainFault },
    this,
  );
  readonly exchange = new MemoryCheckpointExchange(this.shared);
  readonly past = memoryPastVotes(this.shared, this.store);
  readonly requests: (Request & { readonly atMs: number })[] = [];
  /** Each attempt to send an anchor. */
  readonly anchors: (Anchor & { readonly atMs: number })[] = [];
  readonly answers = new Set<Answer>(["roll call", "checkpoint", "anchor"]);
  /** The trustees that answer. Four of the five are a quorum. */
  trustees = [0, 1, 2, 3, 4];
  /** What the contract does with an anchor. A dropped one is mined, and then lost in a reorg. */
  contract: "stores" | "drops" | "rejects" = "stores";
  refusesEntries = false;
  writer!: LedgerWriter;
  #anchored: Anchor | null = null;
  #projecting: Promise<void> = Promise.resolve();
  #votes = 0;

  async start(anchorMs = Infinity): Promise<this> {
    const { cluster, clock, store, chain, exchange } = this;
    const config = await this.config();
    const logger = memoryLogger();
    const sendAnchor: SendAnchor = async ({ size, root }) => {
      this.anchors.push({ size, root, atMs: clock.monotonicMs() });
      if (this.contract === "rejects") throw new Error("out of gas");
      if (this.contract === "stores") this.#anchored = { size, root };
      chain.mine();
      return (await chain.head()).number;
    };
    this.writer = new LedgerWriter(
      { finality: FINALIZED, anchorMs, rollCall: "challenge" },
      {
        clock,
        store,
        chain,
        exchange,
        logger,
        sendAnchor,
        verify: cluster.verify,
        recover: cluster.recover,
        config: () => config,
        charters: { readConfig: async () => config, follow: async () => config },
        files: { ...this.files, put: (...call) => this.files.put(...call), due: async () => [] },
        sources: [],
        past: this.past,
        logSigner: nodeAt(cluster, 0).signer,
        anchors: { anchored: async () => this.#anchored ?? NO_ANCHORS.anchored() },
        metrics: memoryMetrics(),
        problems: new Problems({ clock, logger }),
      },
    );
    this.writer.onWatch(0n);
    this.watch((set) => {
      this.writer.onChanges(set);
      for (const change of set.changes)
        if (change.kind === "ledger" && change.nodeId === null)
          this.#answer(unwrap(parseRequest(change.text)));
    });
    void this.writer.run(() => void this.project(), this);
    await this.pass(3_000);
    return this;
  }

  /** Commits the writer's entries up to etcd's newest revision. */
  project(): Promise<void> {
    this.#projecting = this.#projecting.then(async () => {
      const staged = await this.writer.prepare(this.shared.revision, this);
      if (staged === null) return;
      if (this.refusesEntries)
        return staged.refused(new StoreError("REFUSED", "disk full", { retryable: false }));
      if ((await this.files.append(staged.append)) === "stale") this.writer.onOvertaken();
      else staged.stored();
    });
    return this.#projecting;
  }

  /** Adds an entry to the ledger, and then lets time pass. */
  async grow(thenMs: number): Promise<void> {
    await this.vote(`tx-${this.#votes++}`, "7");
    await this.pass(10);
    await this.project();
    await this.pass(thenMs);
  }

  /** How many entries are stored, and how many of them the served checkpoint covers. */
  async sizes(): Promise<{ readonly stored: number; readonly served: number }> {
    const served = headIn((await readText(this.files, "checkpoint", {})) ?? "");
    return { stored: (await this.files.head())?.size ?? 0, served: served?.size ?? 0 };
  }

  /** How many entries of this type the served checkpoint covers. */
  async certified(type: "anchor" | "gap"): Promise<number> {
    const head = headIn((await readText(this.files, "checkpoint", {})) ?? "");
    const all =
      head === null ? [] : await Array.fromAsync(new Shard(this.files, head, {}).entries(0));
    return all.filter(({ entry }) => entry.claim.type === type).length;
  }

  #answer(request: Request): void {
    this.requests.push({ ...request, atMs: this.clock.monotonicMs() });
    if (!this.answers.has(request.rollCall === null ? "checkpoint" : "roll call")) return;
    for (const index of this.trustees) {
      const reply = JSON.stringify(this.#replyOf(index, request));
      const { nodeId } = nodeAt(this.cluster, index);
      this.clock.schedule(20, () => void this.exchange.reply(nodeId, reply));
    }
  }

  #replyOf(index: number, { rollCall, checkpoint, anchor }: Request): object {
    const { set } = this.cluster;
    const { signer, certifier, trustee } = nodeAt(this.cluster, index);
    const empty = { checkpoint: null, certified: null, anchor: null, rollCall: null };
    if (rollCall !== null)
      return { ...empty, rollCall: toBase64(signer.sign(rollCallBytes(rollCall, null))) };
    const { text, signatures } = unwrap(parseNote(checkpoint ?? ""));
    const own = cosignCheckpoint(text, trustee, set, {
      signer,
      clock: this.clock,
    });
    const { size, root } = headIn(checkpoint ?? "") ?? expect.fail("no checkpoint is requested");
    const digest = signingDigest(
      anchorIdOf(set.fingerprint, size, bytes32Of(root)),
      this.chain.domain,
    );
    return {
      ...empty,
      checkpoint: formatNote({ text, signatures: [...signatures, own] }),
      anchor: anchor && this.answers.has("anchor") ? certifier.sign(digest) : null,
    };
  }
}
