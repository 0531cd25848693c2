import type { AlertRule } from "./alert-rules.ts";
import { withoutCluster } from "./cluster-label.ts";
import type { Dashboard, FieldJson, PanelJson } from "./dashboards.ts";

/** A number other than 0 that an alert compares with. */
interface Limit {
  readonly alert: string;
  /** The alert's expression up to the comparison, without spaces. */
  readonly before: string;
  readonly value: number;
}

/** What a panel lacks, by its type. Grafana's defaults are no legend's text, no line, and green. */
const RULES: Readonly<Record<string, (panel: PanelJson, field: FieldJson) => readonly Fault[]>> = {
  timeseries: (panel, field) => [
    ...legendFaults(panel),
    !field.unit && "has no unit",
    stepsOf(field).length > 0 &&
      (field.custom?.thresholdsStyle?.mode ?? "off") === "off" &&
      "does not draw its thresholds",
  ],
  "state-timeline": (panel, field) => [
    ...legendFaults(panel),
    !(colourOf(field, "0").includes("red") && colourOf(field, "1").includes("green")) &&
      "must map 0 to red and 1 to green",
    // In that mode Grafana merges the values by thresholds, and the mappings are lost.
    (field.color?.mode ?? "thresholds") === "thresholds" && "must not take colours from thresholds",
  ],
  stat: (panel, field) => [
    !field.unit && "has no unit",
    (panel.options?.colorMode === "none" ||
      (stepsOf(field).length === 0 && !colourOf(field, "0"))) &&
      "has the same colour for every value",
    !showsUnknown(field) && "must map null and NaN to orange or red",
    panel.targets?.some(({ instant }) => !instant) === true &&
      "shows an old value when there is none: make its query instant",
  ],
  table: () => [],
  text: () => [],
};

type Fault = string | false;

/**
 * Checks that each panel can be read at a glance, and shows where its alerts begin.
 * @returns one sentence per fault
 */
export function lintPanels(
  alerts: readonly AlertRule[],
  dashboards: readonly Dashboard[],
): readonly string[] {
  const limits = alerts.flatMap(limitsOf);
  const unseen = new Set(limits.map(({ alert }) => alert));
  // Its number is the least traffic that it judges, and no limit of health.
  unseen.delete("NetworkPartitionSuspected");
  const faults = dashboards.flatMap(({ uid, panels }) =>
    panels.flatMap((panel) => {
      const field = panel.fieldConfig?.defaults ?? {};
      const own = limits.filter((limit) => isShownBy(panel, limit));
      for (const { alert } of own) unseen.delete(alert);
      return [
        ...(RULES[panel.type ?? ""]?.(panel, field) ?? ["has a type without rules in this check"]),
        hasFixedWindow(panel) && "must use $__rate_interval for a rate or a one-minute window",
        ...own
          .filter(({ value }) => !stepsOf(field).includes(value))
          .map(({ alert, value }) => `has no threshold at ${value}, where ${alert} begins`),
      ].flatMap((fault) => (fault ? `panel "${panel.title}" of ${uid} ${fault}` : []));
    }),
  );
  return [...faults, ...[...unseen].map((alert) => `no panel shows a limit of alert ${alert}`)];
}

/** Such a query is empty at long scrape intervals, and skips events in long time ranges. */
function hasFixedWindow({ targets = [] }: PanelJson): boolean {
  return targets.some(({ expr = "" }) => /\brate\([^()]*\[\d|\[1m\]/.test(expr));
}

function legendFaults({ options, targets = [] }: PanelJson): readonly Fault[] {
  const isShown = options?.legend?.showLegend === true && options.legend.displayMode !== "hidden";
  const isUnnamed = targets.some(
    ({ expr, legendFormat: name }) => expr && (name || "__auto") === "__auto",
  );
  return [!isShown && "has no legend", isUnnamed && "has a query without a name for the legend"];
}

const stepsOf = ({ thresholds }: FieldJson) => thresholds?.steps.slice(1).map((s) => s.value) ?? [];

function colourOf({ mappings = [] }: FieldJson, value: string): string {
  const shown = mappings.map((one) => (one.type === "value" ? one.options[value] : undefined));
  return shown.find(Boolean)?.color ?? "";
}

function showsUnknown({ mappings = [] }: FieldJson): boolean {
  return mappings.some(
    ({ type, options }) =>
      type === "special" &&
      options.match === "null+nan" &&
      /orange|red/.test(options.result.color ?? ""),
  );
}

/** Windows, brackets and guards such as `> 0` do not change what is measured. */
const bare = (expr: string): string =>
  withoutCluster(expr).replaceAll(/> 0(?![.\d])|\[[^\]]*\]|[\s()]/g, "");

function limitsOf({ alert, expr }: AlertRule): readonly Limit[] {
  // A product of numbers is a limit. A factor of a series is none.
  return [...expr.matchAll(/[<>]=? ([\d.]+(?: \* [\d.]+)*)(?![\d.]| \*)/g)]
    .map(({ index, 1: factors = "" }) => ({
      alert,
      before: bare(expr.slice(0, index)),
      value: factors.split("*").reduce((product, factor) => product * Number(factor), 1),
    }))
    .filter(({ value }) => value !== 0);
}

function isShownBy({ targets = [] }: PanelJson, { before }: Limit): boolean {
  // A tile's later lines say why it has no value.
  return targets.some(({ expr }) => expr && before.endsWith(bare(expr.replace(/\nor .*/s, ""))));
}
