import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { prng, type SeededRandom } from "@quorate/testkit";
import { Pool } from "pg";
import { hookedProgram, programAt } from "../../../hooks/program.ts";
import { readPrefix } from "../check/etcd-gateway.ts";
import { isQuiet } from "../check/find.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { Decided, Trustees } from "../cluster/trustees.ts";
import { type Hex, jsonRpc } from "../json-rpc.ts";
import type { ScenarioContext } from "../scenario.ts";
import { SubmitterCrew } from "./crew.ts";
import type { FaultMatrix } from "./fault-matrix.ts";
import type { Mutant } from "./mutants.ts";
import { startSigningService } from "./remote-signer.ts";
import { RpcProxy } from "./rpc-proxy.ts";
import { SendWitness } from "./send-witness.ts";
import { CONFIRMATIONS, WEATHER, Weather } from "./weather.ts";

/** How long a seed's storm lasts, and how much it does. */
export interface Storm {
  readonly txs: number;
  readonly stormMsMin: number;
  readonly stormMsMax: number;
  /** After the storm the next value must be confirmed within so long, until all are final. */
  readonly stillMsMax: number;
  /** New combinations of point and mode that this seed should meet before its storm may end. */
  readonly newHits: number;
  readonly mutant: Mutant | null;
}

export interface SeedReport {
  /** What is wrong, for a person; empty when nothing is. */
  readonly problems: readonly string[];
  readonly figures: Readonly<Record<string, number>>;
}

const CREW = 3;
const PROXIES = 2;
/** Short, and yet longer than a busy machine keeps a process waiting. */
const LEASE_TTL_SECONDS = 3;
const NOISE = 0.06;
const ARRIVAL_MS = 400;
const POLL_MS = 250;
const BATCHES = [4, 12, 40] as const;
/** Every third seed asks a signing service, for which nonces are reserved first. */
const REMOTE_EVERY = 3;
/** Deeper than any reorg, which would otherwise take the contract with it. */
const BLOCKS_AFTER_DEPLOYMENT = "0x10";
const MUTANT_PROGRAM = join(import.meta.dirname, "mutant-process.ts");
const PROBLEMS_SHOWN = 3;
/** However slowly it goes on: a value a second is far below what a submitter does. */
const FINAL_MS_PER_TX = 1_000;

/** The servers, with bad endpoints before the chain, on which seeds are played one after another. */
export class StormGround {
  readonly proxies: readonly RpcProxy[];
  readonly witness: SendWitness;
  readonly #context: ScenarioContext;
  readonly #pool: Pool;

  private constructor(
    context: ScenarioContext,
    pool: Pool,
    witness: SendWitness,
    proxies: readonly RpcProxy[],
  ) {
    this.#context = context;
    this.#pool = pool;
    this.witness = witness;
    this.proxies = proxies;
  }

  static async open(context: ScenarioContext, seed: number): Promise<StormGround> {
    const { postgres, anvil } = await context.servers({ etcdMembers: 1 });
    const pool = new Pool({ connectionString: postgres.url, max: 6 });
    // A connection that breaks while idle is replaced.
    pool.on("error", () => {});
    context.atEnd(() => pool.end());
    const witness = new SendWitness(pool);
    const proxies: RpcProxy[] = [];
    for (let index = 0; index < PROXIES; index++) {
      const random = prng(seed * 1_000 + index);
      const proxy = await RpcProxy.start(anvil.rpcUrl, random, (raw) => witness.see(raw));
      context.atEnd(() => proxy.stop());
      proxies.push(proxy);
    }
    return new StormGround(context, pool, witness, proxies);
  }

