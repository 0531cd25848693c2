import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { LOG_REMEDIES, REMEDIES } from "@quorate/api";
import { parse } from "yaml";
import type { AlertRule } from "./alert-rules.ts";
import { catalogue, processMetricNames, seriesNames } from "./catalogue.ts";
import type { Dashboard } from "./dashboards.ts";
import { lintClusters, lintSelector } from "./lint-clusters.ts";
import { lintLinks } from "./lint-links.ts";
import { lintPanels } from "./lint-panels.ts";
import { namesIn } from "./promql-names.ts";

/** What etcd and Prometheus themselves provide and is asked for here; a live check holds them against real ones. */
export const FOREIGN_METRICS: readonly string[] = [
  "ALERTS",
  "up",
  "etcd_debugging_snap_save_total_duration_seconds_count",
  "etcd_disk_wal_fsync_duration_seconds_bucket",
  "etcd_disk_wal_fsync_duration_seconds_count",
  "etcd_mvcc_db_total_size_in_bytes",
  "etcd_mvcc_db_total_size_in_use_in_bytes",
  "etcd_server_has_leader",
  "etcd_server_quota_backend_bytes",
  "go_memstats_heap_inuse_bytes",
];

/** These metrics serve operators' own dashboards and rules, so they need no panel here. */
const WITHOUT_PANEL: readonly string[] = [
  "bans_struck_total",
  "etcd_db_size_in_use_bytes",
  "gc_duration_seconds",
  "gc_kept",
  "gossip_connections",
  "postgres_pool_connections",
  "postgres_pool_idle_connections",
  "trustee_missed_votes_total",
];

/** The dashboard's variable. The uid of a data source means nothing in another Grafana. */
const DATASOURCE = "${datasource}";
const SEVERITIES: readonly string[] = ["critical", "warning"];

/**
 * Holds metrics, panels and alerts against each other, both ways.
 * @returns one sentence per fault; empty when all is well.
 */
export async function lintObservability(
  root: string,
  alerts: readonly AlertRule[],
  dashboards: readonly Dashboard[],
): Promise<readonly string[]> {
  const entries = catalogue();
  const process = (await processMetricNames()).flatMap((name) => [
    name,
    ...seriesNames({ name, kind: "histogram" }),
  ]);
  const known = new Set([...entries.flatMap(seriesNames), ...process, ...FOREIGN_METRICS]);
  const used = new Set<string>();
  const faults: string[] = [];
  const use = (where: string, expr: string): void => {
    for (const name of namesIn(expr)) {
      used.add(name);
      if (!known.has(name)) faults.push(`${where} asks for ${name}, which nobody provides`);
    }
  };
  for (const { uid, queries } of dashboards)
    for (const { panel, expr } of queries) use(`panel "${panel}" of ${uid}`, expr);
  for (const rule of alerts) use(`alert ${rule.alert}`, rule.expr);
  for (const entry of entries.filter(({ name }) => !WITHOUT_PANEL.includes(name)))
    if (!seriesNames(entry).some((name) => used.has(name)))
      faults.push(`${entry.name} is on no panel and in no alert`);
  for (const name of FOREIGN_METRICS)
    if (!used.has(name)) faults.push(`${name} is listed as foreign and used nowhere`);
  return [
    ...faults,
    ...lintDashboards(dashboards),
    ...lintPanels(alerts, dashboards),
    ...lintLinks(root, alerts, dashboards),
    ...lintAlerts(root, alerts),
    ...lintClusters(root, alerts),
    ...dashboards.flatMap(lintSelector),
    ...lintRunbooks(root, alerts),
  ];
}

function lintDashboards(dashboards: readonly Dashboard[]): readonly string[] {
  const faults: string[] = [];
  const seen = new Set<string>();
  for (const { uid, queries } of dashboards) {
    if (seen.has(uid)) faults.push(`dashboard ${uid} is there twice`);
    seen.add(uid);
    for (const { panel, datasource } of queries)
      if (datasource !== DATASOURCE)
        faults.push(`panel "${panel}" of ${uid} must use the data source ${DATASOURCE}`);
  }
  return faults;
}

function lintAlerts(root: string, alerts: readonly AlertRule[]): readonly string[] {
  const faults: string[] = [];
  const seen = new Set<string>();
  const tests = testsOf(root);
  const remedies = new Map<string, string>(Object.entries(REMEDIES));
  const logRemedies = new Map<string, string>(Object.entries(LOG_REMEDIES));
  for (const name of remedies.keys())
    if (!alerts.some(({ alert }) => alert === name))
      faults.push(`no alert follows problem ${name}`);
  for (const { alert, severity, annotations } of alerts) {
    if (seen.has(alert)) faults.push(`alert ${alert} is there twice`);
    seen.add(alert);
    if (!SEVERITIES.includes(severity)) faults.push(`alert ${alert} has no severity`);
    for (const name of ["summary", "description"])
      if (!annotations[name]) faults.push(`alert ${alert} has no ${name}`);
    if (!annotations["description"]?.endsWith(remedies.get(alert) ?? ""))
      faults.push(`alert ${alert} does not end with the remedy that the page and status give`);
    if (annotations["description"]?.includes(logRemedies.get(alert) ?? "") === false)
      faults.push(`alert ${alert} lacks the remedy of the trustees' order`);
    if (!tests.fires.has(alert)) faults.push(`alert ${alert} has no test in which it fires`);
    if (!tests.quiet.has(alert)) faults.push(`alert ${alert} has no test in which it is quiet`);
  }
  return faults;
}

interface TestFile {
  readonly tests: readonly {
    readonly promql_expr_test: readonly {
      readonly expr: string;
      readonly exp_samples: readonly unknown[];
    }[];
  }[];
}

/** The alerts that some test expects to fire, and those that some expects to be quiet. */
function testsOf(root: string): Readonly<Record<"fires" | "quiet", Set<string>>> {
  const directory = join(root, "deploy/prometheus/tests");
  const tests = readdirSync(directory).flatMap(
    (file) => (parse(readFileSync(join(directory, file), "utf8")) as TestFile).tests,
  );
  const found = { fires: new Set<string>(), quiet: new Set<string>() };
  for (const { expr, exp_samples: samples } of tests.flatMap((t) => t.promql_expr_test)) {
    const alert = /alertname="(\w+)"/.exec(expr)?.[1];
    if (alert !== undefined) found[samples.length > 0 ? "fires" : "quiet"].add(alert);
  }
  return found;
}

function lintRunbooks(root: string, alerts: readonly AlertRule[]): readonly string[] {
  const directory = join(root, "deploy/runbooks");
  const names = new Set(alerts.map(({ alert }) => `${alert}.md`));
  const orphans = readdirSync(directory).filter((name) => !names.has(name));
  const faults = [...names].flatMap((name) => {
    if (!existsSync(join(directory, name))) return `runbook ${name} is missing`;
    const text = readFileSync(join(directory, name), "utf8");
    return ["## What it means", "## Check", "## Do", "## Escalate"]
      .filter((heading) => !text.includes(`\n${heading}\n`))
      .map((heading) => `runbook ${name} lacks "${heading}"`);
  });
  return [...faults, ...orphans.map((name) => `runbook ${name} belongs to no alert`)];
}
