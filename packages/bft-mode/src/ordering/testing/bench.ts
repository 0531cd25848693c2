import type { PeerId, VerifiedVote } from "@quorate/core";
import {
  addressOf,
  memoryLogger,
  memoryMetrics,
  nodeAt,
  SimClock,
  scratchFile,
  simVerify,
  simVoteSigner,
  type TestCluster,
  type TestClusterOptions,
  testCluster,
} from "@quorate/testkit";
import { expect, onTestFinished } from "vitest";
import { type Block, hashOf } from "../../consensus/messages.ts";
import { TIMES } from "../../consensus/state.ts";
import { Mempool } from "../mempool/mempool.ts";
import { ReportExchange } from "../mempool/report-exchange.ts";
import { readNote } from "../peers/notes.ts";
import { applyBlock } from "../replicated/apply-block.ts";
import type { HeardVotes } from "../replicated/heard-votes.ts";
import { formatPayload, type Payload, parsePayload } from "../replicated/payload.ts";
import { ReplicatedTally } from "../replicated/tally.ts";
import { LogLedger } from "../reports/log-ledger.ts";
import { StateStore } from "../storage/state-store.ts";

export const DOMAIN = { chainId: 31_337, contract: addressOf("11") };

export function clusterOf(options: TestClusterOptions): TestCluster {
  return { ...testCluster({ ...options, signerOf: simVoteSigner }), verify: simVerify };
}

function voteQueueMetrics() {
  const metrics = memoryMetrics();
  const named = (name: string, ...labels: string[]) => ({ name, help: name, labels });
  return {
    pendingVotes: metrics.gauge(named("pending")),
    recordLatency: metrics.histogram({ ...named("record_seconds"), buckets: [1] }),
    thresholdReached: metrics.counter(named("reached_total")),
    transactionsAborted: metrics.counter(named("aborted_total", "reason")),
    votesRejectedByzantine: metrics.counter(named("rejected_total", "type")),
  };
}

interface BenchNode {
  readonly self: PeerId;
  readonly state: StateStore;
  readonly tally: ReplicatedTally;
  readonly mempool: Mempool;
  readonly exchange: ReportExchange;
  readonly ledger: LogLedger;
}

