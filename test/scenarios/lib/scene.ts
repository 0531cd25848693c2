import { setTimeout as sleep } from "node:timers/promises";
import type { LocalApp, LocalNode } from "@quorate/dev/cluster";
import { waitUntil } from "@quorate/dev/servers";
import { isQuiet, readTally } from "./check/find.ts";
import type { CheckReport, Truth } from "./check/judge.ts";
import { checkLedger } from "./check/ledger.ts";
import type { Cluster, ClusterOptions } from "./cluster/cluster.ts";
import type { OfferedTx, OpenLoad, OpenLoadOptions } from "./load/open-load.ts";
import { type Course, Progress } from "./load/progress.ts";
import type { ScenarioContext } from "./scenario.ts";

export interface SceneOptions extends ClusterOptions {
  /** Trustees in the harness's hand: their nodes are not started, and no honest client votes for them. */
  readonly evil?: readonly string[];
  /** Transactions that are offered a second, all the time. Default none. */
  readonly rate?: number;
  readonly seed?: number;
}

/** These end the wait for what never comes. They judge no speed, so they are far above any healthy wait. */
const STEP_TIMEOUT_MS = 60_000;
const RECOVERY_TIMEOUT_MS = 120_000;
const QUIET_TIMEOUT_MS = 90_000;
const QUIET_POLL_MS = 250;
const SHORT_PACE = 0.3;

/** A cluster at work: the load on it, what becomes of it, and what is noted for the report. */
export class Scene {
  readonly context: ScenarioContext;
  readonly cluster: Cluster;
  readonly progress: Progress;
  readonly evil: readonly string[];
  /** Every load that was put on the cluster; the first one also takes single transactions. */
  readonly loads: OpenLoad[] = [];
  readonly problems: string[] = [];
  readonly remarks: string[] = [];
  /** Parts that can't be played on this machine. */
  readonly notRun: string[] = [];
  /** In ms. */
  readonly recovery: Record<string, number> = {};
  readonly figures: Record<string, unknown> = {};
  /** Of the evil trustees, those that must be banned at the end. */
  readonly guilty = new Set<string>();
  /** Honest trustees that are made to miss deadlines. That may be recorded, and must not ban them. */
  readonly late = new Set<string>();
  readonly mustAbort = new Set<string>();
  /** The trustee that delivers is stopped. The next one may send a result that is already on its way. */
  hasTakeover = false;
  /** What the checker must know of commits that PostgreSQL has lost. */
  lostCommits: Pick<Truth, "foreignHashes" | "maySendTwice"> | null = null;
  readonly #meant: LocalApp[] = [];

  constructor(
    context: ScenarioContext,
    cluster: Cluster,
    progress: Progress,
    options: SceneOptions,
  ) {
    this.context = context;
    this.cluster = cluster;
    this.progress = progress;
    this.evil = options.evil ?? [];
    this.putLoad({ rate: options.rate ?? 0, ...(options.seed && { seed: options.seed }) }).start();
  }

  /** What a scene is made of. */
  static async prepare(
    context: ScenarioContext,
    options: SceneOptions,
  ): Promise<readonly [Cluster, Progress]> {
    const { evil = [], absent = [] } = options;
    const away = absent === "all" ? absent : [...evil, ...absent];
    const cluster = await context.cluster({ ...options, absent: away });
    const progress = await Progress.follow(cluster.places);
    context.atEnd(() => progress.stop());
    return [cluster, progress];
  }

  get load(): OpenLoad {
    const [first] = this.loads;
    if (first === undefined) throw new Error("a scene has a load");
    return first;
  }

  /** An open loop of votes by the honest trustees, to be started. */
  putLoad(options: Partial<OpenLoadOptions>): OpenLoad {
    const ballots = this.cluster.nodes.filter(({ name }) => !this.evil.includes(name));
    const load = this.context.load(this.cluster, { ballots, ...options });
    this.loads.push(load);
    return load;
  }

