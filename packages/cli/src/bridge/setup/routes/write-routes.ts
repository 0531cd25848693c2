import { dirname } from "node:path";
import {
  accumulate,
  type Coverage,
  coverageOf,
  describeOverlap,
  routeKeyOf,
  undeclaredOverlaps,
} from "@quorate/bridge/deposits";
import { findServedRoutes, RouteHistory } from "@quorate/bridge/observer";
import { loadRoutes, type RouteSettings } from "@quorate/platform/settings";
import { check, type DoctorCheck } from "../../../doctor/check.ts";
import { writeConfig } from "../../../shell/config/write-config.ts";
import type { Output } from "../../../shell/terminal.ts";
import type { BridgeFile, Tree } from "../../bridge-file.ts";
import { insistOn } from "../compare.ts";

/**
 * Writes an observer's configuration, unless the bridge's guard would newly pay logs that a current
 * or removed route already covers.
 * @throws CliError
 */
export async function writeRoutes(
  path: string,
  config: Tree,
  file: BridgeFile,
  out: Output,
): Promise<void> {
  const load = (from: string): ReturnType<typeof loadRoutes> => loadRoutes({ file: from, env: {} });
  const history = new RouteHistory(dirname(path));
  const existing = load(path);
  await writeConfig(path, config, load, (routes) => {
    const known = new Map<string, Coverage>();
    const add = (route: Coverage): void => {
      known.set(routeKeyOf(route), accumulate(known.get(routeKeyOf(route)), route));
    };
    history.routes("configured").forEach(add);
    findServedRoutes(routes.map(({ settings }) => settings.stateFile)).forEach(add);
    const isOwn = ({ name }: RouteSettings): boolean => name === file.bridge.name;
    const before = existing.ok ? existing.value : routes.filter((route) => !isOwn(route));
    for (const { settings } of before) add(coverageOf(settings));

    for (const { settings } of routes.filter(isOwn)) {
      const own = coverageOf(settings);
      insistOn(checkOverlaps(file, own, known, routes), file, out);
      add(own);
    }
    for (const route of known.values()) history.storeRoute("configured", route);
  });
}

function checkOverlaps(
  { bridge }: BridgeFile,
  own: Coverage,
  known: ReadonlyMap<string, Coverage>,
  routes: readonly RouteSettings[],
): readonly DoctorCheck[] {
  const overlaps = undeclaredOverlaps(own, [...known.values()], known.get(routeKeyOf(own)));
  return overlaps.map(({ other, isNew }) => {
    const listed = routes.find(({ settings }) => settings.destination.consumer === other.consumer);
    const origin = listed ? `the route ${listed.name}` : "a route that was removed";
    const level = isNew && bridge.guard !== undefined ? "fail" : "warn";
    return check("source.startBlock", level, describeOverlap(own, other, origin));
  });
}
