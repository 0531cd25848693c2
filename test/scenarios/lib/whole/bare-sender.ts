import { setTimeout as sleep } from "node:timers/promises";
import { bytesToHex, LIMITS } from "@quorate/core";
import { SILENT } from "@quorate/core/ports";
import { type AnvilServer, startAnvil } from "@quorate/dev/servers";
import {
  createCertificateSigner,
  createEvmChain,
  createLocalSigner,
  deployRecorder,
  recoverSigner,
} from "@quorate/evm";
import { systemClock } from "@quorate/platform/telemetry";
import { deliveryOf, testCluster, txIdOf, valueOf } from "@quorate/testkit";
import { thresholdOf } from "../bench/part.ts";
import { jsonRpc, readQuantity } from "../json-rpc.ts";
import type { ScenarioContext } from "../scenario.ts";
import { Records } from "./records.ts";

const BATCH = LIMITS.chainBatchMax;
/** Five full batches fill a block of 30 M gas. */
const BATCHES_A_SECOND_MAX = 6;
const PENDING_MAX = 2 * BATCHES_A_SECOND_MAX;
const GAS_LIMIT = 5_400_000n;
/** Full blocks raise the base fee by an eighth each, so a longer run would be priced out. */
const SECONDS = 20;
const FEES = { maxFeePerGasWei: 10n ** 12n, maxPriorityFeePerGasWei: 10n ** 9n };

/** Sends certificates that are signed already, and stores nothing. @returns results a second: the chain's limit */
export async function measureBareSender(context: ScenarioContext, nodes: number): Promise<number> {
  const { signal } = context;
  const anvil = await startAnvil({ blockTimeSeconds: 1, signal });
  context.atEnd(() => anvil.stop());
  const { contract, transactions } = await prepare(anvil, nodes);
  const records = new Records(anvil.rpcUrl, contract);
  const blocks: { atMs: number; count: number }[] = [];
  for (let sent = 0; records.count < transactions.length * BATCH;) {
    while (sent < Math.min(transactions.length, records.count / BATCH + PENDING_MAX))
      await jsonRpc(anvil.rpcUrl, "eth_sendRawTransaction", [transactions[sent++]]);
    await sleep(50, undefined, { signal });
    const before = records.count;
    if ((await records.refresh()) > before)
      blocks.push({ atMs: performance.now(), count: records.count });
  }
  await anvil.stop();
  // The last block may be part full.
  const first = blocks[0];
  const last = blocks.at(-2);
  return (1_000 * (last.count - first.count)) / (last.atMs - first.atMs);
}

async function prepare({ chainId, rpcUrl, accounts }: AnvilServer, trustees: number) {
  const dependencies = { clock: systemClock(), logger: SILENT };
  const payer = { rpcUrls: [rpcUrl], chainId, privateKey: accounts[0].privateKey };
  const certifierOf = (seed) => createCertificateSigner({ privateKey: bytesToHex(seed) });
  const evm = { certifierOf, recover: recoverSigner };
  const cluster = testCluster({ trustees, threshold: thresholdOf(trustees), chainId, evm });
  const { address: to } = await deployRecorder(payer, { first: cluster.set }, dependencies);
  const { clusterId } = cluster.set;
  const chain = createEvmChain(
    { rpcUrls: [rpcUrl], chainId, contractAddress: to, clusterId, timeoutMs: 10_000 },
    dependencies,
  );
  const signer = createLocalSigner(payer);
  let nonce = await readQuantity(rpcUrl, "eth_getTransactionCount", [signer.address, "latest"]);
  const transactions: string[] = [];
  while (transactions.length < SECONDS * BATCHES_A_SECOND_MAX) {
    const items = Array.from({ length: BATCH }, (_, i) => ({
      txId: txIdOf(`bare-${nonce}-${i}`),
      value: valueOf(7n),
    }));
    const data = chain.encodeDelivery(deliveryOf(cluster, items, chain.domain));
    const cost = { valueWei: 0n, gasLimit: GAS_LIMIT, fees: FEES };
    const { raw } = await signer.sign({ chainId, nonce: nonce++, to, data, ...cost });
    transactions.push(`0x${bytesToHex(raw)}`);
  }
  return { contract: to, transactions };
}
