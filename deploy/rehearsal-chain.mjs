// Runs Anvil with the given arguments, and mines only while the chain is in use. Anvil keeps every
// block in memory and in its state file, so with `--block-time` an idle chain would outgrow any limit.
import { spawn } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";

const BLOCK_MS = positiveNumber("CHAIN_BLOCK_MS", 1_000);
/** Blocks after the start and after the last transaction. Anvil's `finalized` is 64 behind its head. */
const TRAILING_BLOCKS = positiveNumber("CHAIN_TRAILING_BLOCKS", 100);
const PORT = positiveNumber("CHAIN_PORT", 8545);

const args = ["--no-mining", "--port", String(PORT), ...process.argv.slice(2)];
const anvil = spawn("anvil", args, { stdio: "inherit" });
anvil.on("exit", (code) => process.exit(code ?? 1));
// Anvil saves its state when it gets one of these.
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => anvil.kill(signal));

let blocksLeft = TRAILING_BLOCKS;
for (;;) {
  await sleep(BLOCK_MS);
  try {
    const { pending } = await call("txpool_status");
    if (blocksLeft === 0 && Number(pending) === 0) continue;
    await call("evm_mine");
    const transactions = await call("eth_getBlockTransactionCountByNumber", ["latest"]);
    blocksLeft = Number(transactions) > 0 ? TRAILING_BLOCKS : Math.max(0, blocksLeft - 1);
  } catch (error) {
    // The block may have been mined all the same, with a transaction in it.
    blocksLeft = TRAILING_BLOCKS;
    process.stderr.write(`Anvil does not answer, trying again: ${error.message}\n`);
  }
}

async function call(method, params = []) {
  const response = await fetch(`http://127.0.0.1:${PORT}`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ jsonrpc: "2.0", id: 1, method, params }),
    signal: AbortSignal.timeout(30_000),
  });
  const { result, error } = await response.json();
  if (error !== undefined) throw new Error(`${method}: ${error.message}`);
  return result;
}

function positiveNumber(name, fallback) {
  const number = Number(process.env[name] || fallback);
  if (Number.isInteger(number) && number > 0) return number;
  process.stderr.write(`${name} must be a whole number above 0\n`);
  return process.exit(2);
}
