import { existsSync } from "node:fs";
import { stat } from "node:fs/promises";
import { basename, join } from "node:path";
import { precharterMessage, type Rules, type ValueBits, valueBitsOf } from "@quorate/core";
import type { LocalServers } from "@quorate/dev/cluster";
import { listenProblem } from "@quorate/dev/servers";
import { portsFrom } from "@quorate/founding";
import { loadCharter } from "@quorate/platform/files";
import { CliError, usageError } from "../../shell/failure.ts";
import { requireContract } from "./own-chain.ts";
import { ANY_PORTS } from "./ports.ts";
import { chainFileOf, runsIn } from "./runs.ts";
import { readState } from "./state.ts";
import type { DevSummary } from "./summary.ts";

/**
 * Maximum gap, in ms, between the saved chain and Anvil's last log line after a clean stop. Anvil
 * logs a block every second, and saves the chain just before it exits.
 */
const SAVE_DELAY_MS_MAX = 1_000;
const BEGIN_ANEW = "Without --keep, dev up starts a new cluster";

/** The flags of `dev up` that can't change when a cluster is resumed. */
export interface ClusterShape {
  readonly trustees: number;
  readonly threshold: number;
  readonly etcd: 1 | 3;
  readonly order: LocalServers["order"];
  readonly valueBits: ValueBits;
}

/** Converts a field name to its flag, such as `valueBits` to `--value-bits`. */
export const flagOf = (name: string): string => `--${name.replace(/[A-Z]/g, "-$&").toLowerCase()}`;

export const portOf = (url: string): number => Number(new URL(url).port);

/**
 * The cluster that last ran in the directory. Null if none has ever become ready there.
 * @throws CliError if there is one, and it can't be resumed now. Nothing is changed then.
 */
export async function findResumable(directory: string): Promise<DevSummary | null> {
  const state = await readState(directory);
  if (state === null && (await runsIn(directory)).length === 0) return null;
  if (state === null) throw missing(join(directory, "state.json"));
  // Only the pre-charter release wrote "version". Later releases write "format", or no marker.
  if ("version" in state) throw new CliError(`${precharterMessage(directory)}. ${BEGIN_ANEW}`);
  if (state.summary === undefined) return null;
  // Rebuild the run's path, because the directory may have been moved since the last run.
  const run = join(directory, basename(state.summary.directory));
  const last = { ...state.summary, directory: run };
  if (last.chain.isOwn) await requireContract(last.chain.rpcUrl, last.chain.contractAddress);
  else if (!existsSync(chainFileOf(run)))
    throw new CliError(
      `the cluster can't be resumed: ${chainFileOf(run)} is missing. Anvil saves the chain there once a minute and when it stops. ${BEGIN_ANEW}`,
    );
  const folders = last.etcd ? ["cluster", "servers/etcd", "servers/postgres"] : ["cluster"];
  for (const folder of folders)
    if (!existsSync(join(run, folder))) throw missing(join(run, folder));
  await requireFreePorts(last);
  return last;
}

const missing = (path: string): CliError =>
  new CliError(`the cluster can't be resumed: ${path} is missing. ${BEGIN_ANEW}`);

/**
 * A cluster must resume on its old ports, because its configurations name them, and the user's own
 * programs may too.
 */
async function requireFreePorts({
  nodes,
  submitter,
  etcd,
  postgres,
  chain,
}: DevSummary): Promise<void> {
  const apps = [...nodes, submitter].map((app) => app?.url);
  const anvil = chain.isOwn ? undefined : chain.rpcUrl;
  const taken: number[] = [];
  for (const url of [...apps, ...(etcd?.endpoints ?? []), postgres?.url, anvil])
    if (url !== undefined && (await listenProblem(portOf(url))) !== null) taken.push(portOf(url));
  if (taken.length > 0)
    throw new CliError(
      `the cluster resumes on its old ports, and these are in use: ${taken.join(", ")}. Stop what listens there, and try again`,
    );
}

/**
 * The fixed settings of a cluster that is to be resumed, such as its number of trustees.
 * @throws CliError if a flag asks for different settings
 */
export function shapeOf(last: DevSummary, asked: Partial<ClusterShape>): ClusterShape {
  const members = last.etcd?.endpoints.length ?? asked.etcd;
  const shape: ClusterShape = {
    trustees: last.nodes.length,
    threshold: last.threshold,
    etcd: members === 3 ? 3 : 1,
    order: last.etcd ? "etcd" : "trustees",
    valueBits: valueBitsOf(last),
  };
  for (const name of ["order", "trustees", "threshold", "etcd", "valueBits"] as const)
    if (asked[name] !== undefined && asked[name] !== shape[name])
      throw usageError(
        `the last cluster was made with ${flagOf(name)} ${shape[name]}, not ${asked[name]}: leave ${flagOf(name)} out to resume it. ${BEGIN_ANEW}`,
      );
  return shape;
}

/** @throws CliError if a flag asks for a chain or ports that differ from the resumed cluster's */
export function requireSamePlace(
  { chain, nodes }: DevSummary,
  asked: Readonly<Record<"rpc" | "finality" | "basePort", string | number | undefined>>,
): void {
  const firstApi = portsFrom(Number(asked.basePort), 1).nodes[0]?.api;
  const fits = {
    rpc: chain.isOwn && asked.rpc === chain.rpcUrl,
    finality: asked.finality === chain.finality,
    basePort: asked.basePort === ANY_PORTS || nodes.some(({ url }) => portOf(url) === firstApi),
  };
  for (const name of ["rpc", "finality", "basePort"] as const)
    if (asked[name] !== undefined && !fits[name])
      throw usageError(
        `the last cluster was not made with this ${flagOf(name)}: leave it out to resume the cluster. ${BEGIN_ANEW}`,
      );
}

/** @throws CliError if a flag asks for rules other than those that the cluster was made with */
export function requireSameRules({ directory }: DevSummary, asked: Partial<Rules>): void {
  if (Object.keys(asked).length === 0) return;
  const first = loadCharter(join(directory, "cluster", "charter.json"));
  if (!first.ok) throw new CliError(first.error);
  const { rules } = first.value.charter;
  for (const name of ["policy", "settleMs", "deadlineMs"] as const)
    if (asked[name] !== undefined && asked[name] !== rules[name])
      throw usageError(
        `the last cluster was made with ${flagOf(name)} ${rules[name]}, not ${asked[name]}: leave ${flagOf(name)} out to resume it, and change its rules with \`trustee rules\` and \`dev approve\`. ${BEGIN_ANEW}`,
      );
}

/** Seconds for which Anvil kept running after it last saved the chain. 0 unless it was killed. */
export async function unsavedSeconds({ directory, chain }: DevSummary): Promise<number> {
  if (chain.isOwn) return 0;
  const saved = await stat(chainFileOf(directory));
  const logged = await stat(join(directory, "servers", "anvil.log")).catch(() => saved);
  const unsavedMs = logged.mtimeMs - saved.mtimeMs;
  return unsavedMs > SAVE_DELAY_MS_MAX ? Math.ceil(unsavedMs / 1_000) : 0;
}
