import { dirname, join, resolve } from "node:path";
import { type Bytes32, isRecord, parseBytes32 } from "@quorate/core";
import { readClusterCharter, readJson } from "@quorate/platform/files";
import type { CommandContext } from "../../shell/context.ts";
import { must } from "../../shell/failure.ts";
import { clusterConfigs, kindIn, namedConfig, peekConfig, urlIn } from "../../shell/find-tokens.ts";
import type { Env } from "../../shell/options.ts";
import { readCharterFile } from "../../shell/signed-files.ts";

// Finds the charter that a user trusts without naming it. A configuration that merely lies in the
// working directory never vouches for a file, because both may have come in one archive.

/** A cluster's first charter, as one of the user's configurations names it. */
export interface TrustedCharter {
  readonly fingerprint: Bytes32;
  readonly configFile: string;
  /** The file of the later charters that the configuration's process has verified. */
  readonly chartersFile: string;
}

/** @param env overrides the file's settings, as it does for the process itself */
function charterIn(configFile: string, env: Env = {}): TrustedCharter | null {
  const json = readJson(configFile);
  const config = json.ok && isRecord(json.value) ? json.value : {};
  const fingerprint = parseBytes32(env["QUORATE_CHARTER"] ?? config["charter"]);
  if (!fingerprint.ok) return null;
  const name = env["QUORATE_CHARTERS_FILE"] ?? config["chartersFile"];
  const chartersFile = resolve(
    dirname(configFile),
    typeof name === "string" ? name : "charters.json",
  );
  return { fingerprint: fingerprint.value, configFile, chartersFile };
}

/** The charter in the file of `--config` or QUORATE_CONFIG. */
export function namedCharter(env: Env): TrustedCharter | null {
  const file = namedConfig()?.file ?? env["QUORATE_CONFIG"];
  return file === undefined ? null : charterIn(file, env);
}

/** The charter of the user's own process at this URL. The search follows that for tokens. */
export function charterServedAt(url: string, env: Env): TrustedCharter | null {
  const { origin } = new URL(url);
  const inClusters = [...clusterConfigs("submitter", env), ...clusterConfigs("node", env)];
  const isServer = (file: string): boolean => {
    const config = peekConfig(file);
    if (config === null) return false;
    const urls = [urlIn(kindIn(config, {}), config, {}), config.submitter?.url];
    return urls.some((one) => URL.parse(String(one))?.origin === origin);
  };
  const file = ["submitter.json", "node.json", ...inClusters].find(isServer);
  return file === undefined ? null : charterIn(file);
}

/** The charter of the local cluster in QUORATE_CLUSTER_DIR, or of the one that `dev up` is running. */
export async function localCharter(
  env: Env,
  { findDevCluster }: CommandContext,
): Promise<TrustedCharter | null> {
  const directory = env["QUORATE_CLUSTER_DIR"] ?? (await findDevCluster());
  if (directory === undefined) return null;
  const isInside = (file: string): boolean => dirname(dirname(file)) === join(directory, ".");
  const configs = clusterConfigs("node", { QUORATE_CLUSTER_DIR: directory }).filter(isInside);
  return configs.map((file) => charterIn(file)).find((found) => found !== null) ?? null;
}

/**
 * The fingerprint that `--charter` names: as a hash, a charter file or a `cluster.json`.
 * @throws CliError
 */
export async function fingerprintOfFlag(text: string): Promise<Bytes32> {
  const hash = parseBytes32(text);
  if (hash.ok) return hash.value;
  const json = readJson(text);
  const isClusterFile = json.ok && String(Object(json.value).format).startsWith("quorate-cluster/");
  const charter = isClusterFile
    ? must(readClusterCharter(json.value, text))
    : await readCharterFile(text);
  return charter.fingerprint;
}
