import { systemClock } from "@quorate/telemetry";
import { command, flag, repeated, type ValuesOf } from "../command.ts";
import { diagnose } from "../doctor/diagnose.ts";
import { reportChecks } from "../doctor/report.ts";
import { usageError } from "../failure.ts";
import type { ApiKind } from "../options.ts";
import type { Output } from "../terminal.ts";

const INPUTS = {
  config: flag(
    "-c, --config <file>",
    "the configuration of a node, submitter, observer or relay [QUORATE_CONFIG]",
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
  notes: `Run it as the user, and on the machine, that the process runs as and on. It changes nothing and
sends nothing. Exit code 1 when a check failed; a warning alone is 0. It ends with the problems
that the running process reports. A node reports those of its submitter too.`,
  run,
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
  const file = config || (process.env["QUORATE_CONFIG"] ?? null);
  if (file === null && set.length === 0 && process.env["QUORATE_CLUSTER_ID"] === undefined)
    throw usageError("give the configuration to check: --config FILE");
  const checks = await diagnose({ file, set, env: process.env, kind }, systemClock());
  return reportChecks(checks, out);
}

export const COMMANDS = { doctor };
