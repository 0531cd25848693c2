import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { mockRecorderAbi, mockRecorderBytecode } from "@quorate/bridge/chain";
import { concat, encodeAbiParameters, pad, parseAbiParameters, toHex, zeroAddress } from "viem";
import { run } from "../../../packages/cli/src/program.ts";
import { recordingTerminal } from "../../../packages/cli/src/testing/test-terminal.ts";
import { Chain, makeAccount } from "../lib/adapters/chain.ts";
import { buildAdapters } from "../lib/adapters/crossing.ts";
import { deployHyperlane } from "../lib/adapters/hyperlane-contracts.ts";
import {
  DESTINATION_EID,
  deployLayerZero,
  deployReceiveLibrary,
  SOURCE_EID,
  verifiersConfig,
} from "../lib/adapters/layerzero-contracts.ts";
import type { Scenario, ScenarioContext } from "../lib/scenario.ts";

const THIRD = 4_242;
const DISPATCH =
  "Dispatch(address indexed sender, uint32 indexed destination, bytes32 indexed recipient, bytes message)";
const ULN_CONFIG = parseAbiParameters("(uint64, uint8, uint8, uint8, address[], address[])");

export const scenario: Scenario = {
  name: "installation",
  summary:
    "on the contracts of Hyperlane, LayerZero and OpenZeppelin, bridge check fails unless the application requires the adapter for every origin",
  short: false,
  play: async (context) => {
    const stage = await setStage(context);
    await onHyperlane(stage);
    await onLayerZero(stage);
    await onGateways(stage);
    return { problems: [], detail: {} };
  },
};

async function setStage(context: ScenarioContext) {
  const [from, to] = await Chain.startTwo(context);
  const recorder = await to.deploy({ abi: mockRecorderAbi, bytecode: mockRecorderBytecode });
  const file = join(context.directory, "bridge.json");
  const save = ({ source, adapter, ...rest }) =>
    writeFileSync(
      file,
      JSON.stringify({
        name: "route",
        cluster: { id: "c", recorder: recorder.address },
        source: { chainId: from.id, startBlock: 0, finality: 2, ...source },
        destination: { chainId: to.id, function: rest.guard ? undefined : "present" },
        deployment: { address: adapter.address, block: 0 },
        ...rest,
      }),
    );
  /** Each expected line is "LEVEL NAME", and may go on with a pattern. No other check may fail. */
  const expectLines = async (what: string, ...expected: string[]) => {
    const terminal = recordingTerminal();
    const endpoints = ["--source-rpc", from.anvil.rpcUrl, "--rpc", to.anvil.rpcUrl];
    // Only the installation is under test, on a stage that would be unsafe for real money.
    const allowed =
      "cluster.recorder,source.finality,guard,guard.owner,checks.deposit,arguments.approvalsRequired";
    const flags = [...endpoints, "--allow-mismatch", allowed, "--json"];
    const code = await run(["bridge", "check", file, ...flags], terminal);
    assert.notEqual(code, 2, terminal.stderr());
    const lines = JSON.parse(terminal.stdout()).checks.map(
      ({ level, name, detail }) => `${level} ${name.replace("installation.", "")} ${detail}`,
    );
    const message = `${what}:\n${lines.join("\n")}`;
    for (const line of expected)
      assert.match(lines.join("\n"), new RegExp(`^${line}`, "mi"), message);
    const failures = (all: string[]) => all.filter((line) => line.startsWith("fail")).length;
    assert.equal(failures(lines), failures(expected), message);
    assert.equal(code, failures(expected) === 0 ? 0 : 1, message);
    context.say(what);
  };
  const consumerArguments = [recorder.address, "c", BigInt(from.id)];
  return { from, to, built: await buildAdapters(), recorder, consumerArguments, save, expectLines };
}

