/** The label of a scrape target that names its cluster. Targets without it count as one cluster. */
export const CLUSTER_LABEL = "quorate_cluster";

/** The dashboards' cluster selector. */
export const CLUSTER_VARIABLE = `$${CLUSTER_LABEL}`;

/** How each alert's summary begins. */
export const CLUSTER_PREFIX = `{{ with $labels.${CLUSTER_LABEL} }}[{{ . }}] {{ end }}`;

/** An alert's or a panel's expression, as it would read if there were only one cluster. */
export function withoutCluster(expr: string): string {
  return expr
    .replaceAll(` by (${CLUSTER_LABEL}) `, "")
    .replaceAll(`(${CLUSTER_LABEL}, `, "(")
    .replaceAll(new RegExp(`${CLUSTER_LABEL}="[^"]*"(, ?)?`, "g"), "")
    .replaceAll("{}", "");
}
