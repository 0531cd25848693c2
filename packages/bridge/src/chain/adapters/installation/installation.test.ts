// The views are scripted here. The scenario `installation` runs the same judgement on the bridges' own contracts.

import { SILENT } from "@quorate/core/ports";
import { realClock } from "@quorate/testkit";
import {
  decodeAbiParameters,
  encodeAbiParameters,
  keccak256,
  pad,
  parseAbiItem,
  parseAbiParameters,
  slice,
  toEventSelector,
  toFunctionSelector,
  toHex,
  zeroAddress,
} from "viem";
import { describe, expect, test } from "vitest";
import { AgreedChain } from "../../../../../evm/src/calls/agreed-chain.ts";
import { refusal, serve } from "../../../../../evm/src/testing/scripted-rpc.ts";
import { DISPATCH_TOPIC, JOB_TOPIC } from "../open-adapter.ts";
import { encodeWords } from "../views.ts";
import { judgeBacklog } from "./backlog.ts";
import { judgeMatch } from "./both-halves.ts";
import { LINK_REGISTERED } from "./gateway.ts";
import { Installation } from "./installation.ts";
import { PEER_SET } from "./layerzero.ts";

const [ORIGIN, HERE, THIRD] = [7, 8, 4_242];
const HASH = pad("0x01");
const NO_CODE = `0x${"ee".repeat(20)}`;
const contracts = new Map();

/** Each key declares a view. Its value is the list of results, or a function that returns one. */
function contract(views = {}) {
  const address = toHex(2n ** 128n + BigInt(contracts.size), { size: 20 });
  contracts.set(address, views);
  return address;
}
const change = (address, views) => Object.assign(contracts.get(address), views);

function call({ params: [{ to, data }] }) {
  for (const [declaration, answer] of Object.entries(contracts.get(to) ?? {})) {
    const view = parseAbiItem(`function ${declaration}`);
    if (!data.startsWith(toFunctionSelector(view))) continue;
    const args = () => (data.length > 10 ? decodeAbiParameters(view.inputs, slice(data, 4)) : []);
    const results = typeof answer === "function" ? answer(...args()) : answer;
    if (results !== undefined) return encodeAbiParameters(view.outputs, results);
  }
  return refusal("execution reverted", 3);
}

async function open(address, ...scripts) {
  const block = {
    number: "0x3e8",
    hash: HASH,
    parentHash: HASH,
    timestamp: "0x1",
    baseFeePerGas: "0x1",
  };
  const usual = {
    eth_chainId: "0x1",
    eth_blockNumber: block.number,
    eth_getCode: ({ params: [at] }) => (contracts.has(at) ? "0x00" : "0x"),
    eth_getBlockByNumber: block,
    eth_call: call,
  };
  const endpoints = await Promise.all(
    (scripts.length > 0 ? scripts : [{}]).map((own) => serve(own, usual)),
  );
  const settings = { rpcUrls: endpoints.map(({ url }) => url), chainId: 1, timeoutMs: 20_000 };
  const chain = new AgreedChain(settings, { clock: realClock, logger: SILENT }, "majority");
  const installation = new Installation(chain, address);
  const ends = { source: { chain, address }, destination: { chain, address } };
  const linesOf = (findings) =>
    findings
      .map(({ level, name, detail }) => `${level} ${name.split(".")[1]}: ${detail}`)
      .join("\n");
  return {
    endpoint: endpoints[0],
    match: async () => linesOf([await judgeMatch(ends, {})]),
    backlog: async (startBlock) => linesOf([await judgeBacklog(ends, startBlock, {})]),
    receiving: async () => linesOf(await installation.judgeReceiving({})),
    sending: async () => linesOf(await installation.judgeSending({})),
  };
}

const SENDER = contract();
const pathOf = (recipient, origin = ORIGIN) => ({
  "path() returns (uint32, address, uint32, address)": [origin, SENDER, HERE, recipient],
});
const RECORDER = { "recorder() returns (address)": [contract()] };

