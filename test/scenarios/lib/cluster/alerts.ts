import { existsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { delimiter, join } from "node:path";
import { askJson, freePort, spawnLogged } from "@quorate/dev/servers";
import type { ScenarioContext } from "../scenario.ts";
import { within } from "../within.ts";

const ROOT = join(import.meta.dirname, "..", "..", "..", "..");
const SCRAPED_WITHIN_MS = 30_000;
const FIRES_WITHIN_MS = 20_000;

/**
 * A real Prometheus over some processes, with the alert rules that operators get.
 * @returns what waits for an alert and says whether it fired; null without Prometheus, which `npm test` fetches
 */
export async function watchAlerts(context: ScenarioContext, targets: readonly string[]) {
  const command = [
    ...(process.env["PATH"] ?? "").split(delimiter),
    `${ROOT}/.cache/prometheus/usr/bin`,
  ]
    .map((place) => `${place}/prometheus`)
    .find(existsSync);
  if (command === undefined) return null;
  const base = join(context.directory, "prometheus");
  // JSON is YAML too.
  const config = {
    global: { scrape_interval: "1s", evaluation_interval: "1s" },
    rule_files: [join(ROOT, "deploy/prometheus/rules/*.yml")],
    scrape_configs: [{ job_name: "quorate-node", static_configs: [{ targets }] }],
  };
  await writeFile(`${base}.yml`, JSON.stringify(config));
  const at = `127.0.0.1:${await freePort()}`;
  const args = [
    `--config.file=${base}.yml`,
    `--storage.tsdb.path=${base}`,
    `--web.listen-address=${at}`,
  ];
  const server = await spawnLogged({ name: "prometheus", command, args, logFile: `${base}.log` });
  context.atEnd(() => server.stop());
  const count = async (query: string): Promise<number> => {
    const url = `http://${at}/api/v1/query?query=${encodeURIComponent(query)}`;
    const answer = await askJson<{ data: { result: unknown[] } }>(url, context.signal);
    return answer?.data?.result.length ?? 0;
  };
  // An increase is only seen of what was seen before it.
  if (!(await within(SCRAPED_WITHIN_MS, async () => (await count("up == 1")) === targets.length)))
    throw new Error("Prometheus does not scrape the nodes");
  return (name: string): Promise<boolean> => {
    const query = `ALERTS{alertname="${name}", alertstate="firing"}`;
    return within(FIRES_WITHIN_MS, async () => (await count(query)) > 0);
  };
}
