// A Safe of two keys out of three, from Safe's own contracts, on a local chain.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import {
  concat,
  createWalletClient,
  encodeFunctionData,
  encodePacked,
  http,
  parseEventLogs,
  publicActions,
  size,
  zeroAddress,
} from "viem";
import { generatePrivateKey, privateKeyToAccount } from "viem/accounts";
import { fetchForeign } from "./foreign.ts";

const SAFE_CONTRACTS = {
  name: "@safe-global/safe-contracts",
  version: "1.4.1",
  integrity:
    "sha512-fP1jewywSwsIniM04NsqPyVRFKPMAuirC3ftA/TA4X3Zc5EnwQp/UCJUU2PL/37/z/jMo8UUaJ+pnFNWmMU7dQ==",
};
const [CALL, DELEGATE_CALL] = [0, 1];

/** @param privateKey pays for all gas, and is no owner of the Safe */
export async function deploySafe({ rpcUrl, privateKey }) {
  const folder = join(await fetchForeign(SAFE_CONTRACTS), "build/artifacts/contracts");
  const account = privateKeyToAccount(privateKey);
  const client = createWalletClient({
    account,
    transport: http(rpcUrl, { retryCount: 0 }),
    pollingInterval: 50,
  }).extend(publicActions);
  const mined = async (sending) => {
    const receipt = await client.waitForTransactionReceipt({ hash: await sending });
    if (receipt.status !== "success") throw new Error(`${receipt.transactionHash} has reverted`);
    return receipt;
  };
  const deploy = async (path) => {
    const { abi, bytecode } = JSON.parse(readFileSync(join(folder, path), "utf8"));
    const { contractAddress } = await mined(client.deployContract({ abi, bytecode, chain: null }));
    return { abi, address: contractAddress };
  };
  const write = (contract, functionName, args) =>
    mined(client.writeContract({ ...contract, functionName, args, chain: null }));

  const singleton = await deploy("Safe.sol/Safe.json");
  const factory = await deploy("proxies/SafeProxyFactory.sol/SafeProxyFactory.json");
  const multiSend = await deploy("libraries/MultiSendCallOnly.sol/MultiSendCallOnly.json");
  // A Safe takes signatures in the order of their addresses.
  const owners = Array.from({ length: 3 }, () => privateKeyToAccount(generatePrivateKey())).sort(
    (a, b) => (BigInt(a.address) < BigInt(b.address) ? -1 : 1),
  );
  const noExtras = [zeroAddress, "0x", zeroAddress, zeroAddress, 0n, zeroAddress];
  const args = [owners.map(({ address }) => address), 2n, ...noExtras];
  const setup = encodeFunctionData({ abi: singleton.abi, functionName: "setup", args });
  const { logs } = await write(factory, "createProxyWithNonce", [singleton.address, setup, 0n]);
  const [created] = parseEventLogs({ abi: factory.abi, logs });
  const safe = { abi: singleton.abi, address: created.args.proxy };
  const read = (functionName, args = []) => client.readContract({ ...safe, functionName, args });

  /** As Safe's application does, it sends one transaction as it is, and several through MultiSend. */
  const bundle = (transactions) => {
    const calls = transactions.map(({ to, value, data }) => [to, BigInt(value), data]);
    if (calls.length === 1) return [...calls[0], CALL];
    const types = ["uint8", "address", "uint256", "uint256", "bytes"];
    const packed = calls.map(([to, value, data]) =>
      encodePacked(types, [CALL, to, value, BigInt(size(data)), data]),
    );
    const call = { abi: multiSend.abi, functionName: "multiSend", args: [concat(packed)] };
    return [multiSend.address, 0n, encodeFunctionData(call), DELEGATE_CALL];
  };

  return {
    address: safe.address.toLowerCase(),
    /** Signs and executes a file of the Transaction Builder. Rejects if a call in it reverts. */
    execute: async (file) => {
      const { chainId, transactions } = JSON.parse(readFileSync(file, "utf8"));
      if (chainId !== String(await client.getChainId())) throw new Error("it is for another chain");
      const transaction = [...bundle(transactions), 0n, 0n, 0n, zeroAddress, zeroAddress];
      const hash = await read("getTransactionHash", [...transaction, await read("nonce")]);
      const signatures = await Promise.all(owners.slice(1).map((owner) => owner.sign({ hash })));
      return await write(safe, "execTransaction", [...transaction, concat(signatures)]);
    },
  };
}
