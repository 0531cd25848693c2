import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { dashboardAssets } from "@quorate/dashboard";
import { parse } from "yaml";
import type { AlertRule } from "./alert-rules.ts";
import type { Dashboard } from "./dashboards.ts";

/** How a dashboard and an alert name a node, or a proxy that forwards to one. */
const NODE_IN_GRAFANA = "${quorate_url:raw}";
const NODE_IN_PROMETHEUS = "{{ or $externalLabels.quorate_url $externalURL }}";
/** A cell of the table of alerts. Each alert's own anchor is checked. */
const ANY_ALERT = "${__value.raw}";

/**
 * Follows each link of dashboards, alerts, runbooks and Alertmanager to the thing that serves it.
 * @returns one sentence per fault
 */
export function lintLinks(
  root: string,
  alerts: readonly AlertRule[],
  dashboards: readonly Dashboard[],
): readonly string[] {
  const read = (path: string): string => readFileSync(join(root, path), "utf8");
  const pages = new Map(dashboardAssets().map(({ path, body }) => [path, body]));
  const isServed = (url: string, node: string): boolean => {
    const [path = "", anchor = ANY_ALERT] = url.slice(node.length).split("#");
    const page = url.startsWith(node) ? pages.get(path) : undefined;
    return page !== undefined && (anchor === ANY_ALERT || page.includes(` id="${anchor}"`));
  };
  const isDashboard = (url: string): boolean =>
    dashboards.some(({ uid }) => uid === /^\/d\/([\w-]+)/.exec(url)?.[1]);
  const faults: string[] = [];
  for (const { uid, links } of dashboards)
    for (const url of new Set(links))
      if (!isServed(url, NODE_IN_GRAFANA) && !isDashboard(url))
        faults.push(`dashboard ${uid} links to ${url}, which nothing serves`);
  for (const { alert, annotations } of alerts) {
    const url = annotations.runbook_url ?? "";
    if (!url.endsWith(`#${alert}`)) faults.push(`alert ${alert} does not link to its runbook`);
    else if (!isServed(url, NODE_IN_PROMETHEUS))
      faults.push(`alert ${alert} links to ${url}, which nothing serves`);
  }
  for (const file of readdirSync(join(root, "deploy/runbooks")))
    for (const [, name] of read(`deploy/runbooks/${file}`).matchAll(/dashboard\s+"([^"]+)"/g))
      if (!dashboards.some(({ title }) => title === `Quorate / ${name}`))
        faults.push(`runbook ${file} names the dashboard "${name}", which does not exist`);
  const receivers = read("deploy/alertmanager/alertmanager.yml");
  return [...faults, ...lintReceivers(receivers, read("docker-compose.yml"))];
}

/** A host without a dot can only be a service of compose. Other hosts are the operator's own. */
export function lintReceivers(alertmanager: string, compose: string): readonly string[] {
  const { services } = parse(compose) as { readonly services: object };
  return [...JSON.stringify(parse(alertmanager)).matchAll(/"https?:\/\/([\w-]+)[:/"]/g)]
    .filter(([, host = ""]) => !(host in services))
    .map(([, host]) => `Alertmanager posts to ${host}, which is no service of docker-compose.yml`);
}
