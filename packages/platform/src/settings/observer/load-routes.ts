import { existsSync } from "node:fs";
import { dirname, extname, resolve } from "node:path";
import { err, isRecord, ok, type Result } from "@quorate/core";
import type { z } from "zod";
import { didYouMean, envNameOf } from "../environment.ts";
import { at, type LoadRequest, readTree, settleTree, type Tree } from "../load-settings.ts";
import type { Problem } from "../problem.ts";
import { meaningOf, settingsOf } from "../settings-of.ts";
import { type ObserverSettings, observerSchema } from "./schema.ts";

/** The settings of one route: one event of a source contract, for one consumer contract. */
export interface RouteSettings {
  /** The route's name. Null if the configuration has a single route instead of a `routes` list. */
  readonly name: string | null;
  /**
   * The route's complete settings. `node`, `rpcHeadersFile`, `api` and `log` are the same for all
   * routes.
   */
  readonly settings: ObserverSettings;
  /** The addresses in their original letter case, which encodes their checksum. */
  readonly written: { readonly source: string; readonly consumer: string };
}

export type Routes = readonly [RouteSettings, ...RouteSettings[]];

type Request = Pick<LoadRequest<z.ZodType>, "file" | "env" | "set">;
type Loaded<T> = Result<T, readonly Problem[]>;

/**
 * Maximum routes of one observer. Each uses one of the node's 50 event listeners, and a share of
 * its 2,000 requests a second.
 */
const ROUTES_MAX = 16;
export const ROUTE_NAME = /^[a-z0-9][a-z0-9-]{0,31}$/;
const GROUPS = ["source", "destination", "watch"] as const;
const ROUTE_KEYS = ["name", ...GROUPS, "stateFile"];

/**
 * Loads an observer's configuration. Without the list `routes`, it describes a single route. With
 * it, the settings outside the list are shared by all routes, whether they come from the file, the
 * environment or `--set`, and a route's own setting overrides the shared one.
 */
export function loadRoutes(request: Request): Loaded<Routes> {
  const problems: Problem[] = [];
  const { routes: list, ...shared } = request.file === null ? {} : readTree(request.file, problems);
  if (problems.length > 0) return err(problems);
  const problem = (path: string, message: string): void =>
    void problems.push({ path, message, source: request.file ?? "configuration" });
  if (Array.isArray(at(shared, "source.event"))) {
    problem("source.event", "must be one event: give each its own entry in the list routes");
    return err(problems);
  }
  if (list === undefined) {
    const only = loadRoute(null, {}, shared, request);
    return only.ok ? ok([only.value]) : only;
  }
  const entries: readonly unknown[] = Array.isArray(list) && list.length <= ROUTES_MAX ? list : [];
  if (entries.length === 0) problem("routes", `must be a list of 1 to ${ROUTES_MAX} routes`);
  const routes: RouteSettings[] = [];
  for (const [index, own] of entries.entries()) {
    const place = `routes.${index}`;
    const name = meaningOf({ kind: "text" }, at(own, "name"));
    if (!isRecord(own) || typeof name !== "string" || !ROUTE_NAME.test(name)) {
      problem(`${place}.name`, "must be 1 to 32 lower-case letters, digits or hyphens");
      continue;
    }
    const faults = faultsOfShape(own);
    for (const [key, message] of faults) problem(`routes.${name}.${key}`, message);
    if (faults.length > 0) continue;
    const route = loadRoute(name, own, shared, request);
    if (!route.ok) problems.push(...route.error.map((one) => placed(one, name, own, shared)));
    else if (routes.some((other) => other.name === name))
      problem(`${place}.name`, `${name} names two routes`);
    else routes.push(route.value);
  }
  for (const route of routes) {
    const first = routes.find(({ settings }) => settings.stateFile === route.settings.stateFile);
    if (first !== route)
      problem(
        `routes.${route.name}.stateFile`,
        `is that of ${first?.name} too: each route needs its own state file`,
      );
  }
  const [first, ...others] = routes;
  if (first !== undefined && problems.length === 0) return ok([first, ...others]);
  // Remove duplicates, because a problem in a shared setting is found once for each route.
  return err([...new Map(problems.map((one) => [`${one.path} ${one.message}`, one])).values()]);
}

function faultsOfShape(own: Tree): readonly (readonly [key: string, message: string])[] {
  const strange = Object.keys(own).filter((key) => !ROUTE_KEYS.includes(key));
  const misshapen = GROUPS.filter((key) => !isRecord(own[key] ?? {}));
  return [
    ...strange.map(
      (key) => [key, `is no setting of a route${didYouMean(key, ROUTE_KEYS)}`] as const,
    ),
    ...misshapen.map((key) => [key, "must be a group of settings"] as const),
  ];
}

function loadRoute(
  name: string | null,
  own: Tree,
  shared: Tree,
  { file, env, set = [] }: Request,
): Loaded<RouteSettings> {
  const tree = structuredClone(shared);
  for (const group of GROUPS)
    if (isRecord(own[group])) tree[group] = { ...Object(tree[group]), ...own[group] };
  const ownPaths = settingsOf(observerSchema)
    .filter((setting) => meaningOf(setting, at(own, setting.path)) !== undefined)
    .map(({ path }) => path);
  const hasOwnFile = ownPaths.includes("stateFile");
  if (hasOwnFile) tree["stateFile"] = own["stateFile"];
  const loaded = settleTree(tree, {
    schema: observerSchema,
    file,
    env: { ...env, ...Object.fromEntries(ownPaths.map((path) => [envNameOf(path), undefined])) },
    set: set.filter((pair) => !ownPaths.some((path) => pair.startsWith(`${path}=`))),
  });
  if (!loaded.ok) return loaded;
  const stateFile = hasOwnFile
    ? ownStateFile(loaded.value.stateFile, String(tree["stateFile"]), { file, env })
    : loaded.value.stateFile;
  return ok({
    name,
    settings: {
      ...loaded.value,
      stateFile: name === null || hasOwnFile ? stateFile : fileOfRoute(stateFile, name),
    },
    written: {
      source: String(at(tree, "source.address")),
      consumer: String(at(tree, "destination.consumer")),
    },
  });
}

/**
 * Resolves a route's own `stateFile`. In a container the configuration is read-only, and
 * QUORATE_STATE_FILE points into a volume. A relative name therefore goes into that volume too,
 * unless the file already exists beside the configuration.
 */
function ownStateFile(besideConfig: string, written: string, { file, env }: Request): string {
  const shared = meaningOf({ kind: "file" }, env[envNameOf("stateFile")]);
  if (typeof shared !== "string" || existsSync(besideConfig)) return besideConfig;
  return resolve(dirname(file ?? "."), dirname(shared), written);
}

/** Derives a route's file name from the shared one: `observer.db` becomes `observer-NAME.db`. */
function fileOfRoute(sharedFile: string, name: string): string {
  const extension = extname(sharedFile);
  return `${sharedFile.slice(0, sharedFile.length - extension.length)}-${name}${extension}`;
}

/**
 * Prefixes a problem's path with its route, if it concerns one of the route's own settings or a
 * missing setting.
 */
function placed(problem: Problem, name: string, own: Tree, shared: Tree): Problem {
  const path = problem.path.replace(/\.\d+$/, "");
  const isLacking = at(shared, path) === undefined && problem.message.startsWith("is missing");
  if (at(own, path) === undefined && !isLacking) return problem;
  return { ...problem, path: `routes.${name}.${problem.path}` };
}
