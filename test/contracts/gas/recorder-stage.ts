import { bytesToHex, type ResultItem } from "@quorate/core";
import type { Delivery } from "@quorate/core/ports";
import {
  createCertificateSigner,
  deployRecorder,
  encodeDelivery,
  recoverSigner,
} from "@quorate/evm";
import { deliveryOf, type TestClusterOptions, testCluster } from "@quorate/testkit";
import { OWNER } from "../../e2e/matrix/chain/bridge.ts";
import { CHAIN_ID, type VmChain } from "./vm-chain.ts";

/** Deploys a cluster's recorder as `deploy-contract` does. */
export async function openRecorder(chain: VmChain, options: TestClusterOptions) {
  const certifierOf = (seed: Uint8Array) =>
    createCertificateSigner({ privateKey: bytesToHex(seed) });
  const evm = { certifierOf, recover: recoverSigner };
  const cluster = testCluster({ ...options, chainId: CHAIN_ID, evm });
  const { settings, dependencies } = chain.access;
  const payer = { ...settings, privateKey: OWNER.privateKey };
  const { address } = await deployRecorder(payer, { first: cluster.set }, dependencies);
  return {
    address,
    clusterId: cluster.set.clusterId,
    deploymentGas: chain.sent.at(-1)!.gasUsed,
    deliveryOf: (results: readonly ResultItem[]) =>
      deliveryOf(cluster, results, { chainId: CHAIN_ID, contract: address }),
    callOf: (delivery: Delivery) => ({
      from: OWNER.address,
      to: address,
      data: encodeDelivery(delivery),
    }),
  };
}
