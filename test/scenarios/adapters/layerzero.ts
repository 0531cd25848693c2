import assert from "node:assert/strict";
import {
  concat,
  encodeAbiParameters,
  keccak256,
  pad,
  parseAbi,
  parseAbiParameters,
  parseEventLogs,
  slice,
  toEventSelector,
  toFunctionSelector,
} from "viem";
import { Chain } from "../lib/adapters/chain.ts";
import { buildAdapters, Crossing } from "../lib/adapters/crossing.ts";
import {
  DESTINATION_EID,
  deployLayerZero,
  SOURCE_EID,
  verifiersConfig,
} from "../lib/adapters/layerzero-contracts.ts";
import { FINALITY, startObserver } from "../lib/bridge/observer-process.ts";
import type { Hex } from "../lib/json-rpc.ts";
import type { Scenario } from "../lib/scenario.ts";

const EVENT = "JobAssigned(bytes header, bytes32 payloadHash, uint64 confirmations)";
const PACKET_SENT = parseAbi(["event PacketSent(bytes packet, bytes options, address library)"]);
const CONFIRMATIONS = BigInt(FINALITY);

/** The endpoint does not know our errors' names. */
const errorOf = (signature: string): RegExp => new RegExp(toFunctionSelector(signature));

/** A header of 81 bytes, then an id of 32, then the message. */
const partsOf = (packet: Hex) => ({
  header: slice(packet, 0, 81),
  nonce: BigInt(slice(packet, 1, 9)),
  guid: slice(packet, 81, 113),
  message: slice(packet, 113),
  payloadHash: keccak256(slice(packet, 81)),
});

