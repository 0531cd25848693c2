import { globSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { Stage } from "../lib/attack/stage.ts";
import { auditAt, rowsOf } from "../lib/check/ledger.ts";
import { watchPeakMemory } from "../lib/cluster/peak-memory.ts";
import { Surge } from "../lib/load/surge.ts";
import type { Scenario } from "../lib/scenario.ts";

const RESIDENT_MIB_MAX = 400;
/** Smaller figures are a store's fixed size, and no growth. */
const SHOWN_BYTES_MIN = 5;

const TABLES = `
  SELECT relname AS name, pg_total_relation_size(oid) AS bytes FROM pg_class
  WHERE relkind = 'r' AND relnamespace = current_schema()::regnamespace`;

/** By the folder's own entries, and those of `blocks`. Write-ahead logs and partial tiles are bounded, so they are left out. */
function fileBytes(directory: string): Map<string, number> {
  const sizes = new Map<string, number>();
  for (const path of globSync("**", { cwd: directory })) {
    if (/-wal$|-shm$|\.p\/|\.log$/.test(path)) continue;
    const [name = ""] = path.replace(/^blocks\//, "").split("/");
    const size = statSync(join(directory, path), { throwIfNoEntry: false })?.size ?? 0;
    sizes.set(name, (sizes.get(name) ?? 0) + size);
  }
  return sizes;
}

async function tableBytes({ cluster: { places } }: Stage): Promise<Map<string, number>> {
  const rows = places.logs ? [] : await rowsOf<"name" | "bytes">(places, TABLES);
  return new Map(rows.map(({ name, bytes }) => [name, Number(bytes)]));
}

/** Votes in full batches, as fast as they are taken. @returns how many ids */
async function saturate(stage: Stage, ids: number, signal: AbortSignal): Promise<number> {
  const surge = new Surge(stage.honest, signal);
  while (surge.offered < ids && !signal.aborted) await surge.saturate(20_000);
  return surge.offered;
}

/** Votes on one id at a time. @returns how many ids */
async function trickle(stage: Stage, ids: number, rate: number): Promise<number> {
  const load = stage.putLoad({ rate, prefix: "size" });
  load.start();
  await stage.rest((1_000 * ids) / rate);
  load.endOffers();
  return load.offered.length;
}

export const scenario: Scenario = {
  name: "size",
  summary: `five saturated nodes with the ledger: bytes an id in each table and file, and no process above ${RESIDENT_MIB_MAX} MiB; --set rate=1 votes on single ids instead`,
  short: false,
  settings: { ids: 30_000, rate: 0 },
  minutesMax: 30,
  play: async (context) => {
    await context.servers({ etcdMembers: 1 });
    const stage = await Stage.set(context, {
      threshold: 4,
      stepsDirectory: null,
      ledger: true,
      submitterSettings: { leaseTtlSeconds: 60 },
    });
    const { nodes } = stage.cluster;
    const endWatch = watchPeakMemory(stage.cluster);
    const empty = await tableBytes(stage);
    const { ids, rate } = context.settings;
    const offered =
      rate === 0 ? await saturate(stage, ids, context.signal) : await trickle(stage, ids, rate);
    const isConfirmed = () => stage.countBetween("confirmed", 0) >= offered;
    await stage.comes(isConfirmed, "the chain", { timeoutMs: 600_000 });

    const peaks = endWatch();
    for (const { name, peakMiB } of peaks)
      stage.expect(peakMiB <= RESIDENT_MIB_MAX, `${name} took ${peakMiB} MiB`);
    const { report } = await auditAt(stage.cluster.submitters[0] ?? nodes[0]);
    stage.expect(report.verdict === "PASS", `the audit: ${report.problem}`);
    const perId = (sizes: Iterable<[string, number]>) =>
      Object.fromEntries(
        Array.from(sizes, ([name, bytes]) => [name, Math.round(bytes / offered)] as const).filter(
          ([, bytes]) => bytes >= SHOWN_BYTES_MIN,
        ),
      );
    // Stopping moves its write-ahead logs into their files.
    await nodes[0].stop();
    const tables = Array.from(await tableBytes(stage), ([name, bytes]): [string, number] => [
      name,
      bytes - (empty.get(name) ?? 0),
    ]);
    const detail = {
      ids: offered,
      "peak, MiB": Object.fromEntries(peaks.map(({ name, peakMiB }) => [name, peakMiB])),
      ...(tables.length > 0 && { "PostgreSQL, bytes an id": perId(tables) }),
      "a node, bytes an id": perId(fileBytes(dirname(nodes[0].configFile))),
    };
    return { problems: stage.problems, detail };
  },
};
