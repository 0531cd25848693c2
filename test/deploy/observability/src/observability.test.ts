import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { readAlerts } from "./alert-rules.ts";
import { catalogue, type MetricEntry, processMetricNames } from "./catalogue.ts";
import { type Dashboard, readDashboards } from "./dashboards.ts";
import { lintObservability } from "./lint.ts";
import { ROOT } from "./root.ts";

const SPECIFIED = [
  "votes_received_total",
  "votes_rejected_byzantine_total",
  "threshold_reached_total",
  "transactions_aborted_byzantine_total",
  "blockchain_submissions_total",
  "submission_latency_seconds",
  "active_votes",
  "peer_reputation",
  "etcd_operation_duration_seconds",
  "gossipsub_messages_total",
  "banned_peers_total",
];
const SPECIFIED_ALERTS = [
  "HighByzantineRate",
  "TransactionAborted",
  "EtcdClusterUnhealthy",
  "PostgreSQLDown",
  "HighSubmissionLatency",
  "LowReputationNodes",
  "NetworkPartitionSuspected",
  "GarbageCollectionFailed",
];

const alerts = readAlerts(ROOT);
const first = alerts[0]!;
const dashboards = readDashboards(ROOT);
const EMPTY: Dashboard = {
  uid: "more",
  title: "More",
  queries: [],
  panels: [],
  links: [],
  variables: dashboards[0].variables,
};
const oneMore = (expr: string, datasource = "${datasource}"): readonly Dashboard[] => [
  ...dashboards,
  { ...EMPTY, queries: [{ panel: "More", expr, datasource, mayBeEmpty: false }] },
];

function rowOf({ name, kind, labels, initial, help }: MetricEntry): string {
  const names = labels.map((label) => `\`${label}\``).join(", ");
  const values = initial.length === 0 ? "" : `: ${initial.join(", ")}`;
  return `| \`${name}\` | ${kind} | ${names}${values} | ${help.replaceAll("|", "\\|")} |\n`;
}

describe("what operators watch", () => {
  test("has every basic metric under its released name", () => {
    const names = new Set(catalogue().map(({ name }) => name));
    expect(SPECIFIED.filter((name) => !names.has(name))).toEqual([]);
  });

  test("has every basic alert", () => {
    const names = new Set(alerts.map(({ alert }) => alert));
    expect(SPECIFIED_ALERTS.filter((name) => !names.has(name))).toEqual([]);
  });

  test("names no metric twice, and none by a transaction", () => {
    const names = catalogue().map(({ name }) => name);
    expect(names.filter((name, i) => names.indexOf(name) !== i)).toEqual([]);
    const labels = new Set(catalogue().flatMap((entry) => entry.labels));
    for (const forbidden of ["tx", "tx_id", "txId", "value", "hash", "peer"])
      expect([...labels]).not.toContain(forbidden);
  });

  test("holds together: metrics, panels, alerts, their tests and runbooks", async () => {
    expect(await lintObservability(ROOT, alerts, dashboards)).toEqual([]);
  });

  // After a change of a metric: vitest run -u on this file.
  test("is listed in docs/reference/metrics.md as the code declares it", async () => {
    const head = "| Metric | Type | Labels | What it says |\n|---|---|---|---|\n";
    const subjects = Map.groupBy(
      catalogue(),
      (one) => `${one.subject} (${one.apps.join(" and ")})`,
    );
    const tables = [...subjects].map(
      ([title, all]) => `${title}\n\n${head}${all.map(rowOf).join("")}`,
    );
    const names = (await processMetricNames()).toSorted().map((name) => `- \`${name}\`\n`);
    const process = `The process\n\nFrom prom-client, under their usual names, in every app:\n\n${names.join("")}`;
    const page = join(ROOT, "docs/reference/metrics.md");
    const [introduction] = readFileSync(page, "utf8").split("\n## ");
    await expect([introduction, ...tables, process].join("\n## ")).toMatchFileSnapshot(page);
  });

  test("links to the runbooks from each dashboard", () => {
    for (const { uid, links } of dashboards)
      expect(links, uid).toContain("${quorate_url:raw}/runbooks");
  });
});

describe("the lint", () => {
  test("sees a metric that nobody provides, on a panel and in an alert", async () => {
    expect(await lintObservability(ROOT, alerts, oneMore("rate(nowhere_total[1m])"))).toEqual([
      'panel "More" of more asks for nowhere_total, which nobody provides',
    ]);
    const rules = [...alerts.slice(1), { ...first, expr: "nowhere > 1" }];
    expect(await lintObservability(ROOT, rules, dashboards)).toContain(
      `alert ${first.alert} asks for nowhere, which nobody provides`,
    );
  });

  test("sees a panel that is bound to one Grafana's data source, and a uid that is used twice", async () => {
    const twice = [...oneMore("up", "${DS_PROMETHEUS}"), EMPTY];
    expect(await lintObservability(ROOT, alerts, twice)).toEqual([
      'panel "More" of more must use the data source ${datasource}',
      "dashboard more is there twice",
    ]);
  });

  test("sees a metric that nobody asks for", async () => {
    const without = dashboards.filter(({ uid }) => uid !== "quorate-votes");
    expect(await lintObservability(ROOT, alerts, without)).toContain(
      "gossip_mesh_peers is on no panel and in no alert",
    );
  });

  test("sees an alert without a test, a runbook, a severity or words, and a runbook without an alert", async () => {
    const stray = { ...first, alert: "Stray", severity: "", annotations: {} };
    const faults = await lintObservability(ROOT, [...alerts.slice(1), stray], dashboards);
    for (const fault of [
      "alert Stray has no severity",
      "alert Stray has no summary",
      "alert Stray does not link to its runbook",
      "alert Stray has no test in which it fires",
      "runbook Stray.md is missing",
      `runbook ${first.alert}.md belongs to no alert`,
    ])
      expect(faults).toContain(fault);
  });
});