describe("Hyperlane", () => {
  const module = (type, views) => contract({ "moduleType() returns (uint8)": [type], ...views });
  const multisig = module(5);
  const defaultModule = module(5);
  const noop = module(6, { "verify(bytes, bytes) returns (bool)": [true] });
  const custom = module(6);
  const all = (needed, ...modules) =>
    module(2, { "modulesAndThreshold(bytes) returns (address[], uint8)": [modules, needed] });
  const routeTo = (next, views) =>
    module(1, { "route(bytes) returns (address)": [next], ...views });
  const byOrigin = (modules) =>
    module(1, {
      "module(uint32) returns (address)": (origin) => modules[origin] && [modules[origin]],
      "route(bytes) returns (address)": (message) => {
        const next = modules[Number(slice(message, 5, 9))];
        return next && [next];
      },
      "domains() returns (uint256[])": [Object.keys(modules).map(BigInt)],
    });

  /** @param moduleOf is given a function that makes the application's adapter for an origin */
  function install(moduleOf, domains = [ORIGIN]) {
    const application = contract({
      "routers(uint32) returns (bytes32)": [pad(SENDER)],
      "domains() returns (uint32[])": domains && [domains],
    });
    const adapterOf = (origin) =>
      module(6, {
        ...pathOf(application, origin),
        ...RECORDER,
        "sourceEvent() returns (bytes32)": [DISPATCH_TOPIC],
      });
    const own = adapterOf(ORIGIN);
    const mailbox = contract({
      "recipientIsm(address) returns (address)": [moduleOf(own, adapterOf)],
      "defaultIsm() returns (address)": [defaultModule],
    });
    change(application, { "mailbox() returns (address)": [mailbox] });
    return { own, application, mailbox };
  }
  const judge = async (...args) => (await open(install(...args).own)).receiving();
  const amounts = (lower, upper) =>
    routeTo(lower, { "lower() returns (address)": [lower], "upper() returns (address)": [upper] });

  test.each([
    ["both verifiers", (own) => all(2, multisig, own), "ok", "ok"],
    ["nested aggregations", (own) => all(2, all(1, multisig, noop), own), "ok", "fail"],
    ["no adapter", () => multisig, "fail", "ok"],
    ["a threshold of 1", (own) => all(1, multisig, own), "fail", "fail"],
    ["the adapter alone", (own) => own, "ok", "fail"],
    ["the adapter twice", (own) => all(2, own, own), "ok", "fail"],
    ["two adapters of one cluster", (own, other) => all(2, own, other(ORIGIN)), "ok", "fail"],
    ["a module that verifies nothing", (own) => all(2, noop, own), "ok", "fail"],
    ["an unknown module beside it", (own) => all(2, custom, own), "ok", "unknown"],
    ["an unknown module instead", () => custom, "unknown", "unknown"],
    ["an unknown router", (own) => routeTo(all(2, multisig, own)), "unknown", "unknown"],
    ["only small amounts", (own) => amounts(all(2, multisig, own), multisig), "fail", "ok"],
  ])("%s", async (_what, moduleOf, required, verifiers) => {
    expect(await judge(moduleOf)).toMatch(
      new RegExp(`^${required} required.*\n${verifiers} verifiers`),
    );
  });

  test.each([
    ["bypasses the adapter", () => multisig, `fail origins: .* from ${THIRD} without`],
    ["has its own adapter", (other) => all(2, multisig, other(THIRD)), `ok origins: .*${THIRD}`],
    ["has the wrong adapter", (other) => other(ORIGIN), `warn origins: .*${THIRD}, but`],
    ["has a module without code", () => NO_CODE, `warn origins: .*${THIRD}, but`],
    ["has no module", () => undefined, `warn origins: .*${THIRD}, but`],
    ["has an unknown module", () => custom, `unknown origins: .*${THIRD} can't`],
  ])("another origin that %s", async (_what, thirdOf, line) => {
    const moduleOf = (own, other) =>
      byOrigin({ [ORIGIN]: all(2, multisig, own), [THIRD]: thirdOf(other) });
    expect(await judge(moduleOf, [ORIGIN, THIRD])).toMatch(new RegExp(`^ok required[^]*${line}`));
  });

  test.each([zeroAddress, NO_CODE])("the module %s refuses every message", async (empty) => {
    expect(await judge((own) => all(2, empty, own))).toMatch(/^fail required: .* has no code/);
    expect(await judge((own) => all(2, all(1, empty, multisig), own))).toMatch(/^ok required/);
  });

  describe("the messages before startBlock", () => {
    const idOf = (block) => keccak256(toHex(block, { size: 2 }));
    /** Each of the blocks has one message. */
    async function backlogOf({ blocks, undelivered = [], attested = [], rangeMax = Infinity }) {
      const { own, application, mailbox } = install((adapter) => adapter);
      const isAmong = (some, id) => some.map(idOf).includes(id);
      change(mailbox, { "delivered(bytes32) returns (bool)": (id) => [!isAmong(undelivered, id)] });
      change(own, { "isAttested(bytes32) returns (bool)": (id) => [isAmong(attested, id)] });
      const logOf = (block) => ({
        address: own,
        topics: [DISPATCH_TOPIC, pad(SENDER), pad(toHex(HERE)), pad(application)],
        data: encodeAbiParameters(parseAbiParameters("bytes"), [toHex(block, { size: 2 })]),
        blockNumber: toHex(block),
        transactionHash: idOf(block),
      });
      const eth_getLogs = ({ params: [{ fromBlock, toBlock }] }) =>
        toBlock - fromBlock < rangeMax
          ? blocks.filter((block) => block >= fromBlock && block <= toBlock).map(logOf)
          : refusal("block range is too wide");
      return await (await open(own, { eth_getLogs })).backlog(900);
    }
    const many = Array.from({ length: 201 }, (_, index) => index + 1);

    test.each([
      ["are delivered", { blocks: [5, 900], undelivered: [900] }, /^ok/],
      ["wait", { blocks: [5, 6, 899], undelivered: [6, 899] }, /^warn.* 2, .* block 6$/],
      ["are attested", { blocks: [5], undelivered: [5], attested: [5] }, /^ok/],
      ["are too many", { blocks: many, undelivered: [1] }, /^unknown.* newest 200/],
      ["are out of reach", { blocks: [5], undelivered: [5], rangeMax: 10 }, /^unknown.* limit/],
    ])("%s", async (_what, history, line) => {
      expect(await backlogOf(history)).toMatch(line);
    });
  });

  test("an aggregation that has frozen the default module gets a warning", async () => {
    expect(await judge((own) => all(2, defaultModule, own))).toContain("warn defaults");
    expect(await judge((own) => all(2, multisig, own))).not.toContain("defaults");
  });

  test("a recipient that lists no origins is not called covered", async () => {
    const { own, application } = install((adapter) => adapter);
    change(application, { "domains() returns (uint32[])": undefined });
    expect(await (await open(own)).receiving()).toContain("unknown origins");
  });

  test("a router that was replaced after the installation is noticed", async () => {
    const { own, application } = install((adapter) => all(2, multisig, adapter));
    change(application, { "routers(uint32) returns (bytes32)": [pad(multisig)] });
    expect(await (await open(own)).receiving()).toMatch(
      /^fail required: .* can receive no message/,
    );
  });

  test("modules that name each other end the walk", async () => {
    const loop = all(1);
    change(loop, {
      "modulesAndThreshold(bytes) returns (address[], uint8)": [Array(9).fill(loop), 1],
    });
    const { receiving, endpoint } = await open(install(() => loop).own);
    await expect(receiving()).rejects.toThrow("verification rules takes over");
    expect(endpoint.count("eth_call")).toBeLessThan(10);
  });

  test("one endpoint of three can't hide that the adapter is gone", async () => {
    const { own } = install(() => multisig);
    const selector = toFunctionSelector("recipientIsm(address)");
    const lying = {
      eth_call: ({ params }) => (params[0].data.startsWith(selector) ? pad(own) : undefined),
    };
    expect(await (await open(own, lying, {}, {})).receiving()).toMatch(/^fail required/);
    await expect((await open(own, lying, {})).receiving()).rejects.toThrow("agree on");
  });
});

