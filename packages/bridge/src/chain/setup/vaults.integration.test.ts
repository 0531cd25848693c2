import { askRpc, startAnvil } from "@quorate/dev/servers";
import { createWalletClient, http, pad, publicActions, zeroAddress } from "viem";
import { foundry } from "viem/chains";
import { afterAll, expect, test } from "vitest";
import { compileWithKit } from "../testing/compile-kit.ts";

const built = compileWithKit(`
  import {ERC20} from "@openzeppelin/contracts/token/ERC20/ERC20.sol";
  import "contracts/examples/MinimumVault.sol";
  import "contracts/examples/TokenVault.sol";
  import "contracts/examples/Vault.sol";
  contract Token is ERC20("Token", "T") { constructor() { _mint(msg.sender, 100); } }`);
const anvil = await startAnvil();
afterAll(() => anvil.stop());
const [depositor, owner] = anvil.accounts.map(({ address }) => address);
const transport = http(anvil.rpcUrl, { retryCount: 0 });
const client = createWalletClient({ chain: foundry, transport, pollingInterval: 20 }).extend(
  publicActions,
);
const mined = async (sending) => client.waitForTransactionReceipt({ hash: await sending });
const DAY = 86_400;

async function pass(seconds: number): Promise<void> {
  await askRpc(anvil.rpcUrl, "evm_increaseTime", [seconds]);
  await askRpc(anvil.rpcUrl, "evm_mine", []);
}

async function deploy(name: string, ...args) {
  const { abi } = built[name];
  const creation = client.deployContract({ ...built[name], args, account: depositor });
  const { contractAddress: address } = await mined(creation);
  const call = async (account, functionName, args = [], value = 0n) => {
    const simulation = { address, abi, account, functionName, args, value };
    await mined(client.writeContract((await client.simulateContract(simulation)).request));
  };
  return { address, abi, call };
}

async function withEther(name: string, ...args) {
  const vault = await deploy(name, owner, ...args);
  await vault.call(depositor, "deposit", [depositor], 100n);
  return { vault, asset: zeroAddress, balanceOf: (address) => client.getBalance({ address }) };
}

async function withTokens() {
  const { address, abi, call } = await deploy("Token");
  const vault = await deploy("TokenVault", owner, address);
  await call(depositor, "approve", [vault.address, 100n]);
  await vault.call(depositor, "deposit", [depositor, 100n]);
  const balanceOf = (holder) =>
    client.readContract({ address, abi, functionName: "balanceOf", args: [holder] });
  return { vault, asset: address, balanceOf };
}

test.each([
  ["Vault", () => withEther("Vault"), "0xa001"],
  ["MinimumVault", () => withEther("MinimumVault", 5n), "0xa002"],
  ["TokenVault", withTokens, "0xa003"],
])("only the owner withdraws from %s, once, after the delay", async (_, fill, recipient) => {
  const { vault, asset, balanceOf } = await fill();
  const to = pad(recipient, { size: 20 });
  const withdrawal = [asset, to, 40n];
  await expect(vault.call(owner, "withdraw")).rejects.toThrow("NotAnnounced");
  await expect(vault.call(depositor, "announceWithdrawal", withdrawal)).rejects.toThrow("NotOwner");
  await vault.call(owner, "announceWithdrawal", withdrawal);
  await pass(6 * DAY);
  await expect(vault.call(owner, "withdraw")).rejects.toThrow("TooEarly");
  await pass(DAY);
  await expect(vault.call(depositor, "withdraw")).rejects.toThrow("NotOwner");
  await vault.call(owner, "withdraw");
  await expect(vault.call(owner, "withdraw")).rejects.toThrow("NotAnnounced");
  expect([await balanceOf(to), await balanceOf(vault.address)]).toEqual([40n, 60n]);
});

test("an announcement ends when it is cancelled, or a week after its delay", async () => {
  const { vault, asset } = await withEther("Vault");
  await vault.call(owner, "announceWithdrawal", [asset, owner, 1n]);
  await pass(8 * DAY);
  await expect(vault.call(depositor, "cancelWithdrawal")).rejects.toThrow("NotOwner");
  await vault.call(owner, "cancelWithdrawal");
  await expect(vault.call(owner, "withdraw")).rejects.toThrow("NotAnnounced");
  await vault.call(owner, "announceWithdrawal", [asset, owner, 1n]);
  await pass(15 * DAY);
  await expect(vault.call(owner, "withdraw")).rejects.toThrow("NotAnnounced");
});
