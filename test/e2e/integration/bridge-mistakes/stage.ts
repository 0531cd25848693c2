// Two chains, and correct set-ups of each shipped consumer. `Views` stands in for the contracts of
// Hyperlane and LayerZero, and for the owner's multisig.

import { globSync, mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { askRpc, startAnvil } from "@quorate/dev/servers";
import {
  concat,
  createWalletClient,
  getContractAddress,
  http,
  pad,
  publicActions,
  toFunctionSelector,
  toHex,
} from "viem";
import { generatePrivateKey, privateKeyToAccount, privateKeyToAddress } from "viem/accounts";
import { afterAll, expect } from "vitest";
import {
  BASIC_PAYOUTS,
  compileWithKit,
} from "../../../../packages/bridge/src/chain/testing/compile-kit.ts";
import {
  lineOf,
  quorate,
  readJson,
  useScratch,
} from "../../../../packages/cli/src/testing/fixtures.ts";

const shipped = globSync("contracts/{adapters,examples}/*.sol", {
  cwd: join(import.meta.dirname, "../../../.."),
});

/** The shipped contracts, and some that stand for a team's own. */
export const built = compileWithKit(
  `${shipped.map((file) => `import "${file}";`).join("\n")}
  ${BASIC_PAYOUTS}
  import "contracts/MockQuorateRecorder.sol";
  import {ERC1967Proxy} from "@openzeppelin/contracts/proxy/ERC1967/ERC1967Proxy.sol";
  import {BridgeERC20} from "@openzeppelin/contracts/crosschain/bridges/BridgeERC20.sol";
  import {BridgeERC7802, IERC7802} from "@openzeppelin/contracts/crosschain/bridges/BridgeERC7802.sol";
  import {CrosschainLinked} from "@openzeppelin/contracts/crosschain/CrosschainLinked.sol";
  contract Token {
    string public symbol;
    uint8 public decimals;
    mapping(address => uint256) public balanceOf;
    constructor(string memory symbol_, uint8 decimals_) { symbol = symbol_; decimals = decimals_; }
  }
  /// It pays a share of the event's amount, and has no view that shows the share.
  contract OwnPayout is QuorateLogConsumer {
    address public immutable token;
    uint256 private immutable _divisor;
    constructor(address recorder_, string memory clusterId_, uint256 sourceChainId_, address source_, address token_, uint256 divisor)
      QuorateLogConsumer(recorder_, clusterId_, sourceChainId_, source_) { token = token_; _divisor = divisor; }
    function present(Quorate.Log calldata log, uint256 attempt) external {
      _consume(keccak256("Deposit(address,uint256)"), log, attempt);
      IERC20(token).transfer(address(uint160(uint256(log.topics[1]))), abi.decode(log.data, (uint256)) / _divisor);
    }
  }
  /// Its event has 6 decimals, and its token 18.
  contract OwnVault {
    address public immutable token;
    event Deposit(address indexed to, uint256 amount);
    constructor(address token_) { token = token_; }
    function deposit(uint256 amount, address to) external { emit Deposit(to, amount / 1e12); }
  }
  contract UnindexedVault {
    address public immutable token;
    event Deposit(address to, uint256 amount);
    constructor(address token_) { token = token_; }
    function deposit(address to, uint256 amount) external { emit Deposit(to, amount); }
  }
  contract IndexedVault {
    address public immutable token;
    event Deposit(address indexed to, uint256 indexed amount);
    constructor(address token_) { token = token_; }
    function deposit(address to, uint256 amount) external { emit Deposit(to, amount); }
  }
  /// Its event has 18 decimals, and its token 6.
  contract ScalingVault {
    address public immutable token;
    event Deposit(address indexed to, uint256 amount);
    constructor(address token_) { token = token_; }
    function deposit(address to, uint256 amount) external { emit Deposit(to, amount * 1e12); }
  }
  /// It asks its token a question that the simulation's token can't answer.
  contract OwnCarefulPayout is QuorateLogConsumer {
    IERC20 public immutable token;
    uint256 private _allowed;
    constructor(address recorder_, string memory clusterId_, uint256 sourceChainId_, address source_, IERC20 token_)
      QuorateLogConsumer(recorder_, clusterId_, sourceChainId_, source_) { token = token_; }
    function present(Quorate.Log calldata, uint256) external { _allowed = token.allowance(msg.sender, address(this)); }
  }
  contract OwnMinter is QuorateGuard {
    MintedToken public immutable token;
    constructor(Settings memory settings, MintedToken token_) QuorateGuard(settings, keccak256("Deposit(address,uint256)")) { token = token_; }
    function _paymentOf(Quorate.Log calldata log) internal view override returns (Payment memory) {
      return Payment(address(token), address(uint160(uint256(log.topics[1]))), abi.decode(log.data, (uint256)));
    }
    function _pay(Payment memory payment, Quorate.Log calldata) internal override { token.crosschainMint(payment.to, payment.amount); }
  }
  /// It makes the mistake that \`mistake\` selects, or none for zero.
  contract OwnGuard is QuorateApprovalGuard {
    IERC20 public immutable token;
    uint256 public immutable mistake;
    constructor(Settings memory settings, uint8 approvalsRequired_, IERC20 token_, uint256 mistake_)
      QuorateGuard(settings, keccak256("Deposit(address,uint256)")) QuorateApprovalGuard(approvalsRequired_) { token = token_; mistake = mistake_; }
    function _paymentOf(Quorate.Log calldata log) internal view override returns (Payment memory) {
      return Payment(address(token), address(uint160(uint256(log.topics[1]))), abi.decode(log.data, (uint256)));
    }
    function _pay(Payment memory payment, Quorate.Log calldata) internal override {
      (address to, uint256 amount) = (payment.to, payment.amount);
      if (mistake == 0) { token.approve(owner, amount); token.transfer(to, amount); }
      if (mistake == 1) token.transfer(to, amount * 1e12);
      if (mistake == 2) MintedToken(address(token)).crosschainMint(to, amount * 1e12);
      if (mistake == 3) { token.transfer(to, amount); token.transfer(msg.sender, amount / 100); }
      if (mistake == 4) { token.transfer(to, amount); (bool isSent,) = msg.sender.call{value: 0.01 ether}(""); require(isSent); }
      if (mistake == 5) token.transfer(msg.sender, amount);
      if (mistake == 6) revert("closed");
    }
  }
  /// Its event names the sender instead of the recipient.
  contract SenderVault {
    address public immutable token;
    event Deposit(address indexed from, uint256 amount);
    constructor(address token_) { token = token_; }
    function deposit(address, uint256 amount) external { emit Deposit(msg.sender, amount); }
  }
  /// It has no token(), and its own decimals are those of its receipts.
  contract ReceiptVault is Token("rUSD", 18) {
    event Deposit(address indexed to, uint256 amount);
    function deposit(address to, uint256 amount) external { emit Deposit(to, amount); }
  }
  contract MintedToken is Token("USD", 6) {
    bool private immutable _mayMint;
    event Transfer(address indexed from, address indexed to, uint256 amount);
    constructor(bool mayMint) { _mayMint = mayMint; }
    function crosschainMint(address to, uint256 amount) external {
      require(_mayMint, "not a minter");
      emit Transfer(address(0), to, amount);
    }
  }
  contract MintingBridge is BridgeERC7802 {
    constructor(IERC7802 token_, Link[] memory links) BridgeERC7802(token_) CrosschainLinked(links) {}
  }
  contract LockingBridge is BridgeERC20 {
    constructor(IERC20 token_, Link[] memory links) BridgeERC20(token_) CrosschainLinked(links) {}
  }
  contract Views {
    mapping(bytes4 => bytes) private answers;
    function set(bytes4 selector, bytes calldata answer) external { answers[selector] = answer; }
    fallback(bytes calldata) external returns (bytes memory) { return answers[msg.sig]; }
  }`,
  { evmVersion: "cancun" },
);
const scratch = useScratch();

/** Each chain deploys from another account, so that no address has a contract on both. */
async function startChain(chainId: number, deployer: number) {
  const chain = await startAnvil({ chainId });
  afterAll(() => chain.stop());
  const wallet = createWalletClient({
    account: privateKeyToAccount(chain.accounts[deployer].privateKey),
    transport: http(chain.rpcUrl),
    pollingInterval: 20,
  }).extend(publicActions);
  const mined = (hash) => wallet.waitForTransactionReceipt({ hash });
  const rpc = async (method: string, ...params) =>
    (await askRpc(chain.rpcUrl, method, params)).result;
  async function deploy(name: string, ...args) {
    return (await mined(await wallet.deployContract({ ...built[name], args }))).contractAddress;
  }
  async function views(answers, existing = null) {
    const address = existing ?? (await deploy("Views"));
    for (const [signature, word] of Object.entries(answers)) {
      const args = [toFunctionSelector(signature), pad(toHex(BigInt(word)))];
      await mined(
        await wallet.writeContract({ ...built.Views, address, functionName: "set", args }),
      );
    }
    return address;
  }
  async function withCode(code: string) {
    const address = privateKeyToAddress(generatePrivateKey());
    await rpc("anvil_setCode", address, code);
    return address;
  }
  const recorder = await deploy("MockQuorateRecorder");
  const usd6 = await deploy("Token", "USD", 6);
  const usd18 = await deploy("Token", "USD", 18);
  const mailbox = await views({ "localDomain()": chainId });
  const endpoint = await views({ "eid()": 30_000 + chainId, "isRegisteredLibrary(address)": 1 });
  const app = await views({ "mailbox()": mailbox, "endpoint()": endpoint });
  const sendLibrary = await views({ "messageLibType()": 0 });
  return {
    ...chain,
    rpc,
    deploy,
    views,
    withCode,
    recorder,
    usd6,
    usd18,
    mailbox,
    app,
    sendLibrary,
  };
}

export const [from, to] = await Promise.all([startChain(101, 0), startChain(102, 1)]);
await from.views({ "routers(uint32)": to.app, "peers(uint32)": to.app }, from.app);
await to.views({ "routers(uint32)": from.app, "peers(uint32)": from.app }, to.app);
export const newVault = (name: string, ...args) =>
  from.deploy(name, from.accounts[0].address, ...args);
export const vault6 = await newVault("TokenVault", from.usd6);
export const vault18 = await newVault("TokenVault", from.usd18);
const safe = await to.views({});
export const guardians = { anna: to.accounts[2].address, ben: to.accounts[3].address };

const guardOf = (asset: string, owner: string = safe) => ({
  owner,
  delay: "24h",
  guardians,
  allowances: [{ asset, capacity: "1000 units", refill: "24h" }],
});

const DEPOSIT = "Deposit(address indexed to, uint256 amount)";

// Each of the next functions describes a correct set-up, unless it is given a change.

export function payout({
  contract = "GuardedTokenPayout",
  vault = vault6,
  token = to.usd6,
  asset = token,
  owner,
  ...more
} = {}) {
  return {
    contract,
    source: { address: vault, event: DEPOSIT },
    guard: guardOf(asset, owner),
    arguments: { token, ...more },
  };
}

export const scaling = (change = {}) =>
  payout({ contract: "ApprovalTokenPayout", vault: vault18, ...change });

export async function nativePayout({ asset = "native", ...args } = {}) {
  const address = await newVault("Vault");
  return {
    contract: "GuardedPayout",
    source: { address, event: DEPOSIT },
    guard: guardOf(asset),
    arguments: args,
  };
}

export async function unguarded(change = {}) {
  const { source } = await nativePayout();
  const destination = { function: "pay" };
  return {
    contract: "Payout",
    source,
    destination,
    arguments: { vault: source.address, ...change },
  };
}

export const ownPayout = (divisor: number, vault = vault18) => ({
  contract: "OwnPayout",
  source: { address: vault, event: DEPOSIT },
  arguments: { token: to.usd6, divisor },
});

/** In the order of `OwnGuard._pay`. */
const GUARD_MISTAKES = [
  "none",
  "scales late",
  "mints scaled",
  "adds a fee",
  "refunds gas",
  "pays the caller",
  "reverts",
] as const;

/** Its allowance is below one token, so it holds the simulated deposit. */
export const ownGuard = (mistake: (typeof GUARD_MISTAKES)[number], change = {}) =>
  payout({ contract: "OwnGuard", mistake: GUARD_MISTAKES.indexOf(mistake), ...change });

export function ism({ mailbox = from.mailbox, ...change } = {}) {
  const path = { origin: 101, sender: from.app, destination: 102, recipient: to.app, ...change };
  const event =
    "Dispatch(address indexed sender, uint32 indexed destination, bytes32 indexed recipient, bytes message)";
  const where = { sender: path.sender, destination: path.destination };
  return {
    contract: "QuorateIsm",
    source: { address: mailbox, event, where },
    arguments: { path },
  };
}

export async function dvn({ bothPaths = {}, sourcePath = {}, ...change } = {}) {
  const path = {
    origin: 30_101,
    sender: from.app,
    destination: 30_102,
    recipient: to.app,
    ...bothPaths,
  };
  const address = await from.deploy(
    "QuorateDvnSource",
    from.sendLibrary,
    { ...path, ...sourcePath },
    32n,
  );
  const receiveLibrary = await to.views({ "messageLibType()": 1 });
  return {
    contract: "QuorateDvn",
    source: { address, event: "JobAssigned(bytes,bytes32,uint64)", finality: 64 },
    arguments: { receiveLibrary, path, confirmationsMax: 32, ...change },
  };
}

/** @param address where this gateway will be @param other changes the gateway on the source chain */
export async function gateway(address: string, { other = {}, ...change } = {}) {
  const settings = {
    recorder: from.recorder,
    clusterId: "back",
    sourceChainId: 102n,
    source: address,
    firstSourceBlock: 0n,
    owner: from.recorder,
    guardians: Object.values(guardians),
    delaySeconds: 86_400,
    allowances: [],
    ...other,
  };
  const application = {
    bridge: from.app,
    remoteBridge: to.app,
    token: from.usd6,
    leastAmount: 1n,
    ...other,
  };
  return {
    contract: "QuorateGateway",
    source: {
      address: await from.deploy("QuorateGateway", settings, application),
      event: "MessageSent(bytes32,bytes,bytes,bytes,uint256,bytes[])",
    },
    guard: { ...guardOf(to.usd6), mints: true },
    arguments: {
      bridge: to.app,
      remoteBridge: from.app,
      token: to.usd6,
      leastAmount: 1,
      ...change,
    },
  };
}

/** A gateway with OpenZeppelin's bridge on its own chain. */
export async function bridgedGateway(
  address: string,
  { kind = "MintingBridge", mayMint = true, isLinked = true } = {},
) {
  const token = await to.deploy("MintedToken", mayMint);
  const remoteBridge = await from.views({ "token()": from.usd6 });
  const counterpart = concat(["0x0001000001", toHex(101), "0x14", remoteBridge]);
  // The bridge calls a gateway when it links it, so the future gateway has code for a moment.
  await to.rpc("anvil_setCode", address, "0x60206000f3");
  const bridge = await to.deploy(kind, token, isLinked ? [{ gateway: address, counterpart }] : []);
  await to.rpc("anvil_setCode", address, "0x");
  const other = { bridge: remoteBridge, remoteBridge: bridge };
  const setUp = await gateway(address, { bridge, remoteBridge, token, other });
  return { ...setUp, guard: { ...guardOf(token), mints: true } };
}

/** Sets a key such as `guard.allowances.0.refill`. */
export function withKey(tree, key: string, value) {
  const [first, ...rest] = key.split(".");
  const changed = rest.length === 0 ? value : withKey(tree[first] ?? {}, rest.join("."), value);
  return Object.assign(structuredClone(tree), { [first]: changed });
}

/** The recorder is a mock, many consumers lack an approval guard, and some cannot be simulated. */
const STAGE_RISKS = ["cluster.recorder", "guard", "checks.deposit"];

/**
 * Writes a set-up into a folder of its own, with a new deployer's key.
 * @param keys replace those of the file
 * @param refused the risks of the stage that `--allow-mismatch` does not name
 */
export async function prepare(
  setUp,
  { contract, keys = {}, refused = [], sourceRpc = from.rpcUrl } = {},
) {
  const key = generatePrivateKey();
  const payer = privateKeyToAddress(key);
  await to.rpc("anvil_setBalance", payer, toHex(10n ** 18n));
  const address = getContractAddress({ from: payer, nonce: 0n });
  const { contract: usual, source, destination, ...rest } = await setUp(address);
  contract ??= usual;
  let bridge = {
    name: "route",
    cluster: { id: "test", recorder: to.recorder },
    source: { chainId: 101, startBlock: 0, ...source },
    destination: { chainId: 102, function: rest.guard ? undefined : "present", ...destination },
    ...rest,
  };
  for (const [name, value] of Object.entries(keys)) bridge = withKey(bridge, name, value);
  const folder = mkdtempSync(scratch("bridge-"));
  const save = (name: string, content: string): string => {
    writeFileSync(join(folder, name), content, { mode: 0o600 });
    return join(folder, name);
  };
  const file = save("bridge.json", JSON.stringify(bridge, null, 2));
  const artifactOf = (name: string) =>
    save(`${name}.artifact`, JSON.stringify({ contractName: name, ...built[name] }));
  const paying = ["--artifact", artifactOf(contract), "--pay-with", save("payer.key", key)];
  const common = [file, "--source-rpc", sourceRpc, "--rpc", to.rpcUrl, "--threshold", "1"];
  common.push("--allow-mismatch", STAGE_RISKS.filter((key) => !refused.includes(key)).join());
  return {
    file,
    save,
    artifactOf,
    deploy: (...flags) => quorate("bridge", "deploy", ...common, ...paying, ...flags),
    check: async (...flags) => {
      const { code, stdout, stderr } = await quorate(
        "bridge",
        "check",
        ...common,
        "--json",
        ...flags,
      );
      const checks = stdout === "" ? [] : JSON.parse(stdout).checks;
      return { code, lines: [...checks.map(lineOf), stderr].join("\n") };
    },
    expectUntouched: async () => {
      expect(readJson(file)).toEqual(bridge);
      expect(await to.rpc("eth_getTransactionCount", payer, "pending")).toBe("0x0");
    },
  };
}

export const proxyOf = (address: string, view: string) =>
  from.deploy("ERC1967Proxy", address, toFunctionSelector(view));
/** An ERC-1167 proxy, which has no slot for its implementation. */
export const cloneOf = (address) =>
  from.withCode(concat(["0x363d3d373d3d3d363d73", address, "0x5af43d82803e903d91602b57fd5bf3"]));
