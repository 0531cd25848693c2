import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { readAlerts } from "./alert-rules.ts";
import { parseDashboard, readDashboards } from "./dashboards.ts";
import { lintAlertmanager, lintClusters, lintSelector } from "./lint-clusters.ts";
import { lintLinks, lintReceivers } from "./lint-links.ts";
import { lintPanels } from "./lint-panels.ts";
import { lintObservability } from "./lint.ts";
import { ROOT } from "./root.ts";

const alerts = readAlerts(ROOT);
const dashboards = readDashboards(ROOT);
const read = (path: string): string => readFileSync(join(ROOT, path), "utf8");

/** The faults of the real dashboards, after one value of one panel was replaced or removed. */
function faultsWith(title: string, path: string, value: unknown): readonly string[] {
  const { uid } = dashboards.find(({ panels }) => panels.some((one) => one.title === title))!;
  const json = JSON.parse(read(`deploy/grafana/dashboards/${uid.replace("quorate-", "")}.json`));
  const keys = path.replace("field", "fieldConfig.defaults").split(".");
  const panel = json.panels.find((one: { title: string }) => one.title === title);
  keys.slice(0, -1).reduce((part, key) => part[key], panel)[keys.at(-1)!] = value;
  const planted = parseDashboard(uid, JSON.stringify(json));
  const all = dashboards.map((one) => (one.uid === uid ? planted : one));
  return [...lintPanels(alerts, all), ...lintLinks(ROOT, alerts, all), ...lintSelector(planted)];
}

const GRAPH = "Is a nonce stuck?";
const RATES = "Does each node keep up?";
const SELECTED = '{quorate_cluster="$quorate_cluster"}';
const TIMELINE = "Which checks fail?";
const TILE = "Trustees to spare";

test.each([
  [GRAPH, "options", undefined, "has no legend"],
  [GRAPH, "options.legend.showLegend", false, "has no legend"],
  [GRAPH, "targets.0.legendFormat", "__auto", "without a name for the legend"],
  [GRAPH, "field.unit", undefined, "has no unit"],
  [GRAPH, "field.thresholds", undefined, "no threshold at 300, where SubmissionsStuck begins"],
  [GRAPH, "field.thresholds.steps.1.value", 30, "no threshold at 300"],
  [GRAPH, "field.custom", undefined, "does not draw its thresholds"],
  [GRAPH, "type", "graph", "a type without rules"],
  ["Age of the last backup", "field.thresholds.steps.1.value", 26, "no threshold at 93600"],
  [RATES, "targets.0.expr", `rate(trustee_votes_total${SELECTED}[5m])`, "$__rate_interval"],
  [RATES, "targets.0.expr", `increase(trustee_votes_total${SELECTED}[1m])`, "$__rate_interval"],
  [RATES, "targets.0.expr", `active_votes${SELECTED} - active_votes`, "mixes clusters"],
  [TIMELINE, "options.legend", undefined, "has no legend"],
  [TIMELINE, "field.mappings", [], "must map 0 to red and 1 to green"],
  [TIMELINE, "field.mappings.0.options.0.color", "green", "must map 0 to red"],
  [TIMELINE, "field.color", undefined, "must not take colours from thresholds"],
  [TILE, "field.unit", undefined, "has no unit"],
  [TILE, "field.thresholds.steps", [{ color: "green" }], "the same colour for every value"],
  [TILE, "options.colorMode", "none", "the same colour for every value"],
  [TILE, "field.mappings", [], "must map null and NaN"],
  [TILE, "field.mappings.0.options.result.color", "dark-green", "must map null and NaN"],
  [TILE, "field.mappings.0.options.result.color", "gray", "must map null and NaN"],
  [TILE, "targets.0.instant", false, "shows an old value"],
  [TILE, "links.0.url", "/runbooks/", "which nothing serves"],
  [TILE, "links.0.url", "${quorate_url:raw}/handbook", "which nothing serves"],
  [TILE, "links.0.url", "${quorate_url:raw}/runbooks#Gone", "which nothing serves"],
  [TILE, "field.links", [{ url: "/d/quorate-gone" }], "which nothing serves"],
])("the panel %j is refused with %s = %j", (title, path, value, fault) => {
  expect(faultsWith(title, path, value)).toEqual([expect.stringContaining(fault)]);
});

