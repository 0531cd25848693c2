import { once } from "node:events";
import { mkdirSync, readdirSync, readFileSync } from "node:fs";
import { connect, createServer, type Socket } from "node:net";
import { join } from "node:path";
import { cpuMsOf, familyCpuMsOf, sum } from "../bench/usage.ts";
import { rowsOf } from "../check/ledger.ts";
import { type Cluster, preloading } from "../cluster/cluster.ts";
import { metricOf } from "../cluster/metrics.ts";
import type { ScenarioContext } from "../scenario.ts";

const HOST = "127.0.0.1";
const WRITTEN_ROWS = `
  SELECT sum(n_tup_ins + n_tup_upd + n_tup_del) AS rows FROM pg_stat_user_tables
  WHERE schemaname = current_schema()`;

/** Totals since the start, by name. */
export type Totals = Record<string, number>;

export type CpuMs = Readonly<Record<"nodes" | "servers" | "around", Totals>>;

/** Counts what a cluster does from outside, so that every release is measured alike. */
export class Meters {
  /** The cluster must reach the chain through this URL. */
  readonly rpcUrl: string;
  readonly #rpc: { calls: number };
  readonly #hashesDirectory: string;

  private constructor(rpcUrl: string, rpc: { calls: number }, hashesDirectory: string) {
    this.rpcUrl = rpcUrl;
    this.#rpc = rpc;
    this.#hashesDirectory = hashesDirectory;
  }

  static async start(context: ScenarioContext, chainUrl: string): Promise<Meters> {
    const rpc = { calls: 0 };
    const sockets = new Set<Socket>();
    const server = createServer({ noDelay: true }, (near) => {
      const far = connect({ host: HOST, port: Number(new URL(chainUrl).port), noDelay: true });
      near.on("data", (chunk) => {
        rpc.calls += chunk.toString("latin1").split('"method"').length - 1;
      });
      near.pipe(far).pipe(near);
      far.on("error", () => near.destroy());
      near.on("error", () => {});
      near.on("close", () => {
        far.destroy();
        sockets.delete(near);
      });
      sockets.add(near);
    });
    await once(server.listen(0, HOST), "listening");
    context.atEnd(async () => {
      server.close();
      for (const socket of sockets) socket.destroy();
    });
    const hashesDirectory = join(context.directory, "hashes");
    mkdirSync(hashesDirectory, { recursive: true });
    return new Meters(`http://${HOST}:${server.address().port}`, rpc, hashesDirectory);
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

  async work({ servers, places }: Cluster): Promise<Totals> {
    const directory = this.#hashesDirectory;
    const hashesIn = (name: string) => Number(readFileSync(join(directory, name), "utf8"));
    const ofBoth = {
      "RPC calls": this.#rpc.calls,
      hashes: sum(readdirSync(directory).map(hashesIn)),
    };
    if (servers.order !== "etcd") return ofBoth;
    const etcd = places.etcd.map((url) => ({ url }));
    return {
      ...ofBoth,
      "etcd events": await metricOf(etcd, "etcd_debugging_mvcc_events_total"),
      "etcd bytes sent": await metricOf(etcd, "etcd_network_client_grpc_sent_bytes_total"),
      "SQL rows written": Number((await rowsOf<"rows">(places, WRITTEN_ROWS))[0].rows),
    };
  }
}
