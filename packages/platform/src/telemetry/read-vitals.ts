import type { Registry } from "prom-client";
import type { Vitals } from "../http/vitals.ts";

interface Series {
  readonly labels: Partial<Record<string, string | number>>;
  readonly value: number;
}

/** Takes the vitals from the process's metrics, so that `doctor` agrees with the dashboards. */
export async function readVitals(registry: Registry): Promise<Vitals> {
  const seriesOf = async (name: string): Promise<readonly Series[]> =>
    (await registry.getSingleMetric(name)?.get())?.values ?? [];
  const free = await seriesOf("storage_free_bytes");
  const growth = await seriesOf("storage_growth_bytes_per_second");
  const relayed = await seriesOf("trustee_relayed");
  const dialable = knownValue((await seriesOf("gossip_dialable"))[0]);
  return {
    stores: free.map((series) => ({
      name: String(series.labels.store),
      freeBytes: knownValue(series),
      growthBytesPerSecond: knownValue(
        growth.find(({ labels }) => labels.store === series.labels.store),
      ),
    })),
    rpcCalls: sumByEndpoint(await seriesOf("chain_rpc_calls_total")),
    isDialable: dialable === null ? null : dialable === 1,
    relayed: relayed.filter(({ value }) => value === 1).map(({ labels }) => String(labels.node)),
  };
}

function knownValue(series: Series | undefined): number | null {
  return series === undefined || Number.isNaN(series.value) ? null : series.value;
}

function sumByEndpoint(calls: readonly Series[]): Vitals["rpcCalls"] {
  const sums = new Map<string, Vitals["rpcCalls"][number]>();
  for (const { labels, value } of calls) {
    const { route, chain, endpoint } = labels;
    const section = route === undefined ? String(chain) : `routes.${route}.${chain}`;
    const key = `${section} ${endpoint}`;
    const count = (sums.get(key)?.count ?? 0) + value;
    sums.set(key, { section, endpoint: Number(endpoint), count });
  }
  return [...sums.values()];
}
