// Grafana publishes its schema as TypeScript types, so the compiler is the validator: each dashboard
// and each panel becomes one line of a program.
import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { ROOT } from "./root.ts";

const MODULES = join(import.meta.dirname, "../node_modules");
const DASHBOARDS = join(ROOT, "deploy/grafana/dashboards");

const plugin = (name: string) =>
  `import("@grafana/schema/dist/esm/raw/composable/${name.toLowerCase()}/panelcfg/x/${name}PanelCfg_types.gen")`;

const TYPES = `
import type * as grafana from "@grafana/schema";
// JSON has texts in place of enums, and Grafana fills in the fields that a file leaves out.
type Saved<T> = T extends string ? \`\${T}\` : T extends object ? { [K in keyof T]?: Saved<T[K]> } : T;
type Panel<Options, Custom> = Omit<grafana.Panel, "options" | "fieldConfig"> & {
  options: Options;
  fieldConfig: Omit<grafana.FieldConfigSource, "defaults"> & {
    defaults: Omit<grafana.FieldConfig, "custom"> & { custom: Custom };
  };
};
interface Kinds {
  dashboard: grafana.Dashboard;
  row: grafana.RowPanel;
  stat: Panel<${plugin("Stat")}.Options, never>;
  table: Panel<${plugin("Table")}.Options, grafana.TableFieldOptions>;
  timeseries: Panel<${plugin("TimeSeries")}.Options, ${plugin("TimeSeries")}.FieldConfig>;
  "state-timeline": Panel<${plugin("StateTimeline")}.Options, ${plugin("StateTimeline")}.FieldConfig>;
}`.split("\n");

/** A dashboard or a row without its panels, and then each of those. */
function partsOf({ panels = [], ...own }) {
  return [own, ...panels.flatMap(partsOf)];
}

/** @returns each error, after the title of its dashboard or panel */
function validate(parts) {
  const lines = parts.map((part) => {
    const kind = JSON.stringify(part.type ?? "dashboard");
    return `(${JSON.stringify(part)}) satisfies Saved<Kinds[${kind}]>;`;
  });
  const cwd = fs.mkdtempSync(join(tmpdir(), "quorate-grafana-"));
  fs.symlinkSync(MODULES, join(cwd, "node_modules"));
  fs.writeFileSync(join(cwd, "all.ts"), [...TYPES, ...lines].join("\n"));
  const flags = "--noEmit --strict --skipLibCheck --module preserve --lib es2022 --pretty false";
  const args = [join(ROOT, "node_modules/typescript/bin/tsc"), ...flags.split(" "), "all.ts"];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd, encoding: "utf8" });
  fs.rmSync(cwd, { recursive: true });
  const errors = [...stdout.matchAll(/^all\.ts\((\d+),\d+\): (.*)$/gm)];
  expect(status === 0, `${stdout}${stderr}`).toBe(errors.length === 0);
  return errors.map(([, line, error]) => `${parts[line - TYPES.length - 1]?.title}: ${error}`);
}

test("every dashboard and panel fits Grafana's schema", () => {
  const read = (name) => JSON.parse(fs.readFileSync(join(DASHBOARDS, name), "utf8"));
  const parts = fs.readdirSync(DASHBOARDS).map(read).flatMap(partsOf);
  expect(parts.length).toBeGreaterThan(40);
  expect(validate(parts)).toEqual([]);
});

test("unknown fields, values and kinds of panels are found", () => {
  const defaults = (fields) => ({ fieldConfig: { defaults: fields } });
  const faults = [
    { title: "field", refreshEvery: "15s" },
    { title: "type", type: "row", gridPos: { w: "24" } },
    { title: "value", type: "stat", options: { colorMode: "backdrop" } },
    { title: "option", type: "table", options: { colorMode: "background" } },
    { title: "style", type: "timeseries", ...defaults({ custom: { drawStyle: "lines" } }) },
    { title: "colour", type: "state-timeline", ...defaults({ color: { mode: "red" } }) },
    { title: "kind", type: "graph" },
  ];
  const found = validate(faults).map((error) => error.split(":")[0]);
  expect(found).toEqual(faults.map(({ title }) => title));
});

test("the schema and the library are those of the Grafana in docker-compose.yml", () => {
  const manifest = fs.readFileSync(join(MODULES, "@grafana/schema/package.json"), "utf8");
  const compose = fs.readFileSync(join(ROOT, "docker-compose.yml"), "utf8");
  const library = fs.readFileSync(join(import.meta.dirname, "../grafana/package.json"), "utf8");
  const { version } = JSON.parse(manifest);
  expect(compose).toContain(`grafana/grafana:${version}}`);
  expect(JSON.parse(library).dependencies["@grafana/data"]).toBe(version);
});
