import assert from "node:assert/strict";
import {
  concat,
  encodeAbiParameters,
  keccak256,
  pad,
  parseAbi,
  parseEventLogs,
  slice,
  toHex,
} from "viem";
import { Chain, makeAccount } from "../lib/adapters/chain.ts";
import { buildAdapters, Crossing } from "../lib/adapters/crossing.ts";
import { HyperlaneCli } from "../lib/adapters/hyperlane-cli.ts";
import { FINALITY } from "../lib/bridge/observer-process.ts";
import type { Scenario } from "../lib/scenario.ts";

const EVENT =
  "Dispatch(address indexed sender, uint32 indexed destination, bytes32 indexed recipient, bytes message)";
const MAILBOX = parseAbi([
  `event ${EVENT}`,
  "function dispatch(uint32, bytes32, bytes) payable returns (bytes32)",
  "function process(bytes metadata, bytes message) payable",
  "function delivered(bytes32 id) view returns (bool)",
]);
const ROUTER = parseAbi([
  "function transferRemote(uint32, bytes32, uint256) payable returns (bytes32)",
  "function totalSupply() view returns (uint256)",
  "function interchainSecurityModule() view returns (address)",
  "function setInterchainSecurityModule(address)",
]);
const FACTORY = parseAbi(["function deploy(address[] modules, uint8 threshold) returns (address)"]);

/** An aggregation's metadata has a range for each module. It asks those whose range does not begin at 0. */
const ASKED = "0x0000001000000010";
const PASSED_OVER = "0x0000000000000000";
const BOTH = concat([ASKED, ASKED]);

export const scenario: Scenario = {
  name: "hyperlane",
  summary:
    "a warp route that Hyperlane's command line has deployed adds Quorate: Hyperlane's relayer delivers a true message once, and neither module alone delivers a forged one",
  short: false,
  forgesRecords: true,
  minutesMax: 25,
  play: async (context) => {
    const { QuorateIsm } = await buildAdapters();
    const [from, to] = await Chain.startTwo(context);
    const cli = await HyperlaneCli.fetch(context, from, to);
    // The route's first verifier is one key, which attests a message by delivering it.
    const relayer = await from.fund(await to.fund());
    const other = { type: "trustedRelayerIsm", relayer: relayer.address };
    const origin = from.at(MAILBOX, (await cli.deployCore(from, other)).mailbox);
    const core = await cli.deployCore(to, other);
    const mailbox = to.at(MAILBOX, core.mailbox);
    const [sender, recipient] = await cli.warp("deploy", other);
    const token = to.at(ROUTER, recipient);
    const supply = () => token.read("totalSupply");
    const payee = pad(makeAccount().address);
    const transfer = async (value: bigint) => {
      const router = from.at(ROUTER, sender, { value });
      const { logs } = await router.write("transferRemote", to.id, payee, value);
      const [{ args, topics }] = parseEventLogs({ abi: MAILBOX, logs });
      return { message: args.message, topics };
    };
    const deliver = (account, message, metadata = BOTH) =>
      mailbox.with({ account }).read("process", metadata, message);

    const crossing = await Crossing.start(context, from, to);
    const path = { origin: from.id, sender, destination: to.id, recipient };
    const ism = await to.deploy(QuorateIsm, ...crossing.consumerArguments, origin.address, path);
    const modules = [await token.read("interchainSecurityModule"), ism.address];
    // This command deploys each module anew. It must fail, and not put another in the adapter's place.
    const described = { type: "staticAggregationIsm", threshold: 2, modules };
    await assert.rejects(cli.warp("apply", described), /opStackIsm/);
    assert.equal(await token.read("interchainSecurityModule"), modules[0]);
    const factory = to.at(FACTORY, core.staticAggregationIsmFactory);
    const aggregation = await factory.read("deploy", modules, 2);
    await factory.write("deploy", modules, 2);
    await token.write("setInterchainSecurityModule", aggregation);
    await cli.warp("apply", aggregation);
    assert.equal(await token.read("interchainSecurityModule"), aggregation);

    const relayerLog = await cli.startRelayer(relayer);
    await crossing.until("Hyperlane's relayer", async () =>
      (await relayerLog()).includes("Starting relayer"),
    );
    // It sees no dispatch before its first poll, and does not say when that was.
    const listening = (await from.height()) + BigInt(FINALITY);
    await crossing.until("its first poll", async () => (await from.height()) > listening);

    await origin.write("dispatch", to.id, pad(recipient), "0x57a9");
    const { message, topics } = await transfer(25n);
    const id = keccak256(message);
    await crossing.until("a refused delivery, since no observer runs", async () =>
      (await relayerLog()).includes(`Failed to relay message ${id}`),
    );
    assert.equal(await supply(), 0n);
    const where = { sender, destination: to.id };
    await crossing.serve({
      source: origin.address,
      consumer: ism,
      settings: { event: EVENT, where },
    });
    await crossing.until("the delivery", () => mailbox.read("delivered", id));
    await assert.rejects(deliver(relayer, message), /already delivered/);
    assert.equal(await supply(), 25n);
    const records = await crossing.recorder.events("Recorded");
    assert.equal(records.length, 1, "a stranger's message was recorded");
    const gas = await crossing.gas("Attested");

    context.say("the other verifier forges a message");
    const forge = (amount: bigint) => concat([slice(message, 0, -32), pad(toHex(amount))]);
    await assert.rejects(deliver(relayer, forge(1_000n)), /!verify/);
    for (const metadata of [concat([ASKED, PASSED_OVER]), concat([PASSED_OVER, ASKED])])
      await assert.rejects(deliver(relayer, forge(1_000n), metadata), /!verify|!threshold/);

    context.say("t stolen keys forge a message");
    const forged = forge(2_000n);
    await crossing.forge(topics, encodeAbiParameters([{ type: "bytes" }], [forged]));
    assert(await ism.read("verify", "0x", forged));
    const thief = await to.fund();
    for (const metadata of [BOTH, concat([ASKED, PASSED_OVER]), concat([PASSED_OVER, ASKED])])
      await assert.rejects(deliver(thief, forged, metadata), /!verify|!threshold/);
    // Both together could, so nothing but the missing verifier has stopped the forgeries.
    await deliver(relayer, forged);

    context.say("the trustees stop, and the owner takes their module out");
    await crossing.stopObservers();
    const stalled = await transfer(5n);
    await assert.rejects(deliver(relayer, stalled.message), /!verify/);
    await cli.warp("apply", other);
    await crossing.until("the stalled message", () =>
      mailbox.read("delivered", keccak256(stalled.message)),
    );
    assert.equal(await supply(), 30n);
    return { problems: [], detail: gas };
  },
};
