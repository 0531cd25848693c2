// Makes an empty Anvil usable: gives the submitter and the trustees money, and deploys the cluster's contract unless it is
// there. For rehearsals only: it knows the key that Anvil prints at every start, which is worth nothing on any other chain.
import { spawnSync } from "node:child_process";
import { cpSync, readFileSync, writeFileSync } from "node:fs";

const ANVIL_KEY = "0xac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80";
const FUNDS_WEI = `0x${(10n ** 21n).toString(16)}`;
const CLUSTER = "/tmp/cluster";
const KEY_FILE = "/tmp/anvil.key";

// The command writes into the directory, which is mounted read-only.
cpSync("/cluster", CLUSTER, { recursive: true });
const { document } = JSON.parse(readFileSync(`${CLUSTER}/charter.json`, "utf8"));
const accounts = document.trustees.map((trustee) => trustee.evmAddress);
for (const account of [process.env.SUBMITTER_ADDRESS, ...accounts].filter(Boolean))
  await call("anvil_setBalance", [account, FUNDS_WEI]);
writeFileSync(KEY_FILE, `${ANVIL_KEY}\n`, { mode: 0o600 });
const { status } = spawnSync(
  "quorate",
  ["cluster", "deploy-contract", CLUSTER, "--pay-with", KEY_FILE],
  { stdio: "inherit" },
);
process.exitCode = status ?? 1;

async function call(method, params) {
  const response = await fetch("http://anvil:8545", {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ jsonrpc: "2.0", id: 1, method, params }),
    signal: AbortSignal.timeout(10_000),
  });
  const { error } = await response.json();
  if (error !== undefined) throw new Error(`${method}: ${error.message}`);
}
