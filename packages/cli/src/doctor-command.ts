import { existsSync } from "node:fs";
import { systemClock } from "@quorate/platform/telemetry";
import { diagnoseBridge } from "./bridge/doctor/diagnose-bridge.ts";
import { diagnose } from "./doctor/diagnose.ts";
import { reportChecks } from "./doctor/report.ts";
import { command, flag, repeated, type ValuesOf } from "./shell/command.ts";
import { CliError, usageError } from "./shell/failure.ts";
import { findConfigFile, isBridgeFile } from "./shell/find-tokens.ts";
import type { ApiKind } from "./shell/options.ts";
import type { Output } from "./shell/terminal.ts";

const USUAL_FILES = ["node.json", "submitter.json", "observer.json", "relay.json"];

const INPUTS = {
  config: flag(
    "-c, --config <file>",
    "the configuration of a node, submitter, observer or relay (default: its usual file in this directory) [QUORATE_CONFIG]",
  ),
  set: repeated("--set <path=value>", "any setting by its path; repeatable"),
};

const doctor = command({
  inputs: INPUTS,
  examples: [
    "quorate doctor --config my-cluster/trustee-1/node.json",
    "quorate doctor --config my-cluster/submitter/submitter.json",
    "quorate doctor --config observer.json",
    `quorate doctor --config node.json --json | jq '.checks[] | select(.level != "ok")'`,
  ],
  notes: `Run it on the process's machine, and as the same user as the process. It changes nothing and
sends nothing. Exit code 1 when a check failed; a warning alone is 0. It ends with the problems
that the running process reports. A node reports those of its submitter too.`,
  run: (given, out) => run(given, out),
});

export const submitterDoctor = command({
  about: "the same as `quorate doctor`, for a submitter only",
  inputs: INPUTS,
  examples: ["quorate submitter doctor --config submitter.json"],
  run: (given, out) => run(given, out, "submitter"),
});

async function run(
  { config, set }: ValuesOf<typeof INPUTS>,
  out: Output,
  kind?: ApiKind,
): Promise<number> {
  const usual = kind === undefined ? USUAL_FILES : [`${kind}.json`];
  const hasSettings = set.length > 0 || process.env["QUORATE_CLUSTER_ID"] !== undefined;
  const file = findConfigFile(config, hasSettings ? [] : usual);
  if (file === null && !hasSettings)
    throw usageError(
      `this directory has no ${usual.join(" or ")}: give the configuration to check with --config FILE`,
    );
  if (file !== null && isBridgeFile(file))
    throw new CliError(`${file} is a bridge file, which \`quorate bridge check\` checks`);
  if (file !== null && findConfigFile(config, []) === null)
    for (const other of usual.filter((name) => name !== file && existsSync(name)))
      out.note(`This checks only ${file}. Repeat it with --config ${other}`);
  const given = { file, set, env: process.env, kind };
  const clock = systemClock();
  const checks = (await diagnoseBridge(given, clock)) ?? (await diagnose(given, clock));
  return reportChecks(checks, out);
}

export const COMMANDS = { doctor };
