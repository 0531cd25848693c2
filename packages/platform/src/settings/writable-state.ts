import { accessSync, constants, existsSync } from "node:fs";
import { basename, dirname } from "node:path";
import { envNameOf } from "./environment.ts";
import type { NodeSettings, SubmitterSettings } from "./schemas.ts";

/**
 * Advice for a process that can't write its state. By default the state is stored beside the
 * configuration, which container platforms mount read-only.
 * @returns null if all state can be written
 */
export function adviseOnState(
  settings: NodeSettings | SubmitterSettings,
  canWrite: (directory: string) => boolean = canWriteIn,
): string | null {
  const closed = placesOf(settings).filter(({ directory }) => !canWrite(directory));
  if (closed.length === 0) return null;
  const directories = [...new Set(closed.map(({ path }) => dirname(path)))].join(" and ");
  const variables = closed.map(
    ({ setting, path }) => `${envNameOf(setting)}=/data/${basename(path)}`,
  );
  return `this process can't write its state in ${directories}. Make it writable. Or mount a persistent volume, such as /data, move all state of earlier runs there, and set ${variables.join(" ")}`;
}

/** The files and folders in which a process keeps its state. */
export function statePathsOf(settings: NodeSettings | SubmitterSettings): readonly string[] {
  return placesOf(settings).map(({ path }) => path);
}

interface Place {
  readonly setting: string;
  readonly path: string;
  /** The directory in which the process creates files for this setting. */
  readonly directory: string;
}

function placesOf(settings: NodeSettings | SubmitterSettings): readonly Place[] {
  const file = (setting: string, path: string): Place => ({
    setting,
    path,
    directory: dirname(path),
  });
  const folder = (setting: string, path: string): Place => ({ setting, path, directory: path });
  const places = [file("chartersFile", settings.chartersFile)];
  if (!("nodeId" in settings)) return places;
  for (const setting of ["journalFile", "outcomesFile", "accusationsFile"] as const)
    places.push(file(setting, settings[setting]));
  if (settings.order === "trustees")
    places.push(folder("consensus.directory", settings.consensus.directory));
  else if (settings.ledger.sources.length > 0)
    places.push(folder("ledger.directory", settings.ledger.directory));
  return places;
}

function canWriteIn(directory: string): boolean {
  if (!existsSync(directory)) return canWriteIn(dirname(directory));
  try {
    accessSync(directory, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}