describe("LayerZero", () => {
  const CONFIG =
    "getUlnConfig(address, uint32) returns ((uint64, uint8, uint8, uint8, address[], address[]))";
  const [first, second] = [contract(), contract()];
  const listing = (required, optional = [], needed = 0, confirmations = 15n) => [
    [confirmations, required.length, optional.length, needed, required, optional],
  ];
  const peerSet = (address, origin) => ({
    address,
    topics: [PEER_SET.topic],
    data: encodeWords([origin, SENDER]),
    blockNumber: "0x5",
    transactionHash: pad(toHex(origin)),
  });

  /** Both halves, as if they were on one chain. Another origin has the default DVN. */
  function install(listingOf, sendListingOf = listingOf) {
    const library = contract();
    const endpoint = contract({
      "eid() returns (uint32)": [HERE],
      "isRegisteredLibrary(address) returns (bool)": [true],
      "getReceiveLibrary(address, uint32) returns (address, bool)": [library, false],
      "getSendLibrary(address, uint32) returns (address)": [library],
    });
    const views = {
      "endpoint() returns (address)": [endpoint],
      "peers(uint32) returns (bytes32)": [pad(SENDER)],
    };
    const application = contract(views);
    change(SENDER, views);
    const own = contract({
      ...pathOf(application),
      ...RECORDER,
      "sourceEvent() returns (bytes32)": [JOB_TOPIC],
      "receiveLibrary() returns (address)": [library],
      "sendLibrary() returns (address)": [library],
      "confirmationsMax() returns (uint64)": [15n],
    });
    change(library, {
      [CONFIG]: (_app, eid) =>
        eid === THIRD ? listing([first]) : (eid === HERE ? sendListingOf : listingOf)(own),
    });
    const peers = [ORIGIN];
    const eth_getLogs = ({ params: [{ fromBlock }] }) =>
      Number(fromBlock) > 5 ? [] : peers.map((origin) => peerSet(application, origin));
    return { own, endpoint, peers, logs: { eth_getLogs } };
  }

  test.each([
    [
      "both required",
      (own) => listing([first, own]),
      "ok required.*\nok verifiers.*\nok origins",
      "ok",
    ],
    [
      "a DVN without code",
      (own) => listing([NO_CODE, own]),
      "ok required.*\nwarn verifiers",
      "fail",
    ],
    ["not listed", () => listing([first]), "fail required", "fail"],
    ["alone", (own) => listing([own]), "ok required.*\nfail verifiers", "ok"],
    ["one of two optional", (own) => listing([first], [second, own], 1), "fail required", "ok"],
    [
      "two of two optional",
      (own) => listing([], [first, own], 2),
      "ok required.*\nok verifiers",
      "ok",
    ],
    [
      "too many confirmations",
      (own) => listing([first, own], [], 0, 16n),
      "fail required.* 15 of 16",
      "fail",
    ],
  ])("%s", async (_what, listingOf, receiving, jobs) => {
    const { own, logs } = install(listingOf);
    const judge = await open(own, logs);
    expect(await judge.receiving()).toMatch(new RegExp(`^${receiving}`));
    expect(await judge.sending()).toMatch(new RegExp(`^${jobs} jobs`));
  });

  const both = (own) => listing([first, own]);
  test.each([
    ["the same on both chains", both, both, "ok"],
    ["fewer confirmations", (own) => listing([first, own], [], 0, 5n), both, "fail"],
    ["more confirmations", both, (own) => listing([first, own], [], 0, 5n), "ok"],
    ["only the source half", (own) => listing([own]), both, "fail"],
    ["the source half in place of a DVN", both, () => listing([first, second]), "fail"],
    ["the source half before the adapter is required", both, () => listing([first]), "ok"],
    ["an optional DVN", (own) => listing([own], [first], 1), both, "ok"],
    ["one of two optional DVNs", both, (own) => listing([own], [first, second], 1), "ok"],
    ["too few for the threshold", both, (own) => listing([own], [first, second], 2), "fail"],
    ["a DVN that counts twice", both, (own) => listing([first, own], [first, second], 1), "ok"],
  ])("sending with %s", async (_what, sendListingOf, listingOf, level) => {
    const { match } = await open(install(listingOf, sendListingOf).own);
    expect(await match()).toMatch(new RegExp(`^${level} match`));
  });

  test("another send library assigns no jobs, and an old receive library counts during its grace period", async () => {
    const { own, endpoint, logs } = install((adapter) => listing([first, adapter]));
    const old = contract({ [CONFIG]: listing([first]) });
    const judge = await open(own, logs);
    const validity = "isValidReceiveLibrary(address, uint32, address) returns (bool)";
    change(endpoint, {
      "getSendLibrary(address, uint32) returns (address)": [old],
      "receiveLibraryTimeout(address, uint32) returns (address, uint256)": [old, 2_000n],
      [validity]: [true],
    });
    expect(await judge.sending()).toMatch(/^fail jobs: .* sends through/);
    expect(await judge.receiving()).toMatch(/^fail required/);
    change(endpoint, { [validity]: [false] });
    expect(await judge.receiving()).toMatch(/^ok required/);
  });

  test("old blocks are searched again after the head has gone back", async () => {
    const { own, peers, logs } = install((adapter) => listing([first, adapter]));
    const head = { number: "0xbb8", hash: HASH, parentHash: HASH, timestamp: "0x1" };
    const eth_getBlockByNumber = () => ({ ...head, baseFeePerGas: "0x1" });
    const { receiving } = await open(own, { ...logs, eth_getBlockByNumber });
    expect(await receiving()).toMatch(/ok origins/);
    head.number = "0x3e8";
    peers.push(THIRD);
    expect(await receiving()).toMatch(new RegExp(`fail origins: .* ${THIRD} `));
  });

  test("a peer is remembered, and old blocks are not searched again", async () => {
    const { own, peers, logs } = install((adapter) => listing([first, adapter]));
    peers.push(THIRD);
    const { receiving, endpoint } = await open(own, logs);
    for (const _ of [1, 2])
      expect(await receiving()).toMatch(new RegExp(`fail origins: .* ${THIRD} `));
    const searches = endpoint.seen.filter(({ method }) => method === "eth_getLogs");
    expect(searches.map(({ params }) => Number(params[0].fromBlock) > 0)).toEqual([false, true]);
  });

  test.each([
    ["refuses eth_getLogs", () => refusal("method not found", -32_601)],
    ["lists nothing", () => []],
    [
      "serves ten blocks at a time",
      ({ params: [{ fromBlock, toBlock }] }) =>
        toBlock - fromBlock < 10 ? [] : refusal("block range is too wide"),
    ],
  ])("the peers are not checked if the endpoint %s", async (_what, eth_getLogs) => {
    const { own } = install((adapter) => listing([first, adapter]));
    const { receiving } = await open(own, { eth_getLogs });
    expect(await receiving()).toMatch(/^ok required[^]*unknown origins/);
  });
});

