// QUORATE_PROPERTY_RUNS=10 makes ten times the runs, and QUORATE_PROPERTY_SEED chooses other ones.

import { execFile } from "node:child_process";
import { cpSync, globSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { mockRecorderBytecode } from "@quorate/bridge/chain";
import { ensureFromNpm } from "../../../packages/dev/src/servers/fetch/npm.ts";

const ROOT = join(import.meta.dirname, "../../..");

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

const SEED = Number(process.env.QUORATE_PROPERTY_SEED || 1);
const RUNS = Math.ceil(40 * Number(process.env.QUORATE_PROPERTY_RUNS || 1));
const CALLS_PER_RUN = 100;

/** The line of Forge's report for a whole campaign without a failure. */
export const PASSED = `[PASS] invariant_moneyIsSafe() (runs: ${RUNS}, calls: ${RUNS * CALLS_PER_RUN}, reverts: 0)`;

const CONFIG = `
[profile.default]
solc = ${JSON.stringify(join(import.meta.dirname, "solc.mjs"))}
offline = true
src = "test"
remappings = ["contracts/=contracts/", "@openzeppelin/contracts/=openzeppelin/"]
fuzz = { seed = "${SEED}" }
invariant = { runs = ${RUNS}, depth = ${CALLS_PER_RUN}, fail_on_revert = true, shrink_run_limit = 200 }
`;

/**
 * Runs the invariant campaign of a folder's Solidity files against a contract's creation code, which
 * they get as CONTRACT_CODE. Resolves to Forge's report.
 */
export async function runInvariants(folder: string, contractCode: string): Promise<string> {
  const forge = await ensureFromNpm(FORGE);
  const project = join(ROOT, ".cache", "invariants", basename(folder));
  const copy = (from: string, to: string) =>
    cpSync(from, join(project, to), { recursive: true, dereference: true });
  copy(join(ROOT, "contracts"), "contracts");
  for (const part of ["interfaces", "token", "utils"])
    copy(join(ROOT, "node_modules/@openzeppelin/contracts", part), `openzeppelin/${part}`);
  for (const file of globSync("*.sol", { cwd: folder })) copy(join(folder, file), `test/${file}`);
  writeFileSync(join(project, "foundry.toml"), CONFIG);
  // Forge would first replay the failure of an earlier campaign.
  rmSync(join(project, "cache", "invariant"), { recursive: true, force: true });
  const env = { ...process.env, CONTRACT_CODE: contractCode, RECORDER_CODE: mockRecorderBytecode };
  const args = ["test", "--root", project, "--color", "never"];
  return await new Promise<string>((resolve) => {
    execFile(forge, args, { cwd: project, env }, (_error, stdout, stderr) =>
      resolve(stdout + stderr),
    );
  });
}
