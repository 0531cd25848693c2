import { execFile } from "node:child_process";
import { cpSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { mockRecorderBytecode } from "@quorate/bridge/chain";
import { ensureFromNpm } from "../../../packages/dev/src/servers/fetch/npm.ts";

const ROOT = join(import.meta.dirname, "../../..");
const PROJECT = join(ROOT, ".cache", "guard-invariants");

const FORGE = {
  name: "forge",
  version: "1.7.1",
  builds: {
    "linux-x64": {
      package: "@foundry-rs/forge-linux-amd64",
      integrity:
        "sha512-/HQddyTanVOJKgvilmZrf8VOf7mhvwrWb59W73w5W5flX7b6zNh9CR6hKZzJwiRRi5Sxk/JOFEYIeKsQx7Teqg==",
    },
    "linux-arm64": {
      package: "@foundry-rs/forge-linux-arm64",
      integrity:
        "sha512-jt+6H8AWHauP8kP+miMKJkMjC6UCHm6NRjO5D+5ca416o6iJGPURNs+Nlb0WWnb1gaCj7sXUZqpxH73Ub+YBWg==",
    },
  },
};

export const CALLS_PER_RUN = 100;

const configOf = ({ seed, runs }) => `
[profile.default]
solc = ${JSON.stringify(join(import.meta.dirname, "solc.mjs"))}
offline = true
src = "test"
remappings = ["contracts/=contracts/", "@openzeppelin/contracts/=openzeppelin/"]
fuzz = { seed = "${seed}" }
invariant = { runs = ${runs}, depth = ${CALLS_PER_RUN}, fail_on_revert = true, shrink_run_limit = 200 }
`;

/** Runs Forge's invariant campaign against a guard's creation code. Resolves to Forge's report. */
export async function runInvariants(guardCode: string, campaign: { seed: number; runs: number }) {
  const forge = await ensureFromNpm(FORGE);
  const copy = (from, to) =>
    cpSync(join(ROOT, from), join(PROJECT, to), { recursive: true, dereference: true });
  copy("contracts", "contracts");
  for (const folder of ["interfaces", "token", "utils"])
    copy(`node_modules/@openzeppelin/contracts/${folder}`, `openzeppelin/${folder}`);
  for (const file of ["GuardInvariants.t.sol", "Parties.sol"])
    copy(`test/contracts/guard-invariants/${file}`, `test/${file}`);
  writeFileSync(join(PROJECT, "foundry.toml"), configOf(campaign));
  // Forge would first replay the failure of an earlier campaign.
  rmSync(join(PROJECT, "cache", "invariant"), { recursive: true, force: true });
  const env = { ...process.env, GUARD_CODE: guardCode, RECORDER_CODE: mockRecorderBytecode };
  const args = ["test", "--root", PROJECT, "--color", "never"];
  return await new Promise<string>((resolve) => {
    execFile(forge, args, { cwd: PROJECT, env }, (_error, stdout, stderr) =>
      resolve(stdout + stderr),
    );
  });
}
