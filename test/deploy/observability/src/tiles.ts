import { fillVariables, readDashboards } from "./dashboards.ts";
import type { RenderTiles } from "./grafana-library.ts";
import type { PrometheusServer } from "./prometheus-server.ts";
import { ROOT } from "./root.ts";

/**
 * What an operator who selects a cluster sees on each tile, such as `"overview / etcd": "green answers"`.
 * @param cluster empty for targets without a label
 */
export async function readTiles(
  prometheus: PrometheusServer,
  render: RenderTiles,
  cluster: string,
): Promise<Readonly<Record<string, string>>> {
  const tiles: Record<string, string> = {};
  for (const { uid, panels } of readDashboards(ROOT))
    for (const panel of panels.filter(({ type }) => type === "stat")) {
      const queries = (panel.targets ?? []).map(({ expr = "" }) => fillVariables(expr, cluster));
      const values = await Promise.all(queries.map((expr) => prometheus.values(expr)));
      const shown = render(panel, values.flat()).map(({ colour, text }) => `${colour} ${text}`);
      tiles[`${uid.replace("quorate-", "")} / ${panel.title}`] = shown.join(", ");
    }
  return tiles;
}
