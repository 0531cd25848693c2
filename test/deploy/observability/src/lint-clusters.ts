import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import type { AlertRule } from "./alert-rules.ts";
import { CLUSTER_LABEL, CLUSTER_PREFIX, CLUSTER_VARIABLE } from "./cluster-label.ts";
import type { Dashboard } from "./dashboards.ts";
import { selectorsIn } from "./promql-names.ts";

const AGGREGATION =
  /\b(sum|min|max|avg|group|count|count_values|stddev|stdvar|topk|bottomk|quantile)\s*(?:(by|without)\s*\(([^)]*)\)\s*)?\(/g;
const MATCHING = /\b(on|ignoring)\s*\(([^)]*)\)/g;
/** Their results have no cluster. */
const GLOBAL_FUNCTION = /\b(absent|absent_over_time|scalar|vector)\s*\(/g;

/** The parts of rules that look across clusters on purpose. The rules' comments say why. */
const ACROSS_CLUSTERS: readonly string[] = [
  'unless on (namespace, instance) up{job="quorate-node"}',
  'absent(count(last_over_time(up{job="quorate-node"}[1d])))',
  'absent(submitter_leader or up{job=~"quorate-node|quorate-submitter"} or count_over_time(log_height[1h]))',
];

interface AlertmanagerConfig {
  readonly route: { readonly group_by: readonly string[] };
  readonly inhibit_rules: readonly { readonly equal?: readonly string[] }[];
}

/**
 * Checks that no alert, group or inhibition mixes the series of two clusters.
 * @returns one sentence per fault
 */
export function lintClusters(root: string, alerts: readonly AlertRule[]): readonly string[] {
  const alertmanager = readFileSync(join(root, "deploy/alertmanager/alertmanager.yml"), "utf8");
  return [...alerts.flatMap(lintRule), ...lintAlertmanager(alertmanager)];
}

function lintRule({ alert, expr, annotations }: AlertRule): readonly string[] {
  const checked = ACROSS_CLUSTERS.reduce((rest, part) => rest.replace(part, ""), expr);
  const faults: string[] = [];
  for (const [, operator, clause, labels = ""] of checked.matchAll(AGGREGATION))
    if (namesCluster(labels) !== (clause === "by") || clause === undefined)
      faults.push(`mixes clusters: write ${operator} by (${CLUSTER_LABEL}, …) (…)`);
  for (const [text, clause, labels = ""] of checked.matchAll(MATCHING))
    if (namesCluster(labels) !== (clause === "on"))
      faults.push(`mixes clusters: ${text} must match on ${CLUSTER_LABEL}`);
  for (const [, name] of checked.matchAll(GLOBAL_FUNCTION))
    faults.push(`mixes clusters: replace ${name}() with a join on ${CLUSTER_LABEL}`);
  if (annotations["summary"]?.startsWith(CLUSTER_PREFIX) === false)
    faults.push(`does not name its cluster: begin the summary with ${CLUSTER_PREFIX}`);
  return faults.map((fault) => `alert ${alert} ${fault}`);
}

const namesCluster = (labels: string): boolean => labels.split(/[\s,]+/).includes(CLUSTER_LABEL);

/** Checks that a dashboard shows one cluster at a time, and can show targets without the label. */
export function lintSelector({ uid, variables, panels }: Dashboard): readonly string[] {
  const faults: string[] = [];
  const selector = variables.find(({ name }) => name === CLUSTER_LABEL);
  const offersUnlabelled = selector?.staticOptions?.some(({ value }) => value === "") === true;
  if (!offersUnlabelled || selector?.multi || selector?.includeAll)
    faults.push(`dashboard ${uid} needs the variable ${CLUSTER_LABEL} as Overview has it`);
  const matcher = `${CLUSTER_LABEL}="${CLUSTER_VARIABLE}"`;
  for (const { title, targets = [] } of panels)
    for (const { expr = "" } of targets)
      if (expr.split(matcher).length - 1 < selectorsIn(expr).length)
        faults.push(`panel "${title}" of ${uid} mixes clusters: give each metric {${matcher}}`);
  return faults;
}

export function lintAlertmanager(text: string): readonly string[] {
  const { route, inhibit_rules: inhibitions } = parse(text) as AlertmanagerConfig;
  const faults = inhibitions.flatMap(({ equal = [] }, i) =>
    equal.includes(CLUSTER_LABEL) ? [] : `inhibition ${i + 1} lacks equal: [${CLUSTER_LABEL}]`,
  );
  if (!route.group_by.includes(CLUSTER_LABEL))
    faults.push(`Alertmanager does not group by ${CLUSTER_LABEL}`);
  return faults;
}