  say(text: string): void {
    this.context.say(text);
  }

  /** A part of the expected behaviour; the scene goes on when it is not seen, and has failed. */
  expect(holds: boolean, what: string): void {
    if (!holds) this.problems.push(what);
  }

  node(name: string): LocalNode {
    const node = this.cluster.nodes.find((one) => one.name === name);
    if (node === undefined) throw new Error(`there is no ${name}`);
    return node;
  }

  /** Nodes that run, and are nobody's but their trustee's. */
  get honest(): readonly LocalNode[] {
    return this.cluster.nodes.filter(({ name, running }) => running && !this.evil.includes(name));
  }

  /** What the tally holds below a path of the cluster's, by what follows the path. */
  async under(path: string): Promise<ReadonlyMap<string, string>> {
    return (await readTally(this.cluster.places, { path })).path;
  }

  /** Lets the load go on for a while; shorter in a short run. */
  async watch(ms: number): Promise<void> {
    await this.rest(ms * (this.context.short ? SHORT_PACE : 1));
  }

  /** The same, exactly so long. */
  async rest(ms: number): Promise<void> {
    await sleep(Math.max(0, ms), undefined, { signal: this.context.signal });
  }

  /** Resolves when the process that runs now has ended, which is then no fault. */
  async diesAsMeant(app: LocalApp): Promise<void> {
    this.#meant.push(app);
    await app.ended();
  }

  /** Waits for something, and notes how long it took since a moment; it is a problem when it does not come. */
  async comes(
    holds: () => boolean | Promise<boolean>,
    what: string,
    { timeoutMs = STEP_TIMEOUT_MS, sinceMs = performance.now() } = {},
  ): Promise<void> {
    try {
      await waitUntil(holds, { timeoutMs, what, signal: this.context.signal });
      this.recovery[what] = Math.round(performance.now() - sinceMs);
    } catch (error) {
      this.context.signal.throwIfAborted();
      this.problems.push(error instanceof Error ? error.message : String(error));
    }
  }

  /** Waits for a decision after a moment. @param when completes "a decision …" */
  decidesAfter(sinceMs: number, when: string): Promise<void> {
    const hasDecided = () => this.countBetween("decided", sinceMs) > 0;
    return this.comes(hasDecided, `a decision ${when}`, { sinceMs });
  }

  /** What was due in a span of this process's monotonic clock. */
  offeredBetween(sinceMs: number, untilMs: number): readonly OfferedTx[] {
    return this.load.offered.filter((tx) => tx.intendedMs >= sinceMs && tx.intendedMs < untilMs);
  }

  /** Waits until nodes have recorded their votes on all that was due in a span. */
  async allVote(
    nodes: readonly LocalNode[],
    { sinceMs = 0, untilMs }: { readonly sinceMs?: number; readonly untilMs: number },
    when: string,
  ): Promise<void> {
    const due = this.offeredBetween(sinceMs, untilMs);
    const has = ({ txId }: OfferedTx): boolean =>
      nodes.every(({ name }) => this.load.accepted.has(`${txId}/${name}`));
    const names = nodes.map(({ name }) => name).join(", ");
    await this.comes(() => due.every(has), `all votes of ${names} ${when}`, {
      timeoutMs: RECOVERY_TIMEOUT_MS,
    });
  }

  /** Honest trustees vote on a transaction, each through its own node; resolves when all are answered for good. */
  async vote(txId: string, nodes: readonly LocalNode[] = this.honest, value = "7"): Promise<void> {
    const names = nodes.map(({ name }) => name);
    const known = this.load.offered.find((tx) => tx.txId === txId);
    if (known === undefined) this.load.offer(txId, names, value);
    else this.load.cast(known, names);
    await waitUntil(() => this.load.hasAnswered(txId, names), {
      timeoutMs: STEP_TIMEOUT_MS,
      what: `answers to the votes on ${txId}`,
      pollMs: 10,
    });
  }

