import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { prng, type SeededRandom } from "@quorate/testkit";
import { Pool } from "pg";
import { hookedProgram, programAt } from "../../../kit/hooks/program.ts";
import { readPrefix } from "../check/etcd-gateway.ts";
import { checkLedger } from "../check/ledger.ts";
import { isQuiet } from "../check/find.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { Decided } from "../cluster/trustees.ts";
import { type Hex, jsonRpc } from "../json-rpc.ts";
import type { ScenarioContext } from "../scenario.ts";
import { submitterCrew } from "./crew.ts";
import type { FaultMatrix } from "./fault-matrix.ts";
import type { Mutant } from "./mutants.ts";
import { startSigningService } from "./remote-signer.ts";
import { type RpcProxy, startRpcProxy } from "./rpc-proxy.ts";
import { sendWitness } from "./send-witness.ts";
import { CONFIRMATIONS, runWeather, WEATHER } from "./weather.ts";

/** How long a seed's storm lasts, and how much it does. */
interface Storm {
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
export async function openStormGround(context: ScenarioContext, firstSeed: number) {
  const { postgres, anvil } = await context.servers({ etcdMembers: 1 });
  const pool = new Pool({ connectionString: postgres.url, max: 6 });
  // A connection that breaks while idle is replaced.
  pool.on("error", () => {});
  context.atEnd(() => pool.end());
  const witness = sendWitness(pool);
  const proxies: RpcProxy[] = [];
  for (let index = 0; index < PROXIES; index++) {
    const random = prng(firstSeed * 1_000 + index);
    const proxy = await startRpcProxy(anvil.rpcUrl, random, (raw) => witness.see(raw));
    context.atEnd(() => proxy.stop());
    proxies.push(proxy);
  }

  /** One seed from its trustees' first decision to the checker's word. */
  async function play(seed: number, storm: Storm, matrix: FaultMatrix): Promise<SeedReport> {
    const { say, signal } = context;
    const { mutant } = storm;
    const random = prng(seed);
    const cluster = await startCluster(seed, random, storm);
    const trustees = await context.trustees(cluster);
    const leaderEpoch = async (): Promise<bigint> => {
      const { rows } = await pool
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
    const crew = submitterCrew(
      {
        program: [...program, "--config", configFile],
        directory: cluster.directory,
        size: CREW,
        leaseTtlMs: LEASE_TTL_SECONDS * 1_000,
        env: mutant === null ? {} : { CHAOS_MUTANT: mutant.name },
        aim: mutant?.aim ?? null,
        leaderEpoch,
      },
      matrix,
      prng(seed + 7_919),
    );
    const { anvil } = cluster.servers;
    const around = {
      rpcUrl: anvil.rpcUrl,
      chainId: anvil.chainId,
      senderKey: await senderKeyOf(cluster),
      proxies,
      killLeader: crew.killLeader,
      leaderEpoch,
      say,
    };
    const sentBefore = witness.violations.size;
    const failed = new AbortController();
    const either = AbortSignal.any([signal, failed.signal]);

    /** Decisions come all along; faults and weather until enough was met. */
    async function rage() {
      const { stormMsMin, stormMsMax, newHits } = storm;
      for (const proxy of proxies) proxy.noise = NOISE;
      const over = new AbortController();
      const raining = runWeather(
        around,
        mutant?.weather ?? WEATHER,
        prng(seed + 104_729),
        AbortSignal.any([over.signal, either]),
      );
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
          if (isSeen(mutant)) break;
          await sleep(ARRIVAL_MS, undefined, { signal: either });
        }
        await trustees.decide(waiting);
      } finally {
        over.abort();
        await raining;
        for (const proxy of proxies) proxy.noise = 0;
      }
      return await raining;
    }

    try {
      // What is awaited below may outlast a crew that has failed; its failure ends the seed.
      crew.start().catch((error: unknown) => failed.abort(error));
      const weather = await rage();
      await crew.disarm();
      const secondsToFinal = await becomeFinal(cluster, storm, either);
      const sentOtherwise = witness.violations.size - sentBefore;
      if (isSeen(mutant)) return { problems: problemsOf([], sentOtherwise), figures: {} };
      const report = await context.check(cluster, {
        values: new Map(trustees.decided.map(({ txId, value }) => [txId, value.toString()])),
        foreignHashes: weather.foreignHashes,
      });
      const ledger = await checkLedger(cluster);
      const problems = problemsOf([...report.violations, ...ledger], sentOtherwise);
      if (problems.length > 0) say(`seed ${seed}: ${problems.join("; ")}\n${await crew.tails()}`);
      const named = [...weather.counts].map(([kind, n]) => [`weather ${kind}`, n]);
      const { bans: _, ...counted } = report.figures;
      const figures = { ...counted, secondsToFinal, ...crew.counts, ...Object.fromEntries(named) };
      return { problems, figures };
    } finally {
      await crew.stop();
    }
  }

  async function startCluster(
    seed: number,
    random: SeededRandom,
    { mutant }: Storm,
  ): Promise<Cluster> {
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
    const cluster = await context.cluster({
      threshold: 4,
      absent: "all",
      submitters: 0,
      ...(mutant && { ledger: false }),
      // A mutant's steps are not the model's, and that is for its scenario to see.
      ...(mutant && { stepsDirectory: join(context.directory, "mutant-steps") }),
      submitterSettings: {
        api: { port: 0 },
        etcd: { requestTimeoutMs: 2_000 },
        chain: {
          rpcUrls: proxies.map(({ url }) => url),
          finality: CONFIRMATIONS,
          pollMs: 200,
          idlePollMs: 200,
          timeoutMs: 1_500,
        },
        leaseTtlSeconds: LEASE_TTL_SECONDS,
        shutdownMs: 5_000,
        sender,
      },
    });
    await jsonRpc(cluster.servers.anvil.rpcUrl, "anvil_mine", [BLOCKS_AFTER_DEPLOYMENT]);
    if (mutant === null && seed % REMOTE_EVERY === 0) await signElsewhere(cluster, seed);
    witness.watch(cluster.submitterAddress, cluster.places.schema);
    return cluster;
  }

  /** Has the key held by a signing service, and not by a file. */
  async function signElsewhere(cluster: Cluster, seed: number): Promise<void> {
    const service = await startSigningService(await senderKeyOf(cluster), prng(seed + 15_485_863));
    context.atEnd(() => service.stop());
    const { configFile } = cluster.submitter;
    const { keyFile: _, ...config } = JSON.parse(await readFile(configFile, "utf8"));
    const { url } = service;
    const address = cluster.submitterAddress.toLowerCase();
    const signer = { kind: "remote", url, address, timeoutMs: 1_000 };
    await writeFile(configFile, JSON.stringify({ ...config, signer }));
  }

  /** A mutant that was seen to send what is not stored need not be looked at any longer. */
  function isSeen(mutant: Mutant | null): boolean {
    return mutant !== null && witness.violations.size > 0;
  }

  /** Where nothing moves any more, or far too slowly, what is not final is stuck, and the check will say so. @returns seconds */
  async function becomeFinal(cluster: Cluster, storm: Storm, signal: AbortSignal): Promise<number> {
    const { etcd, clusterId } = cluster.places;
    const startedMs = performance.now();
    const endMs = startedMs + storm.stillMsMax + storm.txs * FINAL_MS_PER_TX;
    let confirmed = -1;
    let stillUntilMs = endMs;
    while (performance.now() < Math.min(stillUntilMs, endMs) && !isSeen(storm.mutant)) {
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

  return { proxies, play };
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
