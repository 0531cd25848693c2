import { existsSync, globSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import type { SignerSource } from "@quorate/evm";
import {
  guardianKeySourceOf,
  loadRoutes,
  loadSettings,
  type NodeSettings,
  payerKeySourceOf,
  relaySchema,
} from "@quorate/platform/settings";
import { isInside, SEPARATE_KEYS_PAGE } from "../../shell/keys/directories.ts";
import { secretFilesOf } from "../../shell/keys/secret-files.ts";
import { check, type DoctorCheck } from "../check.ts";

/**
 * Warns if a guardian's or a relay's secrets are in the node's directory or a direct subdirectory.
 * It finds secret files that a configuration there names, and key files with the usual names, and
 * reads none of them.
 */
export function checkForeignKeys(settings: NodeSettings): readonly DoctorCheck[] {
  const directory = dirname(resolve(settings.keyFile));
  const find = (name: string): readonly string[] =>
    globSync([name, `*/${name}`], { cwd: directory }).map((file) => join(directory, file));
  const configured = find("{observer,relay}.json").flatMap(sourcesIn).flatMap(secretFilesOf);
  const own = [settings.evmKeyFile, settings.payerKeyFile];
  const named = find("*{guardian,relay}*.key").filter((file) => !own.includes(file));
  const found = [...new Set([...configured, ...named])].filter(
    (file) => isInside(directory, file) && existsSync(file),
  );
  if (found.length === 0) return [];
  return [
    check(
      "other keys",
      "warn",
      `the node's directory holds secrets of a guardian or a relay, which an intruder on the node would get too: ${found.toSorted().join(", ")}`,
      `move them into a separate directory: ${SEPARATE_KEYS_PAGE}`,
    ),
  ];
}

/**
 * The signing keys that an observer's or relay's configuration names. Empty if the file can't be
 * loaded, which `doctor` reports when it is run on that file.
 */
function sourcesIn(file: string): readonly SignerSource[] {
  if (basename(file) === "relay.json") {
    const relay = loadSettings({ schema: relaySchema, file, env: {} });
    if (!relay.ok) return [];
    const { payerKeyFile, payerSigner } = relay.value;
    return [payerKeySourceOf({ payerKeyFile, payerSigner }) ?? []].flat();
  }
  const routes = loadRoutes({ file, env: {} });
  if (!routes.ok) return [];
  return routes.value.flatMap(({ settings: { watch } }) =>
    watch ? guardianKeySourceOf(watch) : [],
  );
}
