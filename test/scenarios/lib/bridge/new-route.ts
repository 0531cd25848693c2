// What a scenario needs to give a running bridge another route.

import { readFile, writeFile } from "node:fs/promises";
import { type Abi, encodeDeployData } from "viem";
import { type Hex, quantity } from "../json-rpc.ts";
import { FUNDS_WEI, type RelayStage } from "./relay-stage.ts";

/** A configuration file's content. */
export type Config = Record<string, Record<string, unknown>>;

export async function editConfig(
  { configFile }: { readonly configFile: string },
  edit: (config: Config) => object,
): Promise<void> {
  const config = JSON.parse(await readFile(configFile, "utf8"));
  await writeFile(configFile, JSON.stringify(edit(config), null, 2));
}

interface GuardTerms {
  readonly source: string;
  readonly firstSourceBlock: number;
  /** By default only the owner. */
  readonly guardians?: readonly string[];
  /** By default all its funds, so that it holds no payment. */
  readonly allowanceWei?: bigint;
  /** For the constructor of an approval guard. */
  readonly approvalsRequired?: number;
}

/** Deploys a funded guard of the stage's cluster. @returns its address */
export async function deployGuard(
  { cluster, bridge, destination, until }: RelayStage,
  contract: { readonly abi: Abi; readonly bytecode: Hex },
  { guardians, allowanceWei = FUNDS_WEI, approvalsRequired, ...origin }: GuardTerms,
): Promise<string> {
  const [owner] = (await destination.call("eth_accounts")).slice(-1);
  const settings = {
    ...origin,
    recorder: cluster.recorder.address,
    clusterId: cluster.clusterId,
    sourceChainId: bridge.route.sourceChainId,
    owner,
    guardians: guardians ?? [owner],
    delaySeconds: 5,
    allowances: [{ asset: `0x${"00".repeat(20)}`, capacity: allowanceWei, refillSeconds: 86_400 }],
  };
  const args = approvalsRequired === undefined ? [settings] : [settings, approvalsRequired];
  const data = encodeDeployData({ ...contract, args });
  const value = quantity(FUNDS_WEI);
  const hash = await destination.call("eth_sendTransaction", { from: owner, data, value });
  const receipt = () => destination.call("eth_getTransactionReceipt", hash);
  await until("a new guard", async () => (await receipt()) !== null);
  return (await receipt()).contractAddress;
}
