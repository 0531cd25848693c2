// The table of mistakes. Each row changes a correct bridge file in one plausible way, and records
// what stops it. `Views` stands in for the contracts of Hyperlane and LayerZero.

import { mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { askRpc, startAnvil } from "@quorate/devkit";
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
import { afterAll, expect, test } from "vitest";
import { compileWithKit } from "../../packages/chain-evm/src/testing/compile-kit.ts";
import {
  lineOf,
  quorate,
  readJson,
  serve,
  useScratch,
} from "../../packages/cli/src/testing/fixtures.ts";

const built = compileWithKit(
  `import "contracts/MockQuorateRecorder.sol";
  import "contracts/adapters/QuorateDvn.sol";
  import "contracts/adapters/QuorateDvnSource.sol";
  import "contracts/adapters/QuorateGateway.sol";
  import "contracts/adapters/QuorateIsm.sol";
  import "contracts/examples/ApprovalTokenPayout.sol";
  import "contracts/examples/GuardedTokenPayout.sol";
  import "contracts/examples/TokenVault.sol";
  import "contracts/examples/Vault.sol";
  import {ERC1967Proxy} from "@openzeppelin/contracts/proxy/ERC1967/ERC1967Proxy.sol";
  contract Token {
    string public symbol;
    uint8 public decimals;
    mapping(address => uint256) public balanceOf;
    constructor(string memory symbol_, uint8 decimals_) { symbol = symbol_; decimals = decimals_; }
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

const [from, to] = await Promise.all([startChain(101, 0), startChain(102, 1)]);
await from.views({ "routers(uint32)": to.app, "peers(uint32)": to.app }, from.app);
await to.views({ "routers(uint32)": from.app, "peers(uint32)": from.app }, to.app);
const vault6 = await from.deploy("TokenVault", from.usd6);
const vault18 = await from.deploy("TokenVault", from.usd18);
const guardians = { anna: to.accounts[2].address, ben: to.accounts[3].address };

const guardOf = (asset: string, owner: string = to.recorder) => ({
  owner,
  delay: "24h",
  guardians,
  allowances: [{ asset, capacity: "1000 units", refill: "24h" }],
});

// Each of the next functions describes a correct set-up, unless it is given a change.

function payout({
  contract = "GuardedTokenPayout",
  vault = vault6,
  token = to.usd6,
  asset = token,
  owner,
  ...more
} = {}) {
  return {
    contract,
    source: { address: vault, event: "Deposit(address indexed to, uint256 amount)" },
    guard: guardOf(asset, owner),
    arguments: { token, ...more },
  };
}

const scaling = (change = {}) =>
  payout({ contract: "ApprovalTokenPayout", vault: vault18, ...change });

function ism({ mailbox = from.mailbox, ...change } = {}) {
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

async function dvn({ bothPaths = {}, sourcePath = {}, ...change } = {}) {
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
async function gateway(address: string, { other = {}, ...change } = {}) {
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

/** Writes a set-up into a folder of its own, with a new deployer's key. */
async function prepare(setUp, sourceRpc: string = from.rpcUrl) {
  const key = generatePrivateKey();
  const payer = privateKeyToAddress(key);
  await to.rpc("anvil_setBalance", payer, toHex(10n ** 18n));
  const { contract, source, ...rest } = await setUp(getContractAddress({ from: payer, nonce: 0n }));
  const bridge = {
    name: "route",
    cluster: { id: "test", recorder: to.recorder },
    source: { chainId: 101, startBlock: 0, ...source },
    destination: { chainId: 102, function: rest.guard ? undefined : "present" },
    ...rest,
  };
  const folder = mkdtempSync(scratch("bridge-"));
  const save = (name: string, content: string): string => {
    writeFileSync(join(folder, name), content, { mode: 0o600 });
    return join(folder, name);
  };
  const file = save("bridge.json", JSON.stringify(bridge, null, 2));
  const artifact = save(`${contract}.json`, JSON.stringify(built[contract]));
  const paying = ["--artifact", artifact, "--pay-with", save("payer.key", key)];
  const common = [file, "--source-rpc", sourceRpc, "--rpc", to.rpcUrl, "--threshold", "1"];
  return {
    deploy: (...flags) => quorate("bridge", "deploy", ...common, ...paying, ...flags),
    check: async (...flags) => {
      const { code, stdout } = await quorate("bridge", "check", ...common, "--json", ...flags);
      return { code, lines: JSON.parse(stdout).checks.map(lineOf).join("\n") };
    },
    expectUntouched: async () => {
      expect(readJson(file)).toEqual(bridge);
      expect(await to.rpc("eth_getTransactionCount", payer, "pending")).toBe("0x0");
    },
  };
}

const proxyOf = (address: string, view: string) =>
  from.deploy("ERC1967Proxy", address, toFunctionSelector(view));
/** An ERC-1167 proxy, which has no slot for its implementation. */
const cloneOf = (address) =>
  from.withCode(concat(["0x363d3d373d3d3d363d73", address, "0x5af43d82803e903d91602b57fd5bf3"]));

/** `key` is the key of the file that the commands name, and `words` matches a part of their message. */
type Row = [what: string, setUp: (address: string) => unknown, key: string, words: string];

const REFUSED: Row[] = [
  [
    "18 decimals paid as 6",
    () => payout({ vault: vault18 }),
    "arguments.token",
    "1 USD pays 1,000,000,000,000 USD",
  ],
  [
    "6 decimals paid as 18",
    () => payout({ token: to.usd18 }),
    "arguments.token",
    "1 USD pays 0.000000000001 USD",
  ],
  [
    "a vault for the native coin",
    async () => payout({ vault: await from.deploy("Vault") }),
    "arguments.token",
    "1 native pays 1,000,000,000,000 USD",
  ],
  [
    "the paid token's decimals as the source's",
    () => scaling({ sourceDecimals: 6 }),
    "arguments.sourceDecimals",
    "is 6, .* has 18 decimals",
  ],
  [
    "the source chain's token",
    () => payout({ token: from.usd6 }),
    "arguments.token",
    "only on chain 101",
  ],
  [
    "an allowance for another token",
    () => payout({ asset: to.usd18 }),
    "guard.allowances",
    `${to.usd6}.*${to.usd18}`,
  ],
  [
    "the token as the vault",
    () => payout({ vault: from.usd6 }),
    "source.address",
    "token USD .* lacks the event",
  ],
  ["a wrong origin domain", () => ism({ origin: 1 }), "arguments.path.origin", "is 1, .* is 101"],
  [
    "a wrong destination domain",
    () => ism({ destination: 1 }),
    "arguments.path.destination",
    "is 1, .* is 102",
  ],
  [
    "another Mailbox",
    async () => ism({ mailbox: await from.views({ "localDomain()": 101 }) }),
    "source.address",
    from.mailbox,
  ],
  ["the token as the router", () => ism({ sender: from.usd6 }), "arguments.path.sender", from.app],
  [
    "DVN halves with different paths",
    () => dvn({ sourcePath: { recipient: to.usd6 } }),
    "arguments.path.recipient",
    "source half's recipient",
  ],
  [
    "a source half that allows more confirmations",
    () => dvn({ confirmationsMax: 15 }),
    "arguments.confirmationsMax",
    "is 15, .* is 32",
  ],
  [
    "a chain id as the origin's endpoint id",
    () => dvn({ bothPaths: { origin: 101 } }),
    "arguments.path.origin",
    "is 101, .* is 30101",
  ],
  [
    "a chain id as the destination's endpoint id",
    () => dvn({ bothPaths: { destination: 102 } }),
    "arguments.path.destination",
    "is 102, .* is 30102",
  ],
  [
    "the token as the peer",
    () => dvn({ bothPaths: { recipient: to.usd6 } }),
    "arguments.path.recipient",
    "sender's peers",
  ],
  [
    "the send library as the receive library",
    () => dvn({ receiveLibrary: to.sendLibrary }),
    "arguments.receiveLibrary",
    "is a send library",
  ],
  [
    "the token as the remote bridge",
    (at) => gateway(at, { remoteBridge: from.usd6 }),
    "arguments.remoteBridge",
    `${from.usd6}.*${from.app}`,
  ],
  [
    "the token as the other gateway's remote bridge",
    (at) => gateway(at, { other: { remoteBridge: to.usd6 } }),
    "arguments.bridge",
    to.usd6,
  ],
  [
    "a gateway at another address than was predicted",
    () => gateway(to.app),
    "deployment.address",
    to.app,
  ],
  [
    "a gateway that follows a third chain",
    (at) => gateway(at, { other: { sourceChainId: 5n } }),
    "destination.chainId",
    "is 102, .* is 5",
  ],
  [
    "gateways with different decimals",
    (at) => gateway(at, { other: { token: from.usd18 } }),
    "arguments.token",
    "pays 1,000,000,000,000 USD",
  ],
];

/** No tool can prove these wrong, so a person must confirm them. */
const WARNED: Row[] = [
  [
    "another currency",
    async () => payout({ token: await to.deploy("Token", "EUR", 6) }),
    "arguments.token",
    "1 USD pays 1 EUR",
  ],
  [
    "a source without the event",
    () => payout({ vault: from.app }),
    "source.address",
    "lacks the event",
  ],
  [
    "a source that shows no token",
    () => payout({ vault: from.app }),
    "arguments.token",
    "not checked",
  ],
  [
    "an unknown kind of proxy",
    async () => payout({ vault: await cloneOf(vault6) }),
    "source.address",
    "not checked",
  ],
  [
    "a library that is not LayerZero's",
    () => dvn({ receiveLibrary: to.usd6 }),
    "arguments.receiveLibrary",
    "not checked",
  ],
  [
    "a plain key as the owner",
    () => payout({ owner: to.accounts[4].address }),
    "guard.owner",
    "single key",
  ],
  [
    "a delegated key as the owner",
    async () => payout({ owner: await to.withCode(concat(["0xef0100", to.app])) }),
    "guard.owner",
    "single key",
  ],
];

const CORRECT: Row[] = [
  ["equal decimals", () => payout(), "arguments.token", "a deposit of 1 USD pays 1 USD"],
  ["scaling down", () => scaling(), "arguments.token", "a deposit of 1 USD pays 1 USD"],
  [
    "scaling up",
    () => scaling({ vault: vault6, token: to.usd18 }),
    "arguments.token",
    "a deposit of 1 USD pays 1 USD",
  ],
  [
    "a vault behind a proxy",
    async () => payout({ vault: await proxyOf(vault6, "token()") }),
    "source.address",
    "has the topic",
  ],
  ["a Hyperlane module", () => ism(), "arguments.path.destination", "102 is the domain"],
  ["a DVN", () => dvn(), "arguments.path.destination", "endpoint id"],
  [
    "a stricter source half",
    () => dvn({ confirmationsMax: 64 }),
    "arguments.confirmationsMax",
    "64 covers",
  ],
  ["two gateways", gateway, "deployment.address", "the other gateway's source"],
];

test.each(REFUSED)(
  "deploy and check refuse %s, unless its key is allowed",
  async (_what, setUp, key, words) => {
    const { deploy, check, expectUntouched } = await prepare(setUp);
    const message = `${key}: .*${words}.* --allow-mismatch ${key}`;
    expect(await deploy("--allow-mismatch", "name")).toMatchObject({
      code: 2,
      stderr: expect.stringMatching(message),
    });
    await expectUntouched();
    const forced = await deploy("--allow-mismatch", key);
    expect(forced.code, forced.stderr).toBe(0);
    expect(await check()).toEqual({ code: 1, lines: expect.stringMatching(`fail ${message}`) });
  },
);

const passesWith = (level: string) => async (_what, setUp, key, words) => {
  const { deploy, check } = await prepare(setUp);
  const message = `${key}: .*${words}`;
  expect(await deploy()).toMatchObject({ code: 0, stderr: expect.stringMatching(message) });
  expect(await check()).toEqual({ code: 0, lines: expect.stringMatching(`${level} ${message}`) });
};
test.each(WARNED)("deploy and check warn of %s", passesWith("warn"));
test.each(CORRECT)("deploy and check accept %s", passesWith("ok"));

test("an override lasts for one command, and leaves a warning", async () => {
  const { deploy, check } = await prepare(() => payout({ vault: vault18 }));
  const override = ["--allow-mismatch", "name,arguments.token"];
  expect((await deploy(...override)).code).toBe(0);
  expect((await deploy()).code).toBe(2);
  expect(await check(...override)).toEqual({
    code: 0,
    lines: expect.stringContaining("warn arguments.token"),
  });
});

test("a value that the endpoint does not serve is not checked", async () => {
  const limited = await serve(async (request, response) => {
    const { id, method, params } = JSON.parse(await text(request));
    const answer =
      method === "eth_getStorageAt"
        ? { error: { code: -32_601, message: "method not found" } }
        : await askRpc(from.rpcUrl, method, params);
    response.end(JSON.stringify({ ...answer, jsonrpc: "2.0", id }));
  });
  const vault = await proxyOf(vault6, "token()");
  const { deploy } = await prepare(() => payout({ vault }), limited);
  expect((await deploy("--dry-run")).stderr).toContain("source.address: not checked");
});

test("deploy advises funding the guard only after the check", async () => {
  const { deploy } = await prepare(() => payout());
  expect((await deploy()).stderr).toMatch(/bridge check[^]*only after .* fund the guard/);
});
