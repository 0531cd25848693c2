import { readFileSync } from "node:fs";
import { join } from "node:path";
import { settingsOf } from "@quorate/settings";
import { PRECHARTER, type Release } from "./releases.ts";
import { alertsOf, appFlagsOf, commandsOf, metricsOf, routeOf } from "./surface.ts";

const FIXTURES = join(import.meta.dirname, "..", "fixtures", PRECHARTER.version);
export const PRECHARTER_SURFACE_FILE = join(FIXTURES, "surface.txt");
/** Evidence files that the release made, each with its own verdict. */
export const PRECHARTER_EVIDENCE_FILE = join(FIXTURES, "evidence.json.gz");

/** Reads the pre-charter release's surface from its own code, in the lines of `surfaceOf`. */
export async function precharterSurfaceOf(old: Release): Promise<string[]> {
  const { buildProgram } = await old.load("cli/src/program.ts");
  const lines = [
    ...routesIn("node", join(old.root, "docs", "openapi.json")),
    ...routesIn("submitter", join(old.root, "docs", "openapi-submitter.json")),
    ...commandsOf("command quorate", buildProgram({ done: (action) => action })),
    ...appFlagsOf(old),
    ...settingsIn(await old.load("settings/src/index.ts")),
    ...metricsOf(await old.load("observability/src/catalogue.ts")),
    ...alertsOf(await old.load("observability/src/alert-rules.ts"), old.root),
  ];
  return [...new Set(lines)].toSorted();
}

/** That release generated these documents from its servers. They name no roles. */
function* routesIn(app: string, file: string): Iterable<string> {
  const { paths } = JSON.parse(readFileSync(file, "utf8"));
  for (const [path, methods] of Object.entries(paths))
    for (const [method, operation] of Object.entries(methods)) {
      const { default: _refusal, ...responses } = operation.responses;
      const route = `route ${app} ${method.toUpperCase()} ${path}`;
      yield* routeOf(route, { parameters: [], ...operation, security: [], responses });
    }
}

function* settingsIn(settings): Iterable<string> {
  for (const app of ["node", "submitter"]) {
    yield `setting ${app}`;
    for (const { path, kind, required, choices } of settingsOf(settings[`${app}Schema`])) {
      for (const one of [kind, ...choices]) yield `setting ${app} ${path} accepts ${one}`;
      if (required) yield `setting ${app} requires ${path}`;
    }
    // Only these had a variable.
    for (const { path } of settings[`${app.toUpperCase()}_SETTINGS`])
      yield `setting ${app} ${path} as ${settings.envNameOf(path)}`;
  }
}
