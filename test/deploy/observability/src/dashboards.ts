import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { CLUSTER_VARIABLE } from "./cluster-label.ts";

export interface Dashboard {
  readonly uid: string;
  readonly title: string;
  readonly queries: readonly PanelQuery[];
  /** Without the rows. */
  readonly panels: readonly PanelJson[];
  /** The URLs of all links: of the dashboard, of panels and of their values. */
  readonly links: readonly string[];
  readonly variables: readonly VariableJson[];
}

export interface VariableJson {
  readonly name: string;
  readonly multi?: boolean;
  readonly includeAll?: boolean;
  readonly staticOptions?: readonly { readonly value: string }[];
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

/** What the checks read of a panel in Grafana's classic model. */
export interface PanelJson {
  readonly type?: string;
  readonly title?: string;
  readonly datasource?: { readonly uid?: string } | null;
  readonly targets?: readonly (Pick<PanelJson, "datasource"> & {
    readonly expr?: string;
    readonly legendFormat?: string;
    readonly instant?: boolean;
  })[];
  readonly options?: {
    readonly colorMode?: string;
    readonly reduceOptions?: object;
    readonly legend?: { readonly showLegend?: boolean; readonly displayMode?: string };
  };
  readonly fieldConfig?: { readonly defaults?: FieldJson };
  /** A collapsed row holds its panels. An open row is followed by them. */
  readonly panels?: readonly PanelJson[];
}

export interface FieldJson {
  readonly noValue?: string;
  readonly unit?: string;
  readonly color?: { readonly mode?: string };
  /** The first step is the base colour, and has no value. */
  readonly thresholds?: { readonly steps: readonly { readonly value?: number | null }[] };
  readonly custom?: { readonly thresholdsStyle?: { readonly mode?: string } };
  readonly mappings?: readonly MappingJson[];
}

type Shown = { readonly text?: string; readonly color?: string };
type MappingJson =
  | { readonly type: "value"; readonly options: Readonly<Record<string, Shown>> }
  | {
      readonly type: "special" | "range" | "regex";
      readonly options: { readonly match?: string; readonly result: Shown };
    };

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
  const links: string[] = [];
  const json = JSON.parse(text, (key, value: unknown) => {
    if (key === "url" && typeof value === "string" && value !== "") links.push(value);
    return value;
  }) as PanelJson & {
    readonly uid?: string;
    readonly templating?: { readonly list: readonly VariableJson[] };
  };
  const { uid, title = "", panels } = json;
  if (!uid || panels === undefined)
    throw new Error(`${file} has no uid or no panels: export it with Grafana's classic model`);
  const all = panels.flatMap((panel) => (panel.type === "row" ? (panel.panels ?? []) : panel));
  const variables = json.templating?.list ?? [];
  return { uid, title, queries: all.flatMap(queriesOf), panels: all, links, variables };
}

function queriesOf(panel: PanelJson): readonly PanelQuery[] {
  return (panel.targets ?? []).flatMap(({ expr, datasource }) =>
    expr
      ? {
          panel: panel.title ?? "",
          expr: fillVariables(expr),
          datasource: (datasource ?? panel.datasource)?.uid ?? null,
          mayBeEmpty: Boolean(panel.fieldConfig?.defaults?.noValue),
        }
      : [],
  );
}

/**
 * Grafana's intervals become one minute. A label that must match a variable matches anything.
 * @param cluster the choice in the cluster selector
 */
export function fillVariables(expr: string, cluster?: string): string {
  return expr
    .replaceAll(CLUSTER_VARIABLE, cluster ?? CLUSTER_VARIABLE)
    .replaceAll(/\$\{?__(?:rate_interval|interval|range)\b\}?/g, "1m")
    .replaceAll(/(?<!!)=~?\s*"\$[^"]+"/g, '=~".*"');
}
