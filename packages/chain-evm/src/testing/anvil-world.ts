import { type EvmAddress, parseTxId, type ResultItem, recordKeyOf, unwrap } from "@quorate/core";
import { type AnvilServer, startAnvil, waitUntil } from "@quorate/devkit";
import type { Chain, ChainReceipt, ChainRecord, ChainSigner, Delivery, Hex } from "@quorate/ports";
import {
  CHAIN_CLUSTER,
  deliveryOf,
  type TestCluster,
  type TestClusterOptions,
  testCluster,
} from "@quorate/testkit";

import { createCertificateSigner, recoverSigner } from "../signer/certificate-signer.ts";
import { type DeployedRecorder, deployRecorder } from "../deploy.ts";
import { createEvmChain, type EvmChainOptions } from "../client/evm-chain.ts";
import { addressHex, parseHex } from "../rpc/hex.ts";
import { createLocalSigner } from "../signer/local-signer.ts";
import { createListLogger, rpc, systemClock } from "./test-world.ts";

/** A running Anvil with the contract on it, and everyone who plays a part. */
export interface AnvilWorld {
  readonly anvil: AnvilServer;
  readonly recorder: DeployedRecorder;
  readonly chain: Chain;
  /** Whose first charter the contract has. */
  readonly cluster: TestCluster;
  /** Pays, and is nobody to the contract. */
  readonly submitter: ChainSigner;
  /** A client of the same contract, with other options. */
  connect(options?: Partial<EvmChainOptions>): Chain;
  /** A batch with signatures of as many trustees as must, or of those given by index. */
  delivery(items: readonly ResultItem[], by?: readonly number[]): Delivery;
  /** Signs the submitter's transaction with a batch, without sending it. */
  sign(
    items: readonly ResultItem[],
    options?: {
      readonly nonce?: bigint;
      readonly gasLimit?: bigint;
      readonly by?: readonly number[];
    },
  ): Promise<{ readonly hash: Hex; readonly raw: Uint8Array }>;
  /** Waits until the transaction is in a block: Anvil answers a send a moment before it mines. */
  mined(hash: Hex): Promise<ChainReceipt>;
  /** Signs, sends and waits for the receipt. */
  record(items: readonly ResultItem[]): Promise<ChainReceipt>;
  /** Sends a call of the contract as it is, or of another one. */
  transact(
    data: Hex,
    options?: { readonly to?: EvmAddress; readonly valueWei?: bigint },
  ): Promise<ChainReceipt>;
  keyOf(txId: string): Hex;
  recordOf(txId: string, at?: "latest" | bigint): Promise<ChainRecord | null>;
  rpc(method: string, ...params: unknown[]): Promise<unknown>;
  stop(): Promise<void>;
}

/** A cluster whose trustees have real EVM keys. */
export function evmCluster(options: TestClusterOptions): TestCluster {
  return testCluster({
    ...options,
    evm: {
      certifierOf: (seed) =>
        createCertificateSigner({ privateKey: Buffer.from(seed).toString("hex") }),
      recover: recoverSigner,
    },
  });
}

// A reorg must not reach the deployment, or it would take the contract away.
const BLOCKS_AFTER_DEPLOYMENT = "0x10";

export async function startAnvilWorld(): Promise<AnvilWorld> {
  const anvil = await startAnvil({ chainId: 31_337 });
  const [deployer, sender] = anvil.accounts;
  if (deployer === undefined || sender === undefined) throw new Error("anvil has no accounts");
  const submitter = createLocalSigner({ privateKey: sender.privateKey });
  const cluster = evmCluster(CHAIN_CLUSTER);
  const recorder = await deployRecorder(
    { rpcUrls: [anvil.rpcUrl], chainId: anvil.chainId, privateKey: deployer.privateKey },
    { first: cluster.set },
    { clock: systemClock, logger: createListLogger() },
  );
  const call: AnvilWorld["rpc"] = (method, ...params) => rpc(anvil.rpcUrl, method, ...params);
  await call("anvil_mine", BLOCKS_AFTER_DEPLOYMENT);

  const connect: AnvilWorld["connect"] = (options = {}) =>
    createEvmChain(
      {
        rpcUrls: [anvil.rpcUrl],
        chainId: anvil.chainId,
        contractAddress: recorder.address,
        clusterId: cluster.set.clusterId,
        timeoutMs: 10_000,
        headPollIntervalMs: 20,
        ...options,
      },
      { clock: systemClock, logger: createListLogger() },
    );
  const chain = connect();
  await chain.start();

  const delivery: AnvilWorld["delivery"] = (items, by) =>
    deliveryOf(cluster, items, chain.domain, by);

  const sign: AnvilWorld["sign"] = async (items, { nonce, gasLimit, by } = {}) => {
    const batch = delivery(items, by);
    return await submitter.sign({
      chainId: anvil.chainId,
      nonce: nonce ?? (await chain.transactionCount(submitter.address, "pending")),
      to: recorder.address,
      data: chain.encodeDelivery(batch),
      valueWei: 0n,
      gasLimit: gasLimit ?? (await chain.simulateDelivery(submitter.address, batch)).gasLimit,
      fees: await chain.suggestFees(),
    });
  };

  const mined = async (hash: Hex, reader = chain): Promise<ChainReceipt> => {
    const found: ChainReceipt[] = [];
    await waitUntil(
      async ({ signal }) => {
        const receipt = await reader.receipt(hash, { signal });
        if (receipt !== null) found.push(receipt);
        return receipt !== null;
      },
      { timeoutMs: 10_000, what: `the receipt of ${hash}` },
    );
    const [receipt] = found;
    if (receipt === undefined) throw new Error("waited for a receipt and have none");
    return receipt;
  };

  return {
    anvil,
    recorder,
    chain,
    cluster,
    submitter,
    connect,
    delivery,
    sign,
    mined: (hash) => mined(hash),
    rpc: call,
    record: async (items) => {
      const { hash, raw } = await sign(items);
      const outcome = await chain.send(raw);
      if (outcome.kind !== "accepted") throw new Error(`not accepted: ${outcome.detail}`);
      return await mined(hash);
    },
    transact: async (data, { to = recorder.address, valueWei = 0n } = {}) => {
      const hash = await call("eth_sendTransaction", {
        from: addressHex(submitter.address),
        to: addressHex(to),
        data,
        gas: "0x1000000",
        value: `0x${valueWei.toString(16)}`,
      });
      const parsed = parseHex(hash);
      if (parsed === null) throw new Error("anvil answered no hash");
      return await mined(parsed, connect({ contractAddress: to }));
    },
    keyOf: (txId) => recordKeyOf(cluster.set.clusterId, unwrap(parseTxId(txId))),
    recordOf: async (txId, at = "latest") => {
      const [record = null] = await chain.recordsOf([unwrap(parseTxId(txId))], at);
      return record;
    },
    stop: async () => {
      await chain.stop();
      await anvil.stop();
    },
  };
}