async function onHyperlane({ from, to, built, consumerArguments, save, expectLines }) {
  const make = async (chain, factoryName, ...args) => {
    const factory = await deployHyperlane(chain, factoryName);
    const address = await factory.read("deploy", ...args);
    await factory.write("deploy", ...args);
    return address;
  };
  const deployCore = async (chain) => {
    const validators = [makeAccount().address];
    const multisig = await make(chain, "StaticMessageIdMultisigIsmFactory", validators, 1);
    const mailbox = await deployHyperlane(chain, "Mailbox", chain.id);
    const hook = (await deployHyperlane(chain, "MerkleTreeHook", mailbox.address)).address;
    await mailbox.write("initialize", chain.owner.address, multisig, hook, hook);
    const router = await deployHyperlane(chain, "TestRouter", mailbox.address);
    return { multisig, mailbox: mailbox.address, router };
  };
  const [a, { multisig, mailbox, router }] = [await deployCore(from), await deployCore(to)];
  await a.router.write("enrollRemoteRouter", to.id, pad(router.address));
  await router.write("enrollRemoteRouter", from.id, pad(a.router.address));
  const sender = a.router.address;
  const path = { origin: from.id, sender, destination: to.id, recipient: router.address };
  const adapterOf = (origin) =>
    to.deploy(built.QuorateIsm, ...consumerArguments, a.mailbox, { ...path, origin });
  const adapter = await adapterOf(from.id);
  const source = { address: a.mailbox, event: DISPATCH, where: { sender, destination: to.id } };
  save({ source, adapter, arguments: { path } });

  const module = async (name, ...args) => (await deployHyperlane(to, name, ...args)).address;
  const aggregate = (needed, ...modules) =>
    make(to, "StaticAggregationIsmFactory", modules, needed);
  const withModule = async (what, address, ...lines) => {
    await router.write("setInterchainSecurityModule", address);
    await expectLines(`Hyperlane, ${what}`, ...lines);
  };
  const own = adapter.address;
  const both = await aggregate(2, await module("DefaultIsm", mailbox), own);
  const pausable = await module("PausableIsm", to.owner.address);
  const limit = await module("RateLimitedIsm", mailbox, 86_400n, 86_400n, router.address);
  const timelock = await module("TimelockRouter", mailbox, 60);
  await withModule("the default module", zeroAddress, "fail required");
  await withModule("both", both, "ok required", "ok verifiers", "ok origins", "warn reverse");
  for (const empty of [zeroAddress, makeAccount().address])
    await withModule(
      "a module without code",
      await aggregate(2, empty, own),
      "fail required .* no code",
    );

  await a.router.write("dispatch", to.id, "0x01");
  const block = Number(await from.height());
  save({ source: { ...source, startBlock: block + 1 }, adapter, arguments: { path } });
  await withModule("a message before startBlock", both, `warn backlog .* in block ${block}$`);
  save({ source: { ...source, startBlock: block }, adapter, arguments: { path } });
  await expectLines("Hyperlane, a message in startBlock", "ok backlog");

  await withModule("a frozen default", await aggregate(2, multisig, own), "warn defaults");
  await withModule("either", await aggregate(1, multisig, own), "fail required", "fail verifiers");
  await withModule("the adapter alone", own, "ok required", "fail verifiers");
  await withModule(
    "beside a pause and a limit",
    await aggregate(3, pausable, limit, own),
    "fail verifiers",
  );
  await withModule(
    "beside a timelock",
    await aggregate(2, timelock, own),
    "warn verifiers not checked",
  );
  await withModule(
    "two of three",
    await aggregate(2, multisig, pausable, own),
    "fail required",
    "fail verifiers",
  );
  await withModule(
    "only small amounts",
    await module("AmountRoutingIsm", both, multisig, 100n),
    "fail required",
  );

  await router.write("enrollRemoteRouter", THIRD, pad(sender));
  const routing = (...modules) =>
    make(
      to,
      "DomainRoutingIsmFactory",
      to.owner.address,
      [from.id, THIRD].slice(0, modules.length),
      modules,
    );
  const third = await aggregate(2, multisig, (await adapterOf(THIRD)).address);
  await withModule(
    "an uncovered origin",
    await routing(both, multisig),
    `fail origins .* ${THIRD} `,
  );
  await withModule("two adapters", await routing(both, third), `ok origins .* ${THIRD}$`);
  await withModule(
    "one adapter for two origins",
    both,
    `warn origins .* ${THIRD}, but can receive no`,
  );
  await withModule(
    "an origin without a module",
    await routing(both),
    `warn origins .* ${THIRD}, but`,
  );
  await withModule("swapped adapters", await routing(third, both), "fail required .* another path");
}

