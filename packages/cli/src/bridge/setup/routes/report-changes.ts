// Reports what a repeated `bridge configure` changed, and which files still have the old endpoints.

import { globSync } from "node:fs";
import { dirname, join } from "node:path";
import { hostOf, isRecord } from "@quorate/core";
import { readJson } from "@quorate/platform/files";
import type { Output } from "../../../shell/terminal.ts";
import type { Tree } from "../../bridge-file.ts";

/** Values by their paths, such as `routes.dollars.source.rpcUrls`. */
type Settings = ReadonlyMap<string, unknown>;

/**
 * @param before the old configuration. It is empty for a new file, and then nothing is reported
 * @param nodeDirectory a further directory to search for old endpoints
 */
export function reportChanges(
  path: string,
  before: Tree,
  after: Tree,
  out: Output,
  nodeDirectory: string = dirname(path),
): void {
  const old: Settings = new Map(flatten(before));
  if (old.size === 0) return;
  const now: Settings = new Map(flatten(after));
  const changed = [...new Set([...old.keys(), ...now.keys()])].filter(
    (key) => JSON.stringify(old.get(key)) !== JSON.stringify(now.get(key)),
  );
  if (changed.length === 0) return out.note(`${path} is unchanged`);
  const lines = changed.map((key) => `  ${key}: ${describeChange(key, old, now)}`);
  out.note(`${path} has changed, so restart its process:\n${lines.join("\n")}`);
  const replaced = changed
    .filter((key) => now.has(key) && key.endsWith("rpcUrls"))
    .flatMap((key) => urlsAt(old, key).filter((url) => !urlsAt(now, key).includes(url)));
  if (replaced.length === 0) return;
  const files = new Set([dirname(path), nodeDirectory].flatMap(configurationsIn));
  for (const file of files) warnOfOldEndpoints(file, replaced, out);
}

function configurationsIn(cwd: string): readonly string[] {
  const names = globSync(["*.json", "*/{node,observer,relay,submitter}.json"], { cwd });
  return names.map((name) => join(cwd, name));
}

function warnOfOldEndpoints(file: string, replaced: readonly string[], out: Output): void {
  const json = readJson(file);
  const settings: Settings = new Map(json.ok ? flatten(json.value) : []);
  for (const key of settings.keys()) {
    const hosts = urlsAt(settings, key)
      .filter((url) => replaced.includes(url))
      .map(hostOf);
    if (hosts.length > 0)
      out.warn(
        `${file} still has the old endpoints in ${key}: ${hosts.join(", ")}. Replace them there too, and restart its process`,
      );
  }
}

function flatten(json: unknown, keys: readonly string[] = []): readonly [string, unknown][] {
  if (Array.isArray(json) && keys.join() === "routes")
    return json
      .filter(isRecord)
      .flatMap(({ name, ...route }) => flatten(route, [...keys, String(name)]));
  if (!isRecord(json)) return json === undefined ? [] : [[keys.join("."), json]];
  return Object.entries(json).flatMap(([key, value]) => flatten(value, [...keys, key]));
}

function urlsAt(settings: Settings, key: string): readonly string[] {
  if (!/(rpcUrls|signer\.url)$/i.test(key)) return [];
  const texts = [settings.get(key)].flat().filter((one) => typeof one === "string");
  return texts.flatMap((text) => text.split(",")).map((url) => url.trim().replace(/\/$/, ""));
}

/** The URL of an endpoint or a signer may hold secrets, so only its host is shown. */
function describeChange(key: string, old: Settings, now: Settings): string {
  if (!now.has(key)) return "removed";
  const shown = (settings: Settings): string =>
    urlsAt(settings, key).map(hostOf).join(", ") || JSON.stringify(settings.get(key));
  if (!old.has(key)) return `set to ${shown(now)}`;
  if (shown(old) === shown(now)) return `other URLs at ${shown(now)}`;
  return `was ${shown(old)}, is now ${shown(now)}`;
}
