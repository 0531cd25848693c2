// Two named token bridges from the examples, with each trustee's observer and watch, and a relay.
import { mkdir, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { DEPOSIT_EVENT, openWallet } from "@quorate/bridge/chain";
import { appCommand, type LocalCluster, startApp } from "@quorate/dev/cluster";
import { type AnvilServer, askRpc } from "@quorate/dev/servers";
import { encodeDeployData, encodeFunctionData, toHex } from "viem";
import { generatePrivateKey, privateKeyToAddress } from "viem/accounts";
import { compileWithKit } from "../../../packages/bridge/src/chain/testing/compile-kit.ts";

const SOURCE = `
  import {ERC20} from "@openzeppelin/contracts/token/ERC20/ERC20.sol";
  import "contracts/examples/TokenVault.sol";
  import "contracts/examples/ApprovalTokenPayout.sol";
  contract Coin is ERC20 {
    uint8 private immutable _decimals;
    constructor(string memory symbol_, uint8 decimals_) ERC20(symbol_, symbol_) {
      _decimals = decimals_;
      _mint(msg.sender, 1e30);
    }
    function decimals() public view override returns (uint8) { return _decimals; }
  }`;
/** A hold lacks its approvals for too long after half of this. */
const DELAY_SECONDS = 80;
const PAID_UNIT = 10n ** 6n;
const POLL_MS = 500;

/** Compiling blocks this process for seconds. */
export const compileBridges = () => compileWithKit(SOURCE);

/** The dollars have 18 decimals on the source, and 6 where they are paid. A hold needs every guardian. */
export async function deployBridges(
  cluster: LocalCluster,
  source: AnvilServer,
  destination: AnvilServer,
  { Coin, TokenVault, ApprovalTokenPayout }: ReturnType<typeof compileBridges>,
) {
  const [depositor, owner] = await Promise.all(
    [source, destination].map(({ rpcUrl, accounts }) => openWallet({ rpcUrl, ...accounts[8] })),
  );
  const deploy = async (wallet, contract, ...args) =>
    (await wallet.transact({ data: encodeDeployData({ ...contract, args }) })).contractAddress;
  const call = (wallet, { abi }, to, functionName, ...args) =>
    wallet.transact({ to, data: encodeFunctionData({ abi, functionName, args }) });
  const newKey = async (file: string) => {
    const privateKey = generatePrivateKey();
    const address = privateKeyToAddress(privateKey);
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, privateKey, { mode: 0o600 });
    await askRpc(destination.rpcUrl, "anvil_setBalance", [address, toHex(10n ** 20n)]);
    return { file, privateKey, address };
  };
  const start = async (directory: string, name: string, words: string[], config: object) => {
    const configFile = join(directory, `${name}.json`);
    await writeFile(configFile, JSON.stringify(config));
    const program = [...appCommand("@quorate/cli"), ...words];
    return await startApp({ program, name, configFile, logFile: join(directory, `${name}.log`) });
  };

  const deployBridge = async (name: string, symbol: string, decimals: number, funds: bigint) => {
    const guardians = await Promise.all(
      cluster.nodes.map(({ configFile }) => newKey(join(dirname(configFile), `${name}.key`))),
    );
    const deposited = await deploy(depositor, Coin, symbol, decimals);
    const vault = await deploy(depositor, TokenVault, depositor.address, deposited);
    await call(depositor, Coin, deposited, "approve", vault, 10n ** 30n);
    const token = await deploy(owner, Coin, symbol, 6);
    const settings = {
      recorder: cluster.recorder.address,
      clusterId: cluster.clusterId,
      sourceChainId: source.chainId,
      source: vault,
      firstSourceBlock: 0,
      owner: owner.address,
      guardians: guardians.map(({ address }) => address),
      delaySeconds: DELAY_SECONDS,
      allowances: [{ asset: token, capacity: 30_000n * PAID_UNIT, refillSeconds: 86_400 }],
    };
    const guard = await deploy(
      owner,
      ApprovalTokenPayout,
      settings,
      guardians.length,
      token,
      decimals,
    );
    await call(owner, Coin, token, "transfer", guard, funds * PAID_UNIT);
    const route = {
      source: {
        rpcUrls: [source.rpcUrl],
        chainId: source.chainId,
        address: vault,
        event: DEPOSIT_EVENT,
        startBlock: 0,
        finality: 0,
        quiet: true,
        pollMs: POLL_MS,
        idlePollMs: POLL_MS,
      },
      destination: { chainId: destination.chainId, consumer: guard },
    };
    const reading = { rpcUrls: [destination.rpcUrl], pollMs: POLL_MS };
    const relayKey = await newKey(join(cluster.directory, `relay-${name}`, "relay.key"));
    return {
      guardians,
      routeOf: (trustee: number) => ({
        ...route,
        name,
        watch: { ...reading, startBlock: 0, keyFile: guardians[trustee].file },
      }),
      startRelay: () =>
        start(dirname(relayKey.file), "relay", ["relay", "--follow"], {
          source: route.source,
          destination: { ...route.destination, ...reading, finality: 0 },
          payerKeyFile: relayKey.file,
        }),
      /** To a new recipient. */
      deposit: async (tokens: number) => {
        const to = privateKeyToAddress(generatePrivateKey());
        const amount = BigInt(100 * tokens) * 10n ** BigInt(decimals - 2);
        const { transactionHash } = await call(depositor, TokenVault, vault, "deposit", to, amount);
        return { to, transactionHash };
      },
      /** Without a key, the owner sends it. */
      send: async (data, privateKey?: string) => {
        const { rpcUrl } = destination;
        const wallet = privateKey ? await openWallet({ rpcUrl, privateKey }) : owner;
        await wallet.transact({ to: guard, data });
      },
    };
  };

  const dollars = await deployBridge("dollars", "USDC", 18, 500_000n);
  const euros = await deployBridge("euros", "EURC", 6, 120_000n);
  const startObserver = (trustee: number) => {
    const { configFile, url } = cluster.nodes[trustee];
    return start(dirname(configFile), "observer", ["observe"], {
      node: { url, tokenFile: "vote.token" },
      routes: [dollars.routeOf(trustee), euros.routeOf(trustee)],
    });
  };
  return { dollars, euros, startObserver };
}