async function onLayerZero({ from, to, built, consumerArguments, save, expectLines }) {
  const worker = (await from.deploy(built.FreeWorker)).address;
  const other = (await to.deploy(built.FreeWorker)).address;
  const { sending, receiving, sendLibrary, receiveLibrary } = await deployLayerZero(
    [from, to],
    worker,
    other,
  );
  const outbox = await from.deploy(built.PeeredInbox, sending.address);
  const inbox = await to.deploy(built.PeeredInbox, receiving.address);
  await outbox.write("setPeer", DESTINATION_EID, pad(inbox.address));
  await inbox.write("setPeer", SOURCE_EID, pad(outbox.address));
  const path = {
    origin: SOURCE_EID,
    sender: outbox.address,
    destination: DESTINATION_EID,
    recipient: inbox.address,
  };
  const half = await from.deploy(built.QuorateDvnSource, sendLibrary.address, path, 2n);
  const library = receiveLibrary.address;
  const adapter = await to.deploy(
    built.QuorateRepeatableDvn,
    ...consumerArguments,
    half.address,
    library,
    path,
    2n,
  );
  const source = { address: half.address, event: "JobAssigned(bytes,bytes32,uint64)" };
  save({ source, adapter, arguments: { receiveLibrary: library, path, confirmationsMax: 2 } });

  const own = adapter.address;
  const sorted = (list) => list.map((address) => address.toLowerCase()).toSorted();
  const sendWith = (confirmations, dvns) =>
    sending.write(
      "setConfig",
      outbox.address,
      sendLibrary.address,
      verifiersConfig(DESTINATION_EID, confirmations, dvns),
    );
  const withDvns = async (
    what,
    { confirmations = 2n, required = [], optional = [], needed = 0 },
    ...lines
  ) => {
    // 255 stands for none, and 0 for the default.
    const counts = [required.length || 255, optional.length || 255, needed];
    const config = encodeAbiParameters(ULN_CONFIG, [
      [confirmations, ...counts, sorted(required), sorted(optional)],
    ]);
    await receiving.write("setConfig", inbox.address, library, [[SOURCE_EID, 2, config]]);
    await expectLines(`LayerZero, ${what}`, ...lines);
  };
  await expectLines(
    "LayerZero, the defaults",
    "fail required",
    "fail jobs",
    "warn defaults .* send",
    "warn defaults .* receive",
  );
  await sendWith(3, [worker, half.address]);
  await withDvns(
    "too many confirmations",
    { confirmations: 3n, required: [other, own] },
    "fail required .* 2 of 3 confirmations",
    "fail jobs .* reverts",
  );
  await sendWith(1, [worker, half.address]);
  await withDvns("too few confirmations", { required: [other, own] }, "fail match .* sent with 1 ");
  await sendWith(2, [half.address]);
  await expectLines("LayerZero, only the source half", "fail match .* a job is 0,");
  await sendWith(2, [worker, half.address]);
  await withDvns(
    "a DVN without code",
    { required: [makeAccount().address, own] },
    "warn verifiers .* no code",
  );
  await withDvns("the adapter alone", { required: [own] }, "ok required", "fail verifiers");
  await withDvns(
    "optional",
    { required: [other], optional: [own, makeAccount().address], needed: 1 },
    "fail required",
  );
  await withDvns(
    "two of two optional",
    { optional: [own, other], needed: 2 },
    "ok required",
    "ok verifiers",
  );
  await withDvns(
    "both",
    { required: [other, own] },
    "ok required",
    "ok verifiers",
    "ok origins",
    "ok jobs",
    "ok match",
    "ok channel",
  );

  const defaults = (eid) => [[eid, [1n, 1, 0, 0, [other], []]]];
  await receiveLibrary.write("setDefaultUlnConfigs", defaults(THIRD));
  await receiving.write("setDefaultReceiveLibrary", THIRD, library, 0n);
  await inbox.write("setPeer", THIRD, pad(worker));
  await expectLines("LayerZero, an uncovered peer", `fail origins .* ${THIRD} `);
  await inbox.write("setPeer", THIRD, pad("0x00"));
  await expectLines("LayerZero, a removed peer", "ok origins");

  const previous = await deployReceiveLibrary(to, receiving);
  await previous.write("setDefaultUlnConfigs", defaults(SOURCE_EID));
  await receiving.write("registerLibrary", previous.address);
  await receiving.write("setReceiveLibrary", inbox.address, SOURCE_EID, previous.address, 0n);
  await expectLines("LayerZero, another library", "fail required");
  await receiving.write("setReceiveLibrary", inbox.address, SOURCE_EID, library, 1_000n);
  await expectLines("LayerZero, that library's grace period", "fail required");
  await receiving.write(
    "setReceiveLibraryTimeout",
    inbox.address,
    SOURCE_EID,
    previous.address,
    0n,
  );
  await outbox.write("send", DESTINATION_EID);
  await expectLines("LayerZero, a packet that waits", "ok required", "warn channel nonce 1 ");
}

