import type { LocalCluster } from "@quorate/dev/cluster";
import { readAlerts } from "./alert-rules.ts";
import { catalogue, type MetricApp, processMetricNames, seriesNames } from "./catalogue.ts";
import { readDashboards } from "./dashboards.ts";
import { FOREIGN_METRICS, lintObservability } from "./lint.ts";
import type { PrometheusServer } from "./prometheus-server.ts";
import { ROOT } from "./root.ts";

/**
 * Asks a running Prometheus for all that panels and alerts ask for, and compares the names with the catalogue.
 * @returns one sentence per fault
 */
export async function checkLive(
  prometheus: PrometheusServer,
  cluster: LocalCluster,
): Promise<string[]> {
  const alerts = readAlerts(ROOT);
  const dashboards = readDashboards(ROOT);
  const faults = [...(await lintObservability(ROOT, alerts, dashboards))];
  const ask = async (where: string, expr: string, mayBeEmpty: boolean): Promise<void> => {
    const answer = await prometheus.count(expr).catch(String);
    if (typeof answer === "string") faults.push(`${where}: ${answer}`);
    else if (answer === 0 && !mayBeEmpty) faults.push(`${where}: no answer`);
  };
  for (const { uid, queries } of dashboards)
    for (const { panel, expr, mayBeEmpty } of queries)
      await ask(`panel "${panel}" of ${uid}: ${expr}`, expr, mayBeEmpty);
  for (const { alert, expr } of alerts) await ask(`alert ${alert}`, expr, true);
  const rules = await prometheus.rules();
  for (const { name, health, lastError } of rules)
    if (health !== "ok") faults.push(`alert ${name} is ${health}: ${lastError}`);
  if (rules.length !== alerts.length)
    faults.push(`Prometheus has ${rules.length} rules, the checkout ${alerts.length}`);
  const names = await prometheus.metricNames();
  for (const name of FOREIGN_METRICS)
    if (!names.includes(name)) faults.push(`${name} is provided by nobody here`);
  const [node] = cluster.nodes;
  if (node !== undefined) faults.push(...(await checkNames("node", node.url)));
  faults.push(...(await checkNames("submitter", cluster.submitter.url)));
  return faults;
}

/** What an app serves is what the catalogue says of it, and nothing else. */
async function checkNames(app: MetricApp, url: string): Promise<readonly string[]> {
  const text = await (await fetch(`${url}/metrics`)).text();
  const served = new Set([...text.matchAll(/^# TYPE (\S+) /gm)].map(([, name]) => name ?? ""));
  const declared = catalogue().filter(
    ({ apps, order }) => apps.includes(app) && order === undefined,
  );
  const expected = new Set([...declared.map(({ name }) => name), ...(await processMetricNames())]);
  return [
    ...declared
      .filter(({ name }) => !served.has(name))
      .map(({ name }) => `the ${app} does not serve ${name}`),
    ...[...served]
      .filter((name) => !expected.has(name))
      .map((name) => `the ${app} serves ${name}, which the catalogue does not have`),
    ...declared
      .filter((entry) => !entry.labels.includes("node") && entry.initial.length > 0)
      .filter((entry) => !seriesNames(entry).some((name) => text.includes(`\n${name}{`)))
      .map(({ name }) => `the ${app} serves no series of ${name}`),
  ];
}
