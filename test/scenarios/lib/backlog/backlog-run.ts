import { setTimeout as sleep } from "node:timers/promises";
import { createNodeClient } from "@quorate/api";
import { LIMITS } from "@quorate/core";
import type { LocalApp } from "@quorate/dev/cluster";
import { MADE_VALUE } from "../bench/made-log.ts";
import { cpuMsOf } from "../bench/usage.ts";
import { DUPLICATE, type LogFound, RECORDED, readLogs } from "../check/find.ts";
import { recordKey } from "../check/judge.ts";
import { fetchAt, rowsOf } from "../check/ledger.ts";
import { readFile } from "../check/log-files.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { readQuantity } from "../json-rpc.ts";
import { quantile } from "../load/quantile.ts";
import type { ScenarioContext } from "../scenario.ts";
import { within } from "../within.ts";
import { journalBacklog, madeIds, makeBacklog } from "./made-backlog.ts";

/** A wait ends when nothing has moved for so long. */
const STALL_MS = 180_000;
/** With etcd a node that has just started counts the backlog by its sweep: 200 pages, with up to 2 s of rest after each. */
const SWEEP_MS = 400_000;
const COUNT_MS = 5_000;
const REPORT_MS = 30_000;

export interface Start {
  readonly name: "node" | "submitter";
  readonly ms: number;
  readonly cpuMs: number;
}

/** One cluster on its way through a backlog. None of its processes runs at first. */
export class BacklogRun {
  readonly cluster: Cluster;
  readonly problems: string[] = [];
  readonly #context: ScenarioContext;
  readonly #hasEtcd: boolean;

  constructor(cluster: Cluster, context: ScenarioContext) {
    this.cluster = cluster;
    this.#context = context;
    this.#hasEtcd = cluster.places.logs === null;
  }

  /** Starts all processes, and brings a new id to the contract. */
  async confirmOne(txId: string): Promise<void> {
    const { signal } = this.#context;
    await this.#startAll();
    const clients = this.cluster.nodes.map((node) => createNodeClient(node));
    await Promise.all(clients.map((one) => one.vote(txId, "7", { retryMs: STALL_MS, signal })));
    const isConfirmed = async () => (await clients[0].transaction(txId))?.status === "CONFIRMED";
    await this.#until("a new id is confirmed", isConfirmed);
  }

