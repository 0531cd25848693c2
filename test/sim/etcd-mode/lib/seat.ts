import { type Chain, CompactedError, type LogFields, type Logger } from "@quorate/core/ports";
import {
  chainError,
  databaseError,
  MemoryEndpoint,
  memoryCharterFile,
  quietMetrics,
  SimLink,
  SimProcess,
  type SimProcessOptions,
  simChainClient,
  simTallyClient,
  type TallyClient,
  tallyError,
} from "@quorate/testkit";
import { defaultIdlePace } from "../../../kit/idling.ts";
import { lieOf } from "./faults/rpc-lies.ts";
import type { Place } from "./faults/weather.ts";
import type { World } from "./world.ts";

const LINKS = {
  etcd: { timeoutMs: 2_000, errorOf: tallyError, cut: "etcd-cut" },
  pg: { timeoutMs: 3_000, errorOf: databaseError, cut: "pg-cut" },
  rpc: { timeoutMs: 2_500, errorOf: chainError, cut: "rpc-down" },
} as const;

export const textOf = (error: unknown): string =>
  error instanceof Error ? `${error.name}: ${error.message}` : String(error);

/** The place of a node or a submitter. It outlives its processes, and restarts them as a supervisor does. */
export abstract class Seat<Service extends { start(): Promise<void> }> {
  abstract readonly name: string;
  protected abstract readonly kind: "node" | "submitter";
  protected readonly world: World;
  readonly index: number;
  process: SimProcess | null = null;
  /** Null while it is down or starting. */
  service: Service | null = null;
  /** Counts processes. */
  run = 0;
  isRetired = false;
  /** Servers that this seat alone can't reach. */
  readonly cutFrom = new Set<keyof typeof LINKS>();
  /** Its provider of the chain. */
  readonly endpoint: MemoryEndpoint;
  readonly #charterFile = memoryCharterFile();
  #armed: { readonly point: string; left: number } | null = null;
  /** Not to be started again before this time of the world's. */
  #downUntilMs = 0;

  constructor(world: World, index: number) {
    this.world = world;
    this.index = index;
    this.endpoint = new MemoryEndpoint(world.chain, world);
  }

  protected abstract build(process: SimProcess): Service;

  protected ownClock(): Omit<SimProcessOptions, "name"> {
    return {};
  }

  start(): void {
    const { trace } = this.world;
    const name = `${this.name}#${++this.run}`;
    const process = new SimProcess({ name, ...this.ownClock() }, this.world);
    this.process = process;
    const service = this.build(process);
    trace.note(`${name} starts`);
    service.start().then(
      () => {
        if (this.process !== process || !process.isAlive) return;
        trace.note(`${name} is up`);
        this.service = service;
      },
      (error: unknown) => this.#fall(process, `did not start: ${textOf(error)}`),
    );
  }

  /** Ends the present process, as `kill -9` does. @returns whether there was one */
  crash(downMs: number, why: string): boolean {
    this.#downUntilMs = Math.max(this.#downUntilMs, this.world.clock.monotonicMs() + downMs);
    if (this.process === null) return false;
    this.#fall(this.process, why);
    return true;
  }

  /** The process dies when it passes a point for the nth time. @returns disarms it */
  arm(point: string, nth: number): () => void {
    this.#armed = { point, left: nth };
    return () => {
      this.#armed = null;
    };
  }

  protected atPoint(process: SimProcess, point: string): void {
    if (this.#armed?.point !== point || this.process !== process || --this.#armed.left > 0) return;
    this.#armed = null;
    this.world.weather.strike(`${this.kind}-crash-at-point`);
    this.#fall(process, `killed at ${point}`);
    throw new Error(`killed at ${point}`);
  }

  #fall(process: SimProcess, why: string): void {
    if (!process.isAlive) return;
    const { clock, trace } = this.world;
    trace.note(`${process.name} ends: ${why}`);
    process.kill();
    this.process = null;
    this.service = null;
    const restartMs = this.kind === "node" ? 1_200 : 1_500;
    clock.schedule(Math.max(restartMs, this.#downUntilMs - clock.monotonicMs()), () => {
      if (this.process === null && !this.isRetired) this.start();
    });
  }

  /** Among the seats of its kind. */
  protected get place(): Place {
    const { trustees, submitters } = this.world.plan;
    return { index: this.index, of: this.kind === "node" ? trustees : submitters };
  }

  protected link(process: SimProcess, server: keyof typeof LINKS, place = this.place): SimLink {
    const { weather, clock } = this.world;
    const random = this.world.stream(`${server}/${this.name}`);
    return new SimLink(
      {
        ...LINKS[server],
        fate: (operation) => weather[server](random, place, operation),
        isCut: () =>
          this.cutFrom.has(server) || weather.hits(LINKS[server].cut, place) !== undefined,
      },
      { clock, process, server: this.world[server] },
    );
  }

  /** Among all of etcd's clients. */
  get #etcdPlace(): Place {
    const { trustees, submitters } = this.world.plan;
    return { index: this.index + (this.kind === "node" ? 0 : trustees), of: trustees + submitters };
  }

  protected tally(process: SimProcess): TallyClient {
    const { liar, tally: shared, etcdServer: server } = this.world;
    const client = simTallyClient(this.link(process, "etcd", this.#etcdPlace), { shared, server });
    return liar?.client(client, this.#etcdPlace.index) ?? client;
  }

  protected ledgerLinks(process: SimProcess) {
    return { etcd: this.link(process, "etcd", this.#etcdPlace), pg: this.link(process, "pg") };
  }

  protected chain(process: SimProcess): Chain {
    const { world, place } = this;
    const random = world.stream(`rpc/${this.name}`);
    return simChainClient(this.link(process, "rpc"), this.endpoint.client, {
      pollMs: 300,
      lie: () => {
        const fault = world.weather.at("rpc-lies", place);
        return fault === undefined ? null : lieOf(fault, world, random);
      },
      othersAgree: () => random.next() < 0.5,
      forgets: () =>
        world.weather.hits("chain-forgets-sends", place, () => random.next() < 0.7) !== undefined,
    });
  }

  /** The dependencies that both kinds of process have. */
  protected common(process: SimProcess, { store, chain }: { store: TallyClient; chain: Chain }) {
    const { keys, mutant, plan, witness } = this.world;
    const log =
      (level: string) =>
      (message: string, fields: LogFields = {}): void => {
        // What was on its way when the process died has no say any more.
        if (process.isAlive) witness.logged(process.name, level, message, fields);
      };
    const quiet = { info: () => {}, debug: () => {}, child: () => logger };
    const logger: Logger = { ...quiet, error: log("error"), warn: log("warn") };
    // The number of seeds that find each mutant was measured without an idle pace.
    const idlePace = plan.idles && mutant === null ? defaultIdlePace(process.clock) : undefined;
    const common = { recover: keys.recover, clock: process.clock, logger, idlePace };
    const file = this.#charterFile;
    return {
      ...common,
      charters: this.world.chartersOf({ ...common, store, repairs: store, chain, file }),
      metrics: quietMetrics,
      onFatal: (error: unknown) => {
        if (error instanceof CompactedError && process.isAlive)
          witness.accuse("settles", `a compaction has ended ${process.name}`);
        this.#fall(process, `fatal: ${textOf(error)}`);
      },
    };
  }
}
