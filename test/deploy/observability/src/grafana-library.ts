import { createHash } from "node:crypto";
import { access, cp, readFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { join } from "node:path";
import { CACHE_DIR, fetchIntoCache, runProgram } from "@quorate/dev/servers";
import type { PanelJson } from "./dashboards.ts";
import { ROOT } from "./root.ts";

/** What a stat panel shows for one series. */
export interface Tile {
  readonly text: string;
  readonly colour: string;
}

/** @param values one for each series that the panel's instant query returns */
export type RenderTiles = (panel: PanelJson, values: readonly number[]) => readonly Tile[];

/** The parts of `@grafana/data` that are used here. */
interface GrafanaData {
  createTheme(): { readonly visualization: { getColorByName(name: string): string } };
  toDataFrame(frame: object): object;
  getFieldDisplayValues(options: object): { readonly display: { readonly color: string } }[];
  formattedValueToString(display: object): string;
}

const MANIFEST = join(ROOT, "test/deploy/observability/grafana");
const COLOURS = ["red", "orange", "green", "gray"];

/** Loads the code with which Grafana computes a tile's text and colour. It fetches that code if needed. */
export async function loadGrafana(): Promise<RenderTiles> {
  const load = createRequire(join(await install(), "package.json"));
  // The library expects a browser.
  const { JSDOM } = load("jsdom") as { JSDOM: new (html: string, options: object) => Dom };
  const { window } = new JSDOM("", { url: "http://localhost" });
  Object.assign(globalThis, { window, document: window.document });
  const grafana = load("@grafana/data") as GrafanaData;
  const theme = grafana.createTheme();
  const nameOf = (colour: string): string =>
    COLOURS.find((name) => theme.visualization.getColorByName(name) === colour) ?? colour;
  return (panel, values) => {
    const field = panel.fieldConfig?.defaults ?? {};
    // Grafana reads the base step's null as minus infinity when it loads a dashboard.
    const steps = field.thresholds?.steps.map((one) => ({ ...one, value: one.value ?? -Infinity }));
    const config = { ...field, thresholds: { ...field.thresholds, steps } };
    const shown = grafana.getFieldDisplayValues({
      data: values.map((value) =>
        grafana.toDataFrame({
          fields: [{ name: "Value", type: "number", config, values: [value] }],
        }),
      ),
      fieldConfig: { defaults: config, overrides: [] },
      reduceOptions: panel.options?.reduceOptions,
      replaceVariables: (text: string) => text,
      theme,
    });
    return shown.map(({ display }) => ({
      text: grafana.formattedValueToString(display),
      colour: nameOf(display.color),
    }));
  };
}

type Dom = { readonly window: { readonly document: unknown } };

/** Installs exactly the packages of the lock file, and runs none of their scripts. */
async function install(): Promise<string> {
  const lock = await readFile(join(MANIFEST, "package-lock.json"));
  const hash = createHash("sha256").update(lock).digest("hex").slice(0, 12);
  const entry = {
    title: "@grafana/data with npm",
    directory: join(CACHE_DIR, `grafana-data-${hash}`),
    download: async (draft: string) => {
      const folder = join(draft, "packages");
      await cp(MANIFEST, folder, { recursive: true });
      const flags = ["--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error"];
      await runProgram("npm", ["ci", "--prefix", folder, ...flags], { cwd: folder });
      return folder;
    },
    verify: (directory: string) => access(join(directory, "node_modules/@grafana/data")),
  };
  await entry.verify(entry.directory).catch(() => fetchIntoCache(entry, {}));
  return entry.directory;
}