describe("ERC-7786", () => {
  const linkOf = (chain, address = SENDER) => `0x00010000${chain}14${address.slice(2)}`;
  const [OWN_CHAIN, THIRD_CHAIN] = ["0107", "021092"];
  const foreign = contract();

  /** @param linksOf gives each link as a gateway and a counterpart */
  async function judge(linksOf) {
    const bridge = contract();
    const own = contract({
      ...RECORDER,
      "sourceEvent() returns (bytes32)": [
        toEventSelector("MessageSent(bytes32,bytes,bytes,bytes,uint256,bytes[])"),
      ],
      "sourceChainId() returns (uint256)": [BigInt(ORIGIN)],
      "bridge() returns (address)": [bridge],
      "remoteBridge() returns (address)": [SENDER],
    });
    const links = linksOf(own);
    change(bridge, {
      "getLink(bytes) returns (address, bytes)": (chain) =>
        links.find(([, counterpart]) => counterpart.startsWith(chain.slice(0, -2))) ?? [
          zeroAddress,
          "0x",
        ],
    });
    const eth_getLogs = links.map((link, index) => ({
      address: bridge,
      topics: [LINK_REGISTERED.topic],
      data: encodeAbiParameters(parseAbiParameters("address, bytes"), link),
      blockNumber: "0x5",
      transactionHash: pad(toHex(index)),
    }));
    return await (await open(own, { eth_getLogs })).receiving();
  }

  test.each([
    ["the gateway's link", (own) => [[own, linkOf(OWN_CHAIN)]], "^ok required.*\nok origins"],
    ["no link", () => [], "^fail required.* not linked"],
    [
      "another gateway",
      () => [[foreign, linkOf(OWN_CHAIN)]],
      "^fail required.* without the adapter",
    ],
    [
      "another counterpart",
      (own) => [[own, linkOf(OWN_CHAIN, foreign)]],
      "^fail required.* remoteBridge",
    ],
    [
      "a third chain",
      (own) => [
        [own, linkOf(OWN_CHAIN)],
        [foreign, linkOf(THIRD_CHAIN)],
      ],
      `fail origins.* ${THIRD} `,
    ],
    [
      "a chain of another type",
      (own) => [
        [own, linkOf(OWN_CHAIN)],
        [foreign, "0x0001000201aa01bb"],
      ],
      "fail origins.* 0x0001000201aa ",
    ],
  ])("%s", async (_what, linksOf, lines) => {
    expect(await judge(linksOf)).toMatch(new RegExp(lines));
  });
});

test("another consumer has no installation", async () => {
  const { receiving, sending } = await open(contract(RECORDER));
  expect([await receiving(), await sending()]).toEqual(["", ""]);
});