  /** One seed from its trustees' first decision to the checker's word. */
  async play(seed: number, storm: Storm, matrix: FaultMatrix): Promise<SeedReport> {
    const { say, signal } = this.#context;
    const { mutant } = storm;
    const random = prng(seed);
    const cluster = await this.#cluster(seed, random, storm);
    const trustees = await this.#context.trustees(cluster);
    const leaderEpoch = async (): Promise<bigint> => {
      const { rows } = await this.#pool
        .query<{ epoch: string }>(
          `SELECT epoch::text AS epoch FROM "${cluster.places.schema}".sender`,
        )
        .catch(() => ({ rows: [] }));
      return BigInt(rows[0]?.epoch ?? 0);
    };
    const { configFile } = cluster.submitter;
    const program =
      mutant === null
        ? hookedProgram("@quorate/submitter", cluster.stepsDirectory)
        : programAt(MUTANT_PROGRAM, cluster.stepsDirectory);
    const crew = new SubmitterCrew(
      {
        program: [...program, "--config", configFile],
        directory: cluster.directory,
        size: CREW,
        leaseTtlMs: LEASE_TTL_SECONDS * 1_000,
        env: mutant === null ? {} : { CHAOS_MUTANT: mutant.name },
        aim: mutant?.aim ?? null,
        leaderEpoch,
        say,
      },
      matrix,
      prng(seed + 7_919),
    );
    const { anvil } = cluster.servers;
    const weather = new Weather(
      {
        rpcUrl: anvil.rpcUrl,
        chainId: anvil.chainId,
        senderKey: await senderKeyOf(cluster),
        proxies: this.proxies,
        killLeader: () => crew.killLeader(),
        leaderEpoch,
        say,
      },
      prng(seed + 104_729),
    );
    const sentBefore = this.witness.violations.length;
    const failed = new AbortController();
    const either = AbortSignal.any([signal, failed.signal]);
    try {
      // What is awaited below may outlast a crew that has failed; its failure ends the seed.
      crew.start().catch((error: unknown) => failed.abort(error));
      await this.#storm({ seed, storm, matrix, weather, trustees, random, signal: either });
      await crew.disarm();
      const secondsToFinal = await this.#becomeFinal(cluster, storm, either);
      const sentOtherwise = this.witness.violations.length - sentBefore;
      if (this.#isSeen(mutant)) return { problems: problemsOf([], sentOtherwise), figures: {} };
      const report = await this.#context.check(cluster, {
        values: new Map(trustees.decided.map(({ txId, value }) => [txId, value.toString()])),
        foreignHashes: weather.foreignHashes,
      });
      const problems = problemsOf(report.violations, sentOtherwise);
      if (problems.length > 0) say(`seed ${seed}: ${problems.join("; ")}\n${await crew.tails()}`);
      const named = Object.entries(weather.counts).map(([kind, n]) => [`weather ${kind}`, n]);
      const { bans: _, ...counted } = report.figures;
      const figures = {
        ...counted,
        secondsToFinal,
        ...crew.counts,
        ...Object.fromEntries(named),
      };
      return { problems, figures };
    } finally {
      await crew.stop();
    }
  }

  async #cluster(seed: number, random: SeededRandom, { mutant }: Storm): Promise<Cluster> {
    const sender = {
      batchMax: BATCHES[random.below(BATCHES.length)],
      windowMax: 6,
      resendMs: 1_000,
      batchWindowMs: 100,
      bumpAfterMs: 1_500,
      cancelAfterMs: 4_000 + random.below(3) * 8_000,
      feeCapGwei: 500,
      requeuesMax: 1_000,
    };
    const cluster = await this.#context.cluster({
      threshold: 4,
      absent: "all",
      submitters: 0,
      // A mutant's steps are not the model's, and that is for its scenario to see.
      ...(mutant && { stepsDirectory: join(this.#context.directory, "mutant-steps") }),
      submitterSettings: {
        api: { port: 0 },
        etcd: { requestTimeoutMs: 2_000 },
        chain: {
          rpcUrls: this.proxies.map(({ url }) => url),
          finality: CONFIRMATIONS,
          pollMs: 200,
          timeoutMs: 1_500,
        },
        leaseTtlSeconds: LEASE_TTL_SECONDS,
        shutdownMs: 5_000,
        sender,
      },
    });
    await jsonRpc(cluster.servers.anvil.rpcUrl, "anvil_mine", [BLOCKS_AFTER_DEPLOYMENT]);
    if (mutant === null && seed % REMOTE_EVERY === 0) await this.#signElsewhere(cluster, seed);
    this.witness.watch(cluster.submitterAddress, cluster.places.schema);
    return cluster;
  }

  /** Has the key held by a signing service, and not by a file. */
  async #signElsewhere(cluster: Cluster, seed: number): Promise<void> {
    const service = await startSigningService(await senderKeyOf(cluster), prng(seed + 15_485_863));
    this.#context.atEnd(() => service.stop());
    const { configFile } = cluster.submitter;
    const { keyFile: _, ...config } = JSON.parse(await readFile(configFile, "utf8"));
    const { url } = service;
    const address = cluster.submitterAddress.toLowerCase();
    const signer = { kind: "remote", url, address, timeoutMs: 1_000 };
    await writeFile(configFile, JSON.stringify({ ...config, signer }));
  }

  /** Decisions come all along; faults and weather until enough was met. */
  async #storm(play: {
    readonly seed: number;
    readonly storm: Storm;
    readonly matrix: FaultMatrix;
    readonly weather: Weather;
    readonly trustees: Trustees;
    readonly random: SeededRandom;
    readonly signal: AbortSignal;
  }): Promise<void> {
    const { seed, storm, matrix, weather, trustees, random, signal } = play;
    const { mutant, stormMsMin, stormMsMax, newHits } = storm;
    for (const proxy of this.proxies) proxy.noise = NOISE;
    const over = new AbortController();
    const raining = weather.run(mutant?.weather ?? WEATHER, AbortSignal.any([over.signal, signal]));
    const startedMs = performance.now();
    const missingBefore = matrix.missing.length;
    const waiting = Array.from({ length: storm.txs }, (_, i): Decided => {
      const value = (BigInt(random.below(2 ** 32)) << 32n) | BigInt(random.below(2 ** 32));
      return { txId: `s${seed}-${i}`, value };
    });
    const perRound = Math.ceil(waiting.length / Math.max(1, Math.floor(stormMsMin / ARRIVAL_MS)));
    try {
      for (;;) {
        const passedMs = performance.now() - startedMs;
        await trustees.decide(waiting.splice(0, random.below(2 * perRound + 1)));
        const met = missingBefore - matrix.missing.length;
        const enough = met >= newHits && passedMs >= stormMsMin;
        if ((waiting.length === 0 && enough) || passedMs >= stormMsMax) break;
        if (this.#isSeen(mutant)) break;
        await sleep(ARRIVAL_MS, undefined, { signal });
      }
      await trustees.decide(waiting);
    } finally {
      over.abort();
      await raining;
      for (const proxy of this.proxies) proxy.noise = 0;
    }
  }

  /** A mutant that was seen to send what is not stored need not be looked at any longer. */
  #isSeen(mutant: Mutant | null): boolean {
    return mutant !== null && this.witness.violations.length > 0;
  }

  /** Where nothing moves any more, or far too slowly, what is not final is stuck, and the check will say so. @returns seconds */
  async #becomeFinal(cluster: Cluster, storm: Storm, signal: AbortSignal): Promise<number> {
    const { etcd, clusterId } = cluster.places;
    const startedMs = performance.now();
    const endMs = startedMs + storm.stillMsMax + storm.txs * FINAL_MS_PER_TX;
    let confirmed = -1;
    let stillUntilMs = endMs;
    while (performance.now() < Math.min(stillUntilMs, endMs) && !this.#isSeen(storm.mutant)) {
      const statuses = await readPrefix(etcd, `/quorate/${clusterId}/transaction_status/`);
      const count = [...statuses.values()].filter((status) => status === "CONFIRMED").length;
      if (count > confirmed) {
        confirmed = count;
        stillUntilMs = performance.now() + storm.stillMsMax;
      }
      if (confirmed >= storm.txs && (await isQuiet(cluster.places))) break;
      await sleep(POLL_MS, undefined, { signal });
    }
    return Math.round((performance.now() - startedMs) / 1_000);
  }
}

const senderKeyOf = async ({ directory }: Cluster): Promise<Hex> =>
  (await readFile(join(directory, "submitter", "submitter.key"), "utf8")).trim() as Hex;

/** One line a law, with how often it was broken. */
function problemsOf(violations: readonly string[], sentOtherwise: number): readonly string[] {
  const byLaw = Map.groupBy(violations, (text) => text.split(":")[0] ?? "");
  const lines = [...byLaw].map(([law, all]) => {
    const places = all.slice(0, PROBLEMS_SHOWN).map((text) => text.slice(law.length + 2));
    return `${law}: ${all.length} times (${places.join(", ")})`;
  });
  return sentOtherwise === 0
    ? lines
    : [...lines, `only stored bytes are sent: ${sentOtherwise} times not`];
}
