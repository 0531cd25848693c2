import { bytesToHex, LIMITS, type ResultItem } from "@quorate/core";
import { startAnvil } from "@quorate/dev/servers";
import {
  createCertificateSigner,
  createEvmChain,
  deployRecorder,
  recoverSigner,
  sendCall,
} from "@quorate/evm";
import { createLogger, systemClock } from "@quorate/platform/telemetry";
import { deliveryOf, testCluster, txIdOf, valueOf } from "@quorate/testkit";
import type { Scenario } from "../lib/scenario.ts";

const SHAPES = [
  { threshold: 4, trustees: 5 },
  { threshold: 7, trustees: 10 },
  { threshold: 13, trustees: 19 },
] as const;
const BATCHES = [1, 20, LIMITS.chainBatchMax] as const;
/** What a result cost in a full batch when one key could record alone, and 250 more: the price of t signatures. */
const GAS_MAX = 25_227 + 250;

export const scenario: Scenario = {
  name: "gas",
  summary:
    "what a result costs in gas by threshold and size of the batch: four signatures may add 250 to it in a full one",
  short: true,
  play: async (context) => {
    const anvil = await startAnvil({ signal: context.signal });
    context.atEnd(() => anvil.stop());
    const { chainId, rpcUrl, accounts } = anvil;
    const payer = { rpcUrls: [rpcUrl], chainId, privateKey: accounts[0]?.privateKey ?? "" };
    const logger = createLogger({ level: "error", pretty: false, destination: "stderr" });
    const dependencies = { clock: systemClock(), logger };
    let count = 0;
    const item = (): ResultItem => ({
      txId: txIdOf(`payment-${String(count++).padStart(12, "0")}`),
      value: valueOf(1_000_000_000n + BigInt(count)),
    });
    const gas: Record<string, Record<string, number>> = {};
    context.say(`| t of N | ${BATCHES.map((size) => `batch of ${size}`).join(" | ")} |`);
    for (const shape of SHAPES) {
      const cluster = testCluster({
        ...shape,
        chainId,
        evm: {
          certifierOf: (seed) => createCertificateSigner({ privateKey: bytesToHex(seed) }),
          recover: recoverSigner,
        },
      });
      const { address } = await deployRecorder(payer, { first: cluster.set }, dependencies);
      const { clusterId } = cluster.set;
      const chain = createEvmChain(
        { rpcUrls: [rpcUrl], chainId, contractAddress: address, clusterId, timeoutMs: 10_000 },
        dependencies,
      );
      const row: Record<string, number> = {};
      for (const size of BATCHES) {
        const delivery = deliveryOf(cluster, Array.from({ length: size }, item), chain.domain);
        const call = { to: address, data: chain.encodeDelivery(delivery) };
        const { gasUsed } = await sendCall(payer, call, dependencies, { signal: context.signal });
        row[size] = Math.round(Number(gasUsed) / size);
      }
      const name = `${shape.threshold} of ${shape.trustees}`;
      gas[name] = row;
      context.say(`| ${name} | ${Object.values(row).join(" | ")} |`);
    }
    const full = gas["4 of 5"]?.[LIMITS.chainBatchMax] ?? Number.POSITIVE_INFINITY;
    return {
      problems: full <= GAS_MAX ? [] : [`a result costs ${full} gas, and ${GAS_MAX} is the most`],
      detail: { gasPerResult: gas },
    };
  },
};
