import { createEvmChain } from "@quorate/chain-evm";
import type { Clock } from "@quorate/ports";
import {
  envNameOf,
  loadSettings,
  nodeSchema,
  type Problem,
  SettingFileError,
  settingsOf,
  submitterSchema,
} from "@quorate/settings";
import { systemClock } from "@quorate/telemetry";
import { kindOf } from "../cluster-access.ts";
import { checkCertificates } from "../doctor/certificates.ts";
import { check, type Diagnosis, diagnosisOf } from "../doctor/check.ts";
import { diagnoseNode } from "../doctor/node-look.ts";
import { type Given, lookAtServers } from "../doctor/servers-look.ts";
import { diagnoseSubmitter } from "../doctor/submitter-look.ts";
import { withSubmitterWorld } from "../doctor/submitter-world.ts";
import { memberAsker, SILENT, withTally } from "../doctor/tally.ts";
import { EXIT, usageError } from "../failure.ts";
import { renderDiagnosis } from "../render/diagnosis.ts";
import { jsonDocument, type Terminal } from "../terminal.ts";
import { VERSION } from "../version.ts";

export interface DoctorOptions {
  readonly config?: string;
  readonly set: readonly string[];
  readonly json?: true;
}

type Kind = "node" | "submitter";

/**
 * Looks at all a process needs, from its configuration alone. Exit code 1 when something failed.
 * @param parts what a test plants: another clock, or another release
 */
export async function doctorAction(
  options: DoctorOptions,
  terminal: Terminal,
  parts: { readonly clock?: Clock; readonly version?: string } = {},
): Promise<number> {
  const { config, set, json } = options;
  const file = config || (process.env["QUORATE_CONFIG"] ?? null);
  if (file === null && set.length === 0 && process.env["QUORATE_CLUSTER_ID"] === undefined)
    throw usageError("give the configuration to check: --config FILE");
  const { clock = systemClock(), version = VERSION } = parts;
  const kind = await kindOf(file);
  const diagnose = kind === "node" ? forNode : forSubmitter;
  const diagnosis = await diagnose(file, set, clock, version).catch(async (error: unknown) => {
    if (!(error instanceof SettingFileError)) throw error;
    const { checks } = await misconfigured([], { file, set, env: process.env }, clock, kind);
    return diagnosisOf([check("config", "fail", error.message), ...checks]);
  });
  terminal.data(
    json === true ? jsonDocument(diagnosis) : renderDiagnosis(diagnosis, terminal.dataStyle),
  );
  return diagnosis.ok ? EXIT.ok : EXIT.failed;
}

async function forNode(
  file: string | null,
  set: readonly string[],
  clock: Clock,
  version: string,
): Promise<Diagnosis> {
  const loaded = loadSettings({ schema: nodeSchema, file, env: process.env, set });
  if (!loaded.ok)
    return await misconfigured(loaded.error, { file, set, env: process.env }, clock, "node");
  const settings = loaded.value;
  const { clusterId, etcd } = settings;
  const chain = createEvmChain({ ...settings.chain, clusterId }, { clock, logger: SILENT });
  try {
    const { checks } = await withTally(settings, clock, (tally) => {
      const askMember = memberAsker(settings, clock);
      const world = { clusterId, etcdHosts: etcd.hosts, askMember, tally, chain, clock, version };
      return diagnoseNode(world, settings, originOf(nodeSchema, file, set));
    });
    return diagnosisOf([...checks, ...(await checkCertificates(etcd, clock.nowMs()))]);
  } finally {
    await chain.stop();
  }
}

async function forSubmitter(
  file: string | null,
  set: readonly string[],
  clock: Clock,
  version: string,
): Promise<Diagnosis> {
  const loaded = loadSettings({ schema: submitterSchema, file, env: process.env, set });
  if (!loaded.ok)
    return await misconfigured(loaded.error, { file, set, env: process.env }, clock, "submitter");
  const { checks } = await withSubmitterWorld(loaded.value, clock, (world) =>
    diagnoseSubmitter(world, loaded.value, originOf(submitterSchema, file, set), version),
  );
  return diagnosisOf([...checks, ...(await checkCertificates(loaded.value.etcd, clock.nowMs()))]);
}

/** Where the settings came from: a variable that somebody forgot wins over the file. */
function originOf(
  schema: Parameters<typeof settingsOf>[0],
  file: string | null,
  set: readonly string[],
): string {
  const variables = settingsOf(schema).map(({ path }) => envNameOf(path));
  return [
    ...(file === null ? [] : [file]),
    ...variables.filter((name) => process.env[name] !== undefined),
    ...set.map((pair) => `--set ${pair.split("=")[0]}`),
  ].join(", ");
}

/** The servers are looked at all the same: one run is to tell all that is wrong. */
async function misconfigured(
  problems: readonly Problem[],
  given: Given,
  clock: Clock,
  kind: Kind,
): Promise<Diagnosis> {
  const isFileRead = problems.every(({ path }) => path !== "(file)");
  return diagnosisOf([
    ...problems.map(({ path, message, source }) =>
      check("config", "fail", `${path}: ${message}`, `see ${source}`),
    ),
    ...(isFileRead ? await lookAtServers(given, clock, { hasPostgres: kind === "submitter" }) : []),
  ]);
}