async function onGateways({ from, to, built, recorder, save, expectLines }) {
  const on = (id, address) => concat(["0x0001000002", toHex(id, { size: 2 }), "0x14", address]);
  const [remote, token] = [await from.deploy(built.Token, 0n), await to.deploy(built.Token, 0n)];
  const guardian = (await to.fund()).address;
  const deployGateway = async (chain, sourceChainId, source, bridge, remoteBridge) => {
    const { address } =
      chain === to
        ? recorder
        : await chain.deploy({ abi: mockRecorderAbi, bytecode: mockRecorderBytecode });
    const settings = {
      recorder: address,
      clusterId: "c",
      sourceChainId: BigInt(sourceChainId),
      source,
      firstSourceBlock: 0n,
      owner: recorder.address,
      guardians: [guardian],
      delaySeconds: 86_400,
      allowances: [{ asset: bridge, capacity: 100n, refillSeconds: 86_400 }],
    };
    return await chain.deploy(built.QuorateGateway, settings, {
      bridge,
      remoteBridge,
      token: bridge,
      leastAmount: 1n,
    });
  };
  const back = await deployGateway(
    from,
    to.id,
    await to.nextAddress(),
    remote.address,
    token.address,
  );
  const adapter = await deployGateway(to, from.id, back.address, token.address, remote.address);
  const allowances = [{ asset: token.address, capacity: "100 units", refill: "24h" }];
  save({
    source: {
      address: back.address,
      event: "MessageSent(bytes32,bytes,bytes,bytes,uint256,bytes[])",
    },
    adapter,
    guard: {
      owner: recorder.address,
      delay: "24h",
      mints: true,
      guardians: { anna: guardian },
      allowances,
    },
    arguments: { bridge: token.address, remoteBridge: remote.address },
  });

  const foreign = (await to.deploy(built.FreeWorker)).address;
  const withLink = async (what, gateway, counterpart, ...lines) => {
    await token.write("link", gateway, counterpart);
    await expectLines(`ERC-7786, ${what}`, ...lines);
  };
  const counterpart = on(from.id, remote.address);
  await expectLines("ERC-7786, no link", "fail required .* not linked");
  await withLink("another gateway", foreign, counterpart, "fail required .* without the adapter");
  await withLink(
    "another counterpart",
    adapter.address,
    on(from.id, foreign),
    "fail required .* remoteBridge",
  );
  await remote.write("link", back.address, on(to.id, token.address));
  await withLink(
    "both links",
    adapter.address,
    counterpart,
    "ok required",
    "ok origins",
    "ok reverse",
  );
  await withLink("a third chain", foreign, on(THIRD, foreign), `fail origins .* ${THIRD} `);
}
