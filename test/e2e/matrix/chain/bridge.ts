// The calls that set up a guarded bridge and use it, for any node.

import {
  attemptIdOf,
  logHashOf,
  logKeyOf,
  NATIVE_ASSET,
  type ObservedLog,
  type Route,
  vaultAbi,
} from "@quorate/bridge/chain";
import { bytesToHex } from "@quorate/core";
import { createCertificateSigner, encodeDelivery, recoverSigner } from "@quorate/evm";
import { deliveryOf, testCluster } from "@quorate/testkit";
import { encodeDeployData, encodeFunctionData } from "viem";
import { privateKeyToAddress } from "viem/accounts";
import {
  guardedPayoutAbi,
  guardedPayoutBytecode,
} from "../../../../packages/bridge/src/chain/guard/guard.generated.ts";
import { vaultBytecode } from "../../../../packages/bridge/src/chain/setup/bridge.generated.ts";
import { recorderCreationCode } from "../../../../packages/evm/src/recorder/creation-code.ts";
import { charterStruct } from "../../../../packages/evm/src/recorder/recorder-codec.ts";
import { wordOf } from "./evm.ts";
import type { Call } from "./memory-node.ts";

export const SOURCE_CHAIN_ID = 1_001;
export const DESTINATION_CHAIN_ID = 1_002;
/** A larger payment is held. */
export const ALLOWANCE_WEI = 1_000n;

export function accountOf(number: number) {
  const privateKey = wordOf(number);
  return { privateKey, address: privateKeyToAddress(privateKey).toLowerCase() };
}

/** Deploys and owns the contracts, and makes the stage's own calls. */
export const OWNER = accountOf(1);
/** Pays for each user's transactions, and is a guardian. */
export const PAYER = accountOf(2);
/** A guardian without money. */
export const PAUPER = accountOf(3);

export const CLUSTER = testCluster({
  trustees: 1,
  threshold: 1,
  valueBits: 256,
  chainId: DESTINATION_CHAIN_ID,
  evm: {
    certifierOf: (seed) => createCertificateSigner({ privateKey: bytesToHex(seed) }),
    recover: recoverSigner,
  },
});

export const deployVault = (): Call => ({
  data: encodeDeployData({ abi: vaultAbi, bytecode: vaultBytecode, args: [OWNER.address] }),
});

export const deployRecorder = (): Call => ({
  data: recorderCreationCode(256, charterStruct(CLUSTER.set)),
});

export function deployGuard(recorder: string, source: string): Call {
  const settings = {
    recorder,
    clusterId: CLUSTER.set.clusterId,
    sourceChainId: BigInt(SOURCE_CHAIN_ID),
    source,
    firstSourceBlock: 0n,
    owner: OWNER.address,
    guardians: [PAYER.address, PAUPER.address],
    delaySeconds: 86_400,
    allowances: [{ asset: NATIVE_ASSET, capacity: ALLOWANCE_WEI, refillSeconds: 86_400 }],
  };
  const [abi, bytecode] = [guardedPayoutAbi, guardedPayoutBytecode];
  return { data: encodeDeployData({ abi, bytecode, args: [settings] }), value: 10n ** 6n };
}

export const deposit = (vault: string, to: string, wei: bigint): Call => ({
  to: vault,
  data: encodeFunctionData({ abi: vaultAbi, functionName: "deposit", args: [to] }),
  value: wei,
});

/** The vote that a log deserves. */
export const resultOf = (route: Route, log: ObservedLog) => ({
  txId: attemptIdOf(logKeyOf(route, log), 1),
  value: BigInt(logHashOf(route, log)),
});

export function record(recorder: string, results: readonly ReturnType<typeof resultOf>[]): Call {
  const domain = { chainId: DESTINATION_CHAIN_ID, contract: recorder };
  return { to: recorder, data: encodeDelivery(deliveryOf(CLUSTER, results, domain)) };
}