  /** Waits until a transaction has come so far. @throws when it does not */
  async reached(txId: string, step: keyof Course = "decided"): Promise<void> {
    const course = (): Course => this.progress.courses.get(txId) ?? {};
    await waitUntil(() => (course()[step] ?? course().aborted) !== undefined, {
      timeoutMs: STEP_TIMEOUT_MS,
      what: `${txId} to be ${step}`,
    });
    if (course()[step] === undefined) throw new Error(`${txId} is aborted, and not ${step}`);
  }

  /** How many transactions came so far in a span of this process's monotonic clock. */
  countBetween(step: keyof Course, fromMs: number, toMs = performance.now()): number {
    return [...this.progress.courses.values()].filter(
      ({ [step]: at }) => at !== undefined && at >= fromMs && at < toMs,
    ).length;
  }

  /** Notes how long after a moment something came that was offered after it, and until everything offered before it had come. */
  async recovered(name: string, sinceMs: number, step: keyof Course = "decided"): Promise<void> {
    const has = ({ txId }: OfferedTx): boolean => {
      const { [step]: at, aborted } = this.progress.courses.get(txId) ?? {};
      return (at ?? aborted) !== undefined;
    };
    const later = () => this.offeredBetween(sinceMs, Number.POSITIVE_INFINITY);
    const options = { timeoutMs: RECOVERY_TIMEOUT_MS, sinceMs };
    await this.comes(() => later().some(has), `${name}: the first to be ${step}`, options);
    const earlier = this.offeredBetween(0, sinceMs);
    await this.comes(() => earlier.every(has), `${name}: all before to be ${step}`, options);
  }

  /** The longest time without any decision in a span, in ms. */
  longestGap(fromMs: number, toMs: number): number {
    const times = [...this.progress.courses.values()]
      .flatMap(({ decided }) => decided ?? [])
      .filter((time) => time >= fromMs && time < toMs)
      .toSorted((a, b) => a - b);
    let longest = 0;
    let before = fromMs;
    for (const time of [...times, toMs]) {
      longest = Math.max(longest, time - before);
      before = time;
    }
    return Math.round(longest);
  }

  /** Ends the load, waits until everything has come to its end, and looks at what is there. */
  async close(): Promise<CheckReport> {
    const { cluster, context, loads, progress } = this;
    for (const load of loads) load.endOffers();
    const offered = loads.flatMap((load) => load.offered);
    context.say(`${offered.length} transactions offered; waiting until all have ended`);
    const isOver = ({ txId }: OfferedTx): boolean => {
      const { confirmed, aborted } = progress.courses.get(txId) ?? {};
      return (confirmed ?? aborted) !== undefined;
    };
    const untilMs = performance.now() + QUIET_TIMEOUT_MS;
    while (performance.now() < untilMs) {
      const ended = offered.every(isOver) && loads.every(({ unanswered }) => unanswered === 0);
      if (ended && (await isQuiet(cluster.places).catch(() => false))) break;
      await sleep(QUIET_POLL_MS, undefined, { signal: context.signal });
    }
    for (const load of loads) await load.stop();
    for (const app of cluster.deaths) {
      const meant = this.#meant.indexOf(app);
      if (meant >= 0) this.#meant.splice(meant, 1);
      else this.problems.push(`${app.name} ended by itself: ${await app.logTail()}`);
    }
    const { guilty, mustAbort } = this;
    const report = await context.check(cluster, {
      suspects: new Set([...this.evil, ...this.late]),
      guilty,
      mustAbort,
      maySendTwice: this.hasTakeover && cluster.places.logs !== null,
      ...this.lostCommits,
      values: new Map(offered.map(({ txId, value }) => [txId, value])),
      accepted: new Map(loads.flatMap((load) => [...load.accepted])),
    });
    this.problems.push(...report.violations);
    this.problems.push(...(await checkLedger(cluster)));
    return report;
  }
}