/** Each trustee's tally, mempool and ledger. The test makes blocks final in consensus' place. */
export async function openBench(cluster: TestCluster, clock = new SimClock()) {
  const stores: StateStore[] = [];
  const close = (): void => stores.splice(0).forEach((store) => store.db.close());
  const directories = cluster.nodes.map(() => scratchFile("blocks"));
  onTestFinished(close);
  const open = async (index: number, state: StateStore): Promise<BenchNode> => {
    const { peerId: self, signer } = nodeAt(cluster, index);
    const shared = { ...cluster, self, clock, domain: DOMAIN };
    const heard: HeardVotes = (vote) => mempool.waitingLike(vote);
    const tally = new ReplicatedTally(cluster.set, state, { ...shared, heard });
    const hooks = { onConflict: () => {}, onRefused: () => {}, onWork: () => {} };
    const metrics = voteQueueMetrics();
    const mempool: Mempool = new Mempool({
      ...shared,
      ...hooks,
      metrics,
      pace: { intervalMs: TIMES.pace },
      store: { tally, state, blocks: { note: () => {}, notes: () => [] } },
    });
    // No peer is polled here, so a clock is cleared as soon as it runs out.
    const start = mempool.timers.start.bind(mempool.timers);
    mempool.timers.start = (name, height, ms) => {
      start(name, height, ms);
      if (name !== "day") clock.schedule(ms, () => mempool.timerReports.clear(name, height));
    };
    for (const name of ["settle", "deadline"] as const)
      mempool.timers.start(name, tally.head.height, tally.charter.rules[`${name}Ms`]);
    const exchange = new ReportExchange({
      ...shared,
      signer,
      mempool,
      store: { tally },
      snapshots: { isInstalling: false },
      isConnected: () => true,
      // Any node may lead next, so all get the reports.
      tell: (_, sent) => {
        const note = readNote(JSON.parse(JSON.stringify(sent)));
        if (note?.kind === "waiting") return;
        if (note?.kind !== "reports") expect.fail("the reports are unreadable");
        for (const node of nodes) if (node.self !== self) node.exchange.onReports(self, note);
      },
    });
    const ledger = await LogLedger.load({
      ...shared,
      store: { state, tally },
      signer,
      signerOf: simVoteSigner,
      logger: memoryLogger(),
      metrics: memoryMetrics(),
      tell: (to, note) => void told.push({ from: index, to, note }),
    });
    return { self, state, tally, mempool, exchange, ledger };
  };
  const told: { from: number; to: string | null; note: object }[] = [];
  for (const directory of directories) stores.push(new StateStore(directory));
  for (const store of stores) store.db.begin();
  const nodes = await Promise.all(stores.map((state, i) => open(i, state)));
  const at = (index: number) => nodes[index] ?? expect.fail(`there is no node ${index}`);

  /** These trustees sign and send what they can report under rules version 3. */
  const report = (by = [...nodes.keys()]): void => {
    for (const index of by) at(index).exchange.review();
  };
  /** @param edit what a lying proposer changes */
  const propose = (index: number, edit: Partial<Payload> = {}): Block => {
    const { self: proposer, tally, mempool } = at(index);
    const own = parsePayload(mempool.payload(), tally.charter.rules.version);
    const payload = own.ok ? formatPayload({ ...own.value, ...edit }) : expect.fail(own.error);
    return {
      height: tally.head.height + 1,
      parent: tally.head.hash,
      proposer,
      rejoins: [],
      payload,
    };
  };
  const finalize = (block: Block): void => {
    for (const { state, tally, mempool, ledger } of nodes) {
      const own = structuredClone(block);
      expect(tally.isValid(own, clock.nowMs())).toBe(true);
      const executed = applyBlock(own, { state, tally, ledger });
      mempool.onExecuted(executed, false);
      mempool.onView();
      expect(tally.head.hash).toBe(hashOf(block));
    }
  };
  return {
    nodes,
    at,
    clock,
    close,
    report,
    propose,
    finalize,
    /** @param by default: all have heard them */
    hear: (votes: readonly VerifiedVote[], by = [...nodes.keys()]): void => {
      for (const index of by) for (const vote of votes) at(index).mempool.offer(vote);
    },
    /** Trustees lead in turn until none has work. @returns how many blocks that took */
    run: (leaders = [...nodes.keys()]): number => {
      let blocks = 0;
      const hasWork = (): boolean => {
        report(leaders);
        return leaders.some((index) => at(index).mempool.hasWork());
      };
      for (; hasWork(); blocks++) {
        expect(blocks).toBeLessThan(100);
        finalize(propose(leaders[(at(0).tally.head.height + 1) % leaders.length] ?? 0));
      }
      return blocks;
    },
    /** It forgets all that is not in its files. */
    restart: async (index: number): Promise<void> => {
      const { state, tally, ledger } = at(index);
      ledger.save();
      state.putHead(tally.head);
      nodes[index] = await open(index, state);
    },
    /** All trustees exchange cosignatures. */
    certify: async (): Promise<void> => {
      for (const { ledger } of nodes) ledger.save();
      for (const { ledger } of nodes) await ledger.certify();
      for (let next = told.shift(); next !== undefined; next = told.shift()) {
        const [{ self: from }, { kind, note }] = [at(next.from), Object(next.note)];
        for (const { self, ledger } of nodes)
          if (self !== from && (next.to ?? self) === self)
            await (kind === "checkpoint"
              ? ledger.onCheckpoint(from, note)
              : ledger.onCosignature(from, note));
      }
    },
  };
}
