import { mkdirSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { cpuMsOf, familyCpuMsOf, sum } from "../bench/usage.ts";
import { rowsOf } from "../check/ledger.ts";
import { type Cluster, preloading } from "../cluster/cluster.ts";
import { samplesOf } from "../cluster/metrics.ts";

/** Anvil logs each call's method on a line of its own. A proxy that counted would hold calls up whenever this process is busy. */
const RPC_CALL = /^eth_\w+$/gm;
const WRITTEN_ROWS = `
  SELECT sum(n_tup_ins + n_tup_upd + n_tup_del) AS rows FROM pg_stat_user_tables
  WHERE schemaname = current_schema()`;

/** Totals since the start, by name. */
export type Totals = Record<string, number>;

export type CpuMs = Readonly<Record<"nodes" | "servers" | "around", Totals>>;

/** Counts what a cluster does from outside, so that every release is measured alike. */
export class Meters {
  readonly #hashesDirectory: string;

  constructor(directory: string) {
    this.#hashesDirectory = join(directory, "hashes");
    mkdirSync(this.#hashesDirectory, { recursive: true });
  }

  /** For each node and submitter. */
  get env(): Record<string, string> {
    return preloading(join(import.meta.dirname, "preload-hashes.mjs"), {
      BENCH_HASHES_DIRECTORY: this.#hashesDirectory,
    });
  }

  /** CPU time in ms: of each process of the cluster, and of what only surrounds it. */
  cpuMs({ nodes, submitters, servers }: Cluster): CpuMs {
    const { user, system } = process.cpuUsage();
    return {
      nodes: Object.fromEntries(nodes.map((node) => [node.name, cpuMsOf(node)])),
      servers:
        servers.order !== "etcd"
          ? {}
          : {
              submitter: sum(submitters.map(cpuMsOf)),
              etcd: sum(servers.etcd.members.map(cpuMsOf)),
              PostgreSQL: familyCpuMsOf(servers.postgres),
            },
      around: { Anvil: cpuMsOf(servers.anvil), benchmark: (user + system) / 1_000 },
    };
  }

  /** @param ownCalls to the chain, which the benchmark has made */
  async work({ servers, places }: Cluster, ownCalls: number): Promise<Totals> {
    const calls = readFileSync(servers.anvil.logFile, "latin1").match(RPC_CALL)?.length ?? 0;
    const directory = this.#hashesDirectory;
    const hashesIn = (name: string) => Number(readFileSync(join(directory, name), "utf8"));
    const ofBoth = {
      "RPC calls": calls - ownCalls,
      hashes: sum(readdirSync(directory).map(hashesIn)),
    };
    if (servers.order !== "etcd") return ofBoth;
    const members = await Promise.all(places.etcd.map((url) => samplesOf({ url })));
    // A total is unknown if a member has not answered. Counting it as zero would give a negative cost.
    const totalOf = (name: string): number =>
      sum(members.map((samples) => samples.find((one) => one.name === name)?.value ?? Number.NaN));
    return {
      ...ofBoth,
      "etcd events": totalOf("etcd_debugging_mvcc_events_total"),
      "etcd bytes sent": totalOf("etcd_network_client_grpc_sent_bytes_total"),
      "SQL rows written": Number((await rowsOf<"rows">(places, WRITTEN_ROWS))[0].rows),
    };
  }
}