test.each([{ name: "other" }, { multi: true }, { includeAll: true }, { staticOptions: [] }])(
  "a cluster selector is refused with %j",
  (change) => {
    const variables = dashboards[0].variables.map((one) => ({ ...one, ...change }));
    expect(lintSelector({ ...dashboards[0], variables })).toEqual([
      expect.stringContaining("needs the variable quorate_cluster"),
    ]);
  },
);

test("a link to another dashboard is accepted", () => {
  expect(faultsWith(TILE, "links.0.url", "/d/quorate-votes?from=now-1h")).toEqual([]);
});

test.each([
  [
    { expr: "max by (quorate_cluster, node) (abs(trustee_clock_offset_seconds)) > 3" },
    "no threshold at 3",
  ],
  [{ expr: "trustee_round_trip_seconds > 2" }, "no panel shows a limit of alert ClockSkew"],
  [{ url: "deploy/runbooks/ClockSkew.md" }, "does not link to its runbook"],
  [{ url: "/runbooks#ClockSkew" }, "which nothing serves"],
])("an alert is refused with %j", async (change: { expr?: string; url?: string }, fault) => {
  const rule = alerts.find(({ alert }) => alert === "ClockSkew")!;
  const { expr = rule.expr, url = rule.annotations.runbook_url! } = change;
  const planted = { ...rule, expr, annotations: { ...rule.annotations, runbook_url: url } };
  const all = alerts.map((one) => (one === rule ? planted : one));
  expect(await lintObservability(ROOT, all, dashboards)).toEqual([expect.stringContaining(fault)]);
});

test.each([
  ["max(up) == 0", "write max by (quorate_cluster"],
  ["sum by (node) (up) == 0", "write sum by (quorate_cluster"],
  ["sum(up) by (node) == 0", "write sum by (quorate_cluster"],
  ["min without (quorate_cluster) (up) == 0", "write min by (quorate_cluster"],
  ["up unless on () log_height", "on () must match on quorate_cluster"],
  ["up and on (instance) log_height", "on (instance) must match"],
  ["up and ignoring (job, quorate_cluster) log_height", "must match on quorate_cluster"],
  ["absent(log_height)", "replace absent()"],
  ["up < scalar(log_height)", "replace scalar()"],
  ["up or vector(0)", "replace vector()"],
])("the rule %s is refused, because it mixes clusters", (expr, fault) => {
  expect(lintClusters(ROOT, [{ ...alerts[0], expr }])).toEqual([expect.stringContaining(fault)]);
});

test("an alert's summary must name its cluster", () => {
  expect(lintClusters(ROOT, [{ ...alerts[0], annotations: { summary: "Down" } }])).toEqual([
    expect.stringContaining("does not name its cluster"),
  ]);
});

test("Alertmanager must group and inhibit within one cluster", () => {
  const planted = read("deploy/alertmanager/alertmanager.yml")
    .replace("group_by: [quorate_cluster, ", "group_by: [")
    .replace("equal: [quorate_cluster]", "");
  expect(lintAlertmanager(planted)).toEqual([
    "inhibition 1 lacks equal: [quorate_cluster]",
    "Alertmanager does not group by quorate_cluster",
  ]);
});

test("an alert gives the same remedy as the page", async () => {
  const all = alerts.map((one) =>
    one.alert === "ClockSkew"
      ? { ...one, annotations: { ...one.annotations, description: "Wait." } }
      : one,
  );
  expect(await lintObservability(ROOT, all, dashboards)).toEqual([
    "alert ClockSkew does not end with the remedy that the page and status give",
  ]);
});

test("a runbook may not name a dashboard that is gone", async () => {
  const renamed = dashboards.map((one) => ({ ...one, title: "Other" }));
  expect(await lintObservability(ROOT, alerts, renamed)).toContain(
    'runbook NodeBehind.md names the dashboard "Servers", which does not exist',
  );
});

test("Alertmanager may post to a service or to an operator's host, and not to an invented one", () => {
  const urls = ["http://pager:8080/alerts", "http://gate:9090", "https://pager.example.org/a"];
  const config = { receivers: [{ webhook_configs: urls.map((url) => ({ url })) }] };
  expect(lintReceivers(JSON.stringify(config), read("docker-compose.yml"))).toEqual([
    "Alertmanager posts to pager, which is no service of docker-compose.yml",
  ]);
});
