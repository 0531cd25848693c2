import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

export interface Dashboard {
  readonly uid: string;
  readonly queries: readonly PanelQuery[];
}

export interface PanelQuery {
  /** The panel's title. */
  readonly panel: string;
  /** PromQL, with Grafana's variables filled in. */
  readonly expr: string;
  /** The uid of the data source, or null for Grafana's default. */
  readonly datasource: string | null;
  /** The panel sets Grafana's option "No value": a healthy cluster may give no answer. */
  readonly mayBeEmpty: boolean;
}

interface PanelJson {
  readonly title?: string;
  readonly datasource?: { readonly uid?: string } | null;
  readonly targets?: readonly (Pick<PanelJson, "datasource"> & { readonly expr?: string })[];
  readonly fieldConfig?: { readonly defaults?: { readonly noValue?: string } };
  /** A collapsed row holds its panels. An open row is followed by them. */
  readonly panels?: readonly PanelJson[];
}

/** The dashboards in deploy/grafana/dashboards. People edit them in Grafana and export them. */
export function readDashboards(root: string): readonly Dashboard[] {
  const directory = join(root, "deploy/grafana/dashboards");
  return readdirSync(directory)
    .filter((name) => name.endsWith(".json"))
    .sort()
    .map((name) => parseDashboard(name, readFileSync(join(directory, name), "utf8")));
}

/** @throws Error when the text is not in Grafana's classic JSON model. */
export function parseDashboard(file: string, text: string): Dashboard {
  const { uid, panels } = JSON.parse(text) as PanelJson & { readonly uid?: string };
  if (!uid || panels === undefined)
    throw new Error(`${file} has no uid or no panels: export it with Grafana's classic model`);
  return { uid, queries: panels.flatMap(queriesOf) };
}

function queriesOf(panel: PanelJson): readonly PanelQuery[] {
  const own = (panel.targets ?? []).flatMap(({ expr, datasource }) =>
    expr
      ? {
          panel: panel.title ?? "",
          expr: fillVariables(expr),
          datasource: (datasource ?? panel.datasource)?.uid ?? null,
          mayBeEmpty: Boolean(panel.fieldConfig?.defaults?.noValue),
        }
      : [],
  );
  return [...own, ...(panel.panels ?? []).flatMap(queriesOf)];
}

/** Grafana's intervals become one minute. A label that must match a variable matches anything. */
function fillVariables(expr: string): string {
  return expr
    .replaceAll(/\$\{?__(?:rate_interval|interval|range)\b\}?/g, "1m")
    .replaceAll(/(?<!!)=~?\s*"\$[^"]+"/g, '=~".*"');
}
