import { expect, test } from "vitest";
import { parseDashboard } from "./dashboards.ts";

const chosen = { type: "prometheus", uid: "${datasource}" };
const read = (...panels: readonly object[]) =>
  parseDashboard("a.json", JSON.stringify({ id: 7, uid: "a", version: 3, panels })).queries;

test("queries are found in collapsed rows too, and panels without PromQL are passed over", () => {
  const inner = { title: "Inner", datasource: chosen, targets: [{ refId: "A", expr: "up" }] };
  const math = { refId: "B", datasource: { uid: "__expr__" }, expression: "$A * 2" };
  const outer = {
    title: "Outer",
    datasource: { uid: "-- Mixed --" },
    fieldConfig: { defaults: { noValue: "None yet" }, overrides: [] },
    targets: [{ refId: "A", expr: "active_votes", datasource: { uid: "mine" } }, math],
  };
  expect(read({ type: "text" }, outer, { type: "row", collapsed: true, panels: [inner] })).toEqual([
    { panel: "Outer", expr: "active_votes", datasource: "mine", mayBeEmpty: true },
    { panel: "Inner", expr: "up", datasource: "${datasource}", mayBeEmpty: false },
  ]);
});

test.each([
  ["rate(a[$__rate_interval]) / rate(b[${__range}])", "rate(a[1m]) / rate(b[1m])"],
  ['a{node="$node",job=~"${job:regex}",type="x"}', 'a{node=~".*",job=~".*",type="x"}'],
  ['a{node!="$node"}', 'a{node!="$node"}'],
])("Grafana's variables are filled in, so that Prometheus can answer %s", (expr, asked) => {
  expect(read({ targets: [{ expr }] })[0]?.expr).toBe(asked);
});

test("an export in another model is refused, and not read as an empty dashboard", () => {
  const resource = JSON.stringify({ kind: "Dashboard", spec: { elements: {} } });
  expect(() => parseDashboard("a.json", resource)).toThrow("a.json has no uid or no panels");
});
