import { attemptIdOf, guardCalls, logHashOf, logKeyOf, NATIVE_ASSET } from "@quorate/bridge/chain";
import { encodeDeployData, encodeFunctionData, type Hex, pad, toEventSelector, toHex } from "viem";
import {
  BASIC_PAYOUTS,
  compileWithKit,
} from "../../../packages/bridge/src/chain/testing/compile-kit.ts";
import { accountOf, OWNER } from "../../e2e/matrix/chain/bridge.ts";
import { openRecorder } from "./recorder-stage.ts";
import { CHAIN_ID, type Fork, VmChain } from "./vm-chain.ts";

export const GUARDS = [
  "ApprovalPayout",
  "ApprovalTokenPayout",
  "GuardedPayout",
  "GuardedTokenPayout",
] as const;
export const GUARDIANS = [2, 3, 4, 5].map(accountOf);
export const DELAY_SECONDS = 3_600;
export const COIN = 10n ** 18n;
const SOURCE = `0x${"5".repeat(40)}`;
const DEPOSIT = toEventSelector("Deposit(address,uint256)");

const contracts = compileWithKit(
  `import "contracts/examples/ApprovalPayout.sol";
  import "contracts/examples/ApprovalTokenPayout.sol";
  ${BASIC_PAYOUTS}
  import "@openzeppelin/contracts/token/ERC20/ERC20.sol";
  contract Dollar is ERC20("Dollar", "USD") { constructor() { _mint(msg.sender, 1e30); } }`,
  { evmVersion: "cancun" },
);

/** A funded guard with its recorder. It pays up to ten coins at once. */
export async function openGuard(fork: Fork, name: (typeof GUARDS)[number]) {
  const from = OWNER.address;
  const chain = await VmChain.open(fork, [from, ...GUARDIANS.map(({ address }) => address)]);
  const recorder = await openRecorder(chain, { trustees: 1, threshold: 1, valueBits: 256 });
  const deploy = (contract: string, args: unknown[], value = 0n) =>
    chain.transact({ from, data: encodeDeployData({ ...contracts[contract], args }), value });

  const paysToken = name.includes("Token");
  const asset = paysToken ? (await deploy("Dollar", [])).created : NATIVE_ASSET;
  const settings = {
    recorder: recorder.address,
    clusterId: recorder.clusterId,
    sourceChainId: 5n,
    source: SOURCE,
    firstSourceBlock: 0n,
    owner: from,
    guardians: GUARDIANS.map(({ address }) => address),
    delaySeconds: DELAY_SECONDS,
    allowances: [{ asset, capacity: 10n * COIN, refillSeconds: 86_400 }],
  };
  const args = {
    ApprovalPayout: [settings, 2],
    ApprovalTokenPayout: [settings, 2, asset, 18],
    GuardedPayout: [settings],
    GuardedTokenPayout: [settings, asset],
  }[name];
  const funds = 10n ** 24n;
  const { created: to, gasUsed: deploymentGas } = await deploy(name, args, paysToken ? 0n : funds);
  if (paysToken) {
    const transfer = { ...contracts["Dollar"], functionName: "transfer", args: [to, funds] };
    await chain.transact({ from, to: asset, data: encodeFunctionData(transfer) });
  }

  const route = { sourceChainId: 5, source: SOURCE, destinationChainId: CHAIN_ID, consumer: to };
  let deposits = 0;
  /** Records a deposit to a new recipient, and returns the call that presents it. */
  const record = async (amount: bigint) => {
    const log = {
      transactionHash: toHex(++deposits, { size: 32 }),
      ordinal: 0,
      topics: [DEPOSIT, pad(accountOf(1_000 + deposits).address as Hex)],
      data: toHex(amount, { size: 32 }),
    };
    const logHash = logHashOf(route, log);
    const result = { txId: attemptIdOf(logKeyOf(route, log), 1), value: BigInt(logHash) };
    await chain.transact(recorder.callOf(recorder.deliveryOf([result])));
    chain.timeSeconds += 12n;
    return { logHash, present: { from, to, data: guardCalls.present(log, 1) } };
  };
  const hold = async (): Promise<Hex> => {
    const { logHash, present } = await record(100n * COIN);
    await chain.transact(present);
    return logHash;
  };
  const approval = (logHashes: readonly Hex[], guardian = 0) => ({
    from: GUARDIANS[guardian]!.address,
    to,
    data: guardCalls.approveHolds(logHashes),
  });
  const pause = { from: GUARDIANS[0]!.address, to, data: guardCalls.pause() };
  return { chain, deploymentGas, record, hold, approval, pause };
}
