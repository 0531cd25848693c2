import { existsSync, globSync } from "node:fs";
import { dirname, join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import type { Hex } from "@quorate/core/ports";
import { type Coverage, routeKeyOf } from "../../deposits/rules/overlap.ts";
import { RouteHistory } from "./route-history.ts";

/**
 * Finds every route that an observer has voted on, from the route history in each state file's
 * directory. Releases up to 0.4.0 wrote no history, so the given state files are read too, as are
 * the other `observer*.db` files beside them, which may belong to removed routes.
 */
export function findServedRoutes(stateFiles: readonly string[]): Map<string, Coverage> {
  const directories = [...new Set(stateFiles.map((file) => dirname(file)))];
  const neighbours = directories.flatMap((cwd) =>
    globSync("observer*.db", { cwd })
      .filter((name) => !name.includes(".watch-"))
      .map((name) => join(cwd, name)),
  );
  // If a route appears several times, its last entry wins.
  const routes = [
    ...[...neighbours, ...stateFiles].flatMap((file) => readStateFile(file) ?? []),
    ...directories.flatMap((directory) => new RouteHistory(directory).routes("served")),
  ];
  return new Map(routes.map((route) => [routeKeyOf(route), route]));
}

/**
 * The route that a state file belongs to. Null if the file is unused, locked or damaged. The route
 * that owns the file reports such errors.
 */
function readStateFile(path: string): Coverage | null {
  if (!existsSync(path)) return null;
  try {
    using database = new DatabaseSync(path);
    database.exec("PRAGMA locking_mode = EXCLUSIVE");
    return coverageIn(database);
  } catch (error) {
    if (error instanceof Error && "errcode" in error) return null;
    throw error;
  }
}

function coverageIn(database: DatabaseSync): Coverage | null {
  const has = (rows: string): boolean =>
    database.prepare(`SELECT 1 FROM ${rows}`).get() !== undefined;
  const bound = (name: string): unknown =>
    database.prepare("SELECT value FROM binding WHERE name = ?").get(name)?.["value"];
  if (!has("event") && !has("cursor WHERE hash IS NOT NULL")) return null;
  const scope = has("sqlite_schema WHERE name = 'scope'")
    ? database.prepare("SELECT end_block, filter FROM scope").get()
    : undefined;
  return {
    sourceChainId: Number(bound("source.chainId")),
    source: String(bound("source.address")),
    topic: bound("source.event") as Hex,
    destinationChainId: Number(bound("destination.chainId")),
    consumer: String(bound("destination.consumer")),
    startBlock: Number(bound("source.startBlock") ?? 0),
    endBlock: Number(scope?.["end_block"] ?? Infinity),
    filter: JSON.parse(String(scope?.["filter"] ?? "[]")) as Coverage["filter"],
    sharedWith: [],
  };
}