export const scenario: Scenario = {
  name: "layerzero",
  summary:
    "an application on LayerZero's contracts adds Quorate as a required verifier: a true packet is delivered once, and neither verifier alone delivers a forged one",
  short: false,
  forgesRecords: true,
  play: async (context) => {
    const { FreeWorker, Inbox, QuorateDvn, QuorateDvnSource } = await buildAdapters();
    const [from, to] = await Chain.startTwo(context);
    // LayerZero publishes no program for a verifier or an executor, so this scenario makes their calls.
    const worker = (await from.deploy(FreeWorker)).address;
    const other = await to.fund();
    const layerZero = await deployLayerZero([from, to], worker, other.address);
    const { sending, receiving, sendLibrary, receiveLibrary } = layerZero;
    const sender = from.owner.address;
    const inbox = await to.deploy(Inbox, receiving.address);
    const received = async () => (await inbox.events("Received")).map(({ args }) => args.message);

    const requestOf = (message: Hex) => [
      DESTINATION_EID,
      pad(inbox.address),
      message,
      "0x0003",
      false,
    ];
    const send = async (message: Hex): Promise<Hex> => {
      const { logs } = await sending.write("send", requestOf(message), sender);
      return parseEventLogs({ abi: PACKET_SENT, logs })[0].args.packet;
    };
    const attestAsOther = (packet: Hex) => {
      const { header, payloadHash } = partsOf(packet);
      const library = receiveLibrary.with({ account: other });
      return library.write("verify", header, payloadHash, CONFIRMATIONS);
    };
    const execute = (packet: Hex) => {
      const { nonce, guid, message } = partsOf(packet);
      const origin = [SOURCE_EID, pad(sender), nonce];
      return receiving.write("lzReceive", origin, inbox.address, guid, message, "0x");
    };
    const deliver = async (packet: Hex): Promise<void> => {
      const { header, payloadHash } = partsOf(packet);
      await receiveLibrary.write("commitVerification", header, payloadHash);
      await execute(packet);
    };
    const sendWith = (confirmations: number, verifiers: Hex[], account = from.owner) => {
      const config = verifiersConfig(DESTINATION_EID, confirmations, verifiers);
      const endpoint = sending.with({ account });
      return endpoint.write("setConfig", account.address, sendLibrary.address, config);
    };
    const receiveWith = (verifiers: Hex[]) => {
      const config = verifiersConfig(SOURCE_EID, FINALITY, verifiers);
      return receiving.write("setConfig", inbox.address, receiveLibrary.address, config);
    };

    const path = [SOURCE_EID, sender, DESTINATION_EID, inbox.address];
    const source = await from.deploy(QuorateDvnSource, sendLibrary.address, path, CONFIRMATIONS);
    const stranger = await from.fund();
    await sendWith(FINALITY, [source.address], stranger);
    await assert.rejects(
      sending.with({ account: stranger }).write("send", requestOf("0x01"), stranger.address),
      errorOf("ForeignMessage()"),
    );
    await sendWith(FINALITY + 1, [worker, source.address]);
    await assert.rejects(send("0x01"), errorOf("TooManyConfirmations(uint64,uint64)"));
    await sendWith(FINALITY, [worker, source.address]);
    assert.equal((await sending.read("quote", requestOf("0x01"), sender)).nativeFee, 0n);

    const crossing = await Crossing.start(context, from, to);
    const own = [source.address, receiveLibrary.address, path, CONFIRMATIONS];
    const dvn = await to.deploy(QuorateDvn, ...crossing.consumerArguments, ...own);
    await receiveWith([other.address, dvn.address]);
    const service = { source: source.address, consumer: dvn, settings: { event: EVENT } };

    context.say("an observer waits for one block too few");
    const hasty = { event: EVENT, finality: FINALITY - 1 };
    const [node] = crossing.cluster.nodes;
    const route = crossing.routeOf(service);
    const refusal = await startObserver(node, route, [from.anvil.rpcUrl], undefined, hasty).then(
      (observer) => observer.process().exited.then(() => observer.process().logTail()),
      String,
    );
    assert.match(refusal, /vouches for 6 confirmations/);

    const packet = await send("0xc0ffee");
    await attestAsOther(packet);
    await assert.rejects(deliver(packet), /LZ_ULN_Verifying/);
    await crossing.serve(service);
    await crossing.until("the attestation", async () => (await dvn.events("Attested")).length > 0);
    await deliver(packet);
    await assert.rejects(execute(packet), /LZ_PayloadHashNotFound/);
    await attestAsOther(packet);
    await assert.rejects(deliver(packet), /LZ_ULN_Verifying/);
    const gas = await crossing.gas("Attested");

    context.say("each verifier forges the next packet, and the true one still arrives");
    const next = await send("0x02");
    const [theirs, ours] = ["0xbad1", "0xbad2"].map((text) => concat([slice(next, 0, 113), text]));
    await attestAsOther(theirs);
    const { header, payloadHash } = partsOf(ours);
    const types = parseAbiParameters("bytes, bytes32, uint64");
    const job = encodeAbiParameters(types, [header, payloadHash, CONFIRMATIONS]);
    await crossing.forge([toEventSelector(EVENT)], job);
    await attestAsOther(next);
    await crossing.until("the true one", async () => (await dvn.events("Attested")).length === 3);
    for (const forged of [theirs, ours]) await assert.rejects(deliver(forged), /LZ_ULN_Verifying/);
    // Both together could, so nothing but the missing verifier has stopped the forgeries.
    await attestAsOther(ours);
    await receiveLibrary.read("commitVerification", header, payloadHash);
    await deliver(next);

    context.say("the trustees stop, and the owner takes their verifier out");
    await crossing.stopObservers();
    const stalled = await send("0x03");
    await attestAsOther(stalled);
    await assert.rejects(deliver(stalled), /LZ_ULN_Verifying/);
    await receiveWith([other.address]);
    await sendWith(FINALITY, [worker]);
    await deliver(stalled);
    assert.deepEqual(await received(), ["0xc0ffee", "0x02", "0x03"]);
    return { problems: [], detail: gas };
  },
};
