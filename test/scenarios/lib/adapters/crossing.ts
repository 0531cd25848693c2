import { FIRST_ATTEMPT, type ObservedLog, type Route } from "@quorate/bridge/chain";
import { waitUntil } from "@quorate/dev/servers";
import { keccak256, parseAbi } from "viem";
import { Thieves } from "../../../../packages/cli/src/local/demo/theft/thieves.ts";
import { type ObserverProcess, startObserver } from "../bridge/observer-process.ts";
import { startRelay } from "../bridge/relay-process.ts";
import { type Cluster, withChain } from "../cluster/cluster.ts";
import type { Hex } from "../json-rpc.ts";
import type { ScenarioContext } from "../scenario.ts";
import type { Account, Chain, Contract } from "./chain.ts";

const RECORDER_ABI = parseAbi(["event Recorded(bytes32 indexed key, uint256 value)"]);

export interface Service {
  readonly source: Hex;
  readonly consumer: Contract;
  /** Put over the section `source` of observers and relay. */
  readonly settings: { readonly event: string; readonly where?: object };
  /** With it, the last trustee has a watch. Its keys are never stolen. */
  readonly guardian?: Account;
}

let builds = null;

/** The compiler is loaded only by a scenario that plays, and runs once. */
export async function buildAdapters() {
  const file = await import("../../../../packages/bridge/src/chain/testing/compile-adapters.ts");
  builds ??= file.compileAdapters();
  return builds;
}

/** One direction between two chains: three trustees with t = 2, their observers, and a relay. */
export class Crossing {
  readonly cluster: Cluster;
  readonly recorder: Contract;
  readonly observers: ObserverProcess[] = [];
  readonly #context: ScenarioContext;
  readonly #from: Chain;
  readonly #to: Chain;
  #service: Service;

  constructor(context: ScenarioContext, from: Chain, to: Chain, cluster: Cluster) {
    this.#context = context;
    this.#from = from;
    this.#to = to;
    this.cluster = cluster;
    this.recorder = to.at(RECORDER_ABI, cluster.recorder.address);
  }

  static async start(context: ScenarioContext, from: Chain, to: Chain): Promise<Crossing> {
    await Promise.all([from.tick(), to.tick()]);
    context.say(`starting a cluster that writes to chain ${to.id}`);
    const cluster = await context.cluster({
      servers: withChain(await context.servers(), to.anvil),
      trustees: 3,
      threshold: 2,
      valueBits: 256,
      confirmations: 1,
      protocol: { settleMs: 200, deadlineMs: 120_000 },
      stepsDirectory: null,
    });
    return new Crossing(context, from, to, cluster);
  }

  /** What each adapter's constructor begins with. */
  get consumerArguments(): readonly [recorder: Hex, clusterId: string, sourceChainId: bigint] {
    return [this.recorder.address, this.cluster.clusterId, BigInt(this.#from.id)];
  }

  routeOf({ source, consumer }: Service): Route {
    return {
      sourceChainId: this.#from.id,
      source: source.toLowerCase(),
      destinationChainId: this.#to.id,
      consumer: consumer.address.toLowerCase(),
    };
  }

  /** Starts the observers and the relay. */
  async serve(service: Service): Promise<void> {
    this.#service = service;
    const { settings, guardian } = service;
    const route = this.routeOf(service);
    const sourceUrls = [this.#from.anvil.rpcUrl];
    const destinationUrls = [this.#to.anvil.rpcUrl];
    const watch = guardian && { rpcUrls: destinationUrls, privateKey: guardian.privateKey };
    const { nodes } = this.cluster;
    for (const node of nodes) {
      const own = node === nodes.at(-1) ? watch : undefined;
      const observer = await startObserver(node, route, sourceUrls, own, settings);
      this.#context.atEnd(() => observer.process().kill());
      this.observers.push(observer);
    }
    const relay = await startRelay({
      name: `relay-to-${this.#to.id}`,
      directory: this.#context.directory,
      route,
      sourceUrls,
      destinationUrls,
      privateKey: (await this.#to.fund()).privateKey,
      settings: { source: settings, destination: { function: "present" } },
    });
    this.#context.atEnd(() => relay.process().kill());
  }

  /** The keys of t trustees record a log that the source never had, and the thief presents it. */
  async forge(topics: readonly Hex[], data: Hex): Promise<ObservedLog> {
    const log = { transactionHash: keccak256(data), ordinal: 0, topics, data };
    const bridge = { route: this.routeOf(this.#service) };
    const stage = { bridge, destination: this.#to.anvil, signal: this.#context.signal };
    await new Thieves(stage, this.cluster).record([log], FIRST_ATTEMPT);
    await this.#service.consumer.write("present", log, BigInt(FIRST_ATTEMPT));
    return log;
  }

  /** The gas of the last record, and of the last presentation that emitted this event. */
  async gas(eventName: string): Promise<Readonly<Record<string, number>>> {
    return {
      "gas of a record that is sent alone": await this.#to.gasOfLast(this.recorder, "Recorded"),
      "gas of a presentation": await this.#to.gasOfLast(this.#service.consumer, eventName),
    };
  }

  /** Rejects after some minutes, and as soon as an observer has ended. */
  async until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
    this.#context.say(`waiting for ${what}`);
    const check = async (): Promise<boolean> => {
      const dead = this.observers.find((observer) => observer.process().exit() !== null);
      if (dead) throw new Error(`the ${dead.name} has ended: ${await dead.process().logTail()}`);
      return await holds();
    };
    await waitUntil(check, { what, timeoutMs: 240_000, pollMs: 500, signal: this.#context.signal });
  }

  async stopObservers(): Promise<void> {
    for (const observer of this.observers.splice(0)) await observer.process().stop();
  }
}