  /**
   * With etcd, one node is frozen while the results are written, and the submitter is away. Both
   * then catch up through their watches.
   * @param halt stops the chain
   */
  async pileUp(results: number, halt: () => void): Promise<void> {
    const { cluster } = this;
    const { signal } = this.#context;
    await journalBacklog(cluster, results);
    if (this.#hasEtcd) {
      await this.confirmOne("before");
      const [frozen, ...others] = cluster.nodes;
      await Promise.all([cluster.submitter, ...others].map((app) => app.stop()));
      await frozen.pause();
    }
    await makeBacklog(cluster, results, signal);
    halt();
    if (!this.#hasEtcd) return;
    await cluster.nodes[0].resume();
    this.#launch(cluster.submitter);
    await this.#count("results are queued", results + 1, () => this.#rows("submission"));
    const claimed = "transaction_history WHERE status IN ('SUBMITTED', 'CONFIRMED')";
    await this.#count("claims are in history", results + 1, () => this.#rows(claimed));
  }

  /** Leaves only the nodes running. @param rounds each start is the median of so many */
  async measureStarts(rounds: number): Promise<Start[]> {
    const { nodes, submitters } = this.cluster;
    await Promise.all([...nodes, ...submitters].map((app) => app.stop()));
    const starts: Start[] = [];
    for (const app of submitters) {
      const leads = async (): Promise<boolean> => (await this.cluster.leader()) === app;
      starts.push({ name: "submitter", ...(await this.#restarts(app, rounds, leads)) });
      await app.stop();
    }
    for (const node of nodes) this.#launch(node);
    for (const node of nodes) await this.#until(`${node.name} is ready`, () => isReady(node));
    const last = nodes[nodes.length - 1];
    return [
      { name: "node", ...(await this.#restarts(last, rounds, () => isReady(last))) },
      ...starts,
    ];
  }

  /** At the limit, each node must come to refuse new ids. */
  async expectRefusal(results: number): Promise<void> {
    if (results < LIMITS.undeliveredResultsMax) return;
    for (const { name, url, token } of this.cluster.nodes) {
      const refuses = async (): Promise<boolean> =>
        (await (await fetchAt({ url, token }, "/ready")).text()).includes(
          "results wait for the chain",
        );
      await this.#until(`${name} refuses new ids`, refuses, COUNT_MS, STALL_MS + SWEEP_MS);
      this.#context.say(`${name} refuses new ids`);
    }
  }

  /** Waits for all results, and kills the sending process when half of them are recorded. */
  async deliver(results: number) {
    const { nodes, submitters, places } = this.cluster;
    const beganMs = performance.now();
    for (const app of submitters) this.#launch(app);
    const events: LogFound[] = [];
    let next = (await readQuantity(places.rpcUrl, "eth_blockNumber", [])) + 1n;
    const countRecorded = async (): Promise<number> => {
      const last = await readQuantity(places.rpcUrl, "eth_blockNumber", []);
      for (; next <= last; next++) {
        const contract = { ...places.contract, blockNumber: next };
        events.push(...(await readLogs({ rpcUrl: places.rpcUrl, contract }, next)));
      }
      return events.filter(({ topic }) => topic === RECORDED).length;
    };
    await this.#count("results are recorded", results / 2, countRecorded);
    const [sender = nodes[0]] = submitters;
    await sender.kill();
    this.#launch(sender);
    await this.#count("results are recorded", results, countRecorded);
    await this.#count("results are confirmed", results, () => this.#countConfirmed(results));
    const deliverySeconds = (performance.now() - beganMs) / 1_000;
    await countRecorded();
    this.#judge(events, results);
    const transactions = new Set(events.map(({ tx }) => tx)).size;
    await this.confirmOne("after");
    return { deliverySeconds, transactions };
  }

  #judge(events: readonly LogFound[], results: number): void {
    const recorded = Map.groupBy(
      events.filter(({ topic }) => topic === RECORDED),
      ({ key }) => key,
    );
    const wrong = madeIds(results).filter((txId) => {
      const own = recorded.get(recordKey(this.cluster.clusterId, txId));
      return own?.length !== 1 || own[0].value !== MADE_VALUE;
    });
    if (wrong.length > 0)
      this.problems.push(`${wrong.length} results are not recorded once, such as ${wrong[0]}`);
    // A trustee that steps in may send a result that is already on its way. The contract ignores it.
    const duplicates = events.filter(({ topic }) => topic === DUPLICATE).length;
    this.#context.say(`${duplicates} results were sent twice`);
    if (this.#hasEtcd && duplicates > 0)
      this.problems.push(`${duplicates} results were sent twice`);
  }

  async #countConfirmed(results: number): Promise<number> {
    const { logs } = this.cluster.places;
    const confirmed = "status = 'CONFIRMED'";
    if (logs === null)
      return this.#rows(`transaction_history WHERE ${confirmed} AND tx_id <> 'before'`);
    const sql = `SELECT count(*) AS n FROM tx WHERE ${confirmed}`;
    // Each count scans a whole table, so a node is asked only when those before it are done.
    const counts = logs.values().map((log) => readFile(log, "state", (rows) => rows(sql)[0].n));
    return counts.map(Number).find((count) => count < results) ?? results;
  }

  async #rows(from: string): Promise<number> {
    const [{ n }] = await rowsOf<"n">(this.cluster.places, `SELECT count(*) AS n FROM ${from}`);
    return Number(n);
  }

  async #restarts(
    app: LocalApp,
    rounds: number,
    hasStarted: () => Promise<boolean>,
  ): Promise<Omit<Start, "name">> {
    const ms: number[] = [];
    const cpuMs: number[] = [];
    while (ms.length < rounds) {
      await app.stop();
      const beganMs = performance.now();
      this.#launch(app);
      await this.#until(`${app.name} has started`, hasStarted, 50);
      ms.push(Math.round(performance.now() - beganMs));
      cpuMs.push(cpuMsOf(app));
    }
    return { ms: quantile(ms, 0.5), cpuMs: quantile(cpuMs, 0.5) };
  }

  async #startAll(): Promise<void> {
    const { nodes, submitters } = this.cluster;
    await Promise.all(
      [...nodes, ...submitters].map((app) => app.start({ signal: this.#context.signal })),
    );
  }

  /** A submitter is not ready while it can't send. A death shows in the next wait. */
  #launch(app: LocalApp): void {
    app.start({ signal: this.#context.signal }).catch(() => {});
  }

  /** Waits for as long as the count rises. */
  async #count(what: string, wanted: number, read: () => Promise<number>): Promise<void> {
    let count = await read();
    let reportedMs = performance.now();
    while (count < wanted) {
      const before = count;
      const hasRisen = async (): Promise<boolean> => (count = await read()) > before;
      await sleep(COUNT_MS);
      await this.#until(`more than ${before} ${what}`, hasRisen, COUNT_MS);
      if (performance.now() - reportedMs < REPORT_MS) continue;
      reportedMs = performance.now();
      this.#context.say(`${count} ${what}`);
    }
  }

  async #until(
    what: string,
    holds: () => Promise<boolean>,
    pollMs = 250,
    timeoutMs = STALL_MS,
  ): Promise<void> {
    const holdsOrThrows = async (): Promise<boolean> => {
      for (const app of this.cluster.deaths)
        throw new Error(`${app.name} died before ${what}: ${await app.logTail()}`);
      return await holds();
    };
    if (!(await within(timeoutMs, holdsOrThrows, { pollMs, signal: this.#context.signal })))
      throw new Error(`waited ${timeoutMs / 1_000} s in vain until ${what}`);
  }
}

async function isReady({ url }: LocalApp): Promise<boolean> {
  const response = await fetch(`${url}/ready`).catch(() => null);
  await response?.arrayBuffer();
  return response?.ok === true;
}
