import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  attemptIdOf,
  logHashOf,
  logKeyOf,
  mockRecorderAbi,
  mockRecorderBytecode,
} from "@quorate/bridge/chain";
import { keccak256, pad, parseAbi, parseEventLogs, slice } from "viem";
import { run } from "../../../../packages/cli/src/program.ts";
import { recordingTerminal } from "../../../../packages/cli/src/testing/test-terminal.ts";
import { jsonRpc } from "../json-rpc.ts";
import type { ScenarioContext } from "../scenario.ts";
import { Chain } from "./chain.ts";
import { buildAdapters } from "./crossing.ts";
import {
  DESTINATION_EID,
  deployLayerZero,
  SOURCE_EID,
  verifiersConfig,
} from "./layerzero-contracts.ts";

export const CONFIRMATIONS = 2;
const PACKET_SENT = parseAbi(["event PacketSent(bytes packet, bytes options, address library)"]);

async function quorate(...argv: string[]) {
  const terminal = recordingTerminal();
  const code = await run(argv, terminal);
  return { code, stdout: terminal.stdout(), text: `${terminal.stdout()}\n${terminal.stderr()}` };
}

/** An application on LayerZero's contracts, and a bridge file for it. A mock recorder replaces the trustees. */
export async function setChannelStage(context: ScenarioContext) {
  const built = await buildAdapters();
  const [from, to] = await Chain.startTwo(context);
  const worker = (await from.deploy(built.FreeWorker)).address;
  const other = await to.fund();
  const layerZero = await deployLayerZero([from, to], worker, other.address);
  const { sending, receiving, sendLibrary, receiveLibrary } = layerZero;
  const inbox = await to.deploy(built.Inbox, receiving.address);
  const recorder = await to.deploy({ abi: mockRecorderAbi, bytecode: mockRecorderBytecode });
  const sender = from.owner.address;
  const save = (name, content) => {
    const file = join(context.directory, name);
    writeFileSync(file, typeof content === "string" ? content : JSON.stringify(content), {
      mode: 0o600,
    });
    return file;
  };
  const key = save("payer.key", (await from.fund(await to.fund())).privateKey);
  const file = save("bridge.json", {
    name: "packets",
    source: { chainId: from.id, finality: CONFIRMATIONS },
    destination: { chainId: to.id, function: "present" },
    cluster: { id: "c", recorder: recorder.address },
    arguments: {
      receiveLibrary: receiveLibrary.address,
      path: { origin: SOURCE_EID, sender, destination: DESTINATION_EID, recipient: inbox.address },
      confirmationsMax: CONFIRMATIONS,
    },
  });
  const bridge = () => JSON.parse(readFileSync(file, "utf8"));
  const route = () => ({
    sourceChainId: from.id,
    source: bridge().source.address.toLowerCase(),
    destinationChainId: to.id,
    consumer: bridge().deployment.address.toLowerCase(),
  });
  const relaySettings = () => ({
    source: { ...bridge().source, rpcUrls: [from.anvil.rpcUrl] },
    destination: {
      ...bridge().destination,
      consumer: route().consumer,
      rpcUrls: [to.anvil.rpcUrl],
      pollMs: 200,
    },
    payerKeyFile: key,
  });
  const attestAsOther = ({ header, payloadHash }) =>
    receiveLibrary.with({ account: other }).write("verify", header, payloadHash, 99n);
  const record = ({ log }, attempt = 1) =>
    recorder.write(
      "setResult",
      "c",
      attemptIdOf(logKeyOf(route(), log), attempt),
      BigInt(logHashOf(route(), log)),
    );

  return {
    ...layerZero,
    bridge,
    relaySettings,
    attestAsOther,
    record,
    saveBridge: (tree) => save("bridge.json", tree),
    deploy: (name, ...flags) => {
      const endpoints = ["--source-rpc", from.anvil.rpcUrl, "--rpc", to.anvil.rpcUrl];
      const files = ["--artifact", save(`${name}.json`, built[name]), "--pay-with", key];
      // The stage has a mock recorder, and does not wait for Anvil's finalized block.
      const isNumeric = typeof bridge().source.finality === "number";
      const allowed = ["cluster.recorder", ...(isNumeric ? ["source.finality"] : [])];
      const allowing = ["--allow-mismatch", allowed.join()];
      return quorate("bridge", "deploy", file, ...files, ...endpoints, ...allowing, ...flags);
    },
    /** Runs `deposit` or `relay` for a packet. */
    command: (name, { transactionHash }, ...flags) =>
      quorate(name, transactionHash, "--config", save("relay.json", relaySettings()), ...flags),
    requireDvn: () => {
      const config = verifiersConfig(SOURCE_EID, CONFIRMATIONS, [other.address, route().consumer]);
      return receiving.write("setConfig", inbox.address, receiveLibrary.address, config);
    },
    /** Sends a packet and makes it final. The other verifier attests it. */
    send: async ({ hasJob = true } = {}) => {
      const config = verifiersConfig(
        DESTINATION_EID,
        CONFIRMATIONS,
        hasJob ? [worker, route().source] : [worker],
      );
      await sending.write("setConfig", sender, sendLibrary.address, config);
      const request = [DESTINATION_EID, pad(inbox.address), "0x01", "0x0003", false];
      const { logs, transactionHash } = await sending.write("send", request, sender);
      await jsonRpc(from.anvil.rpcUrl, "anvil_mine", [CONFIRMATIONS]);
      const bytes = parseEventLogs({ abi: PACKET_SENT, logs })[0].args.packet;
      const job = logs.find(({ address }) => address === route().source);
      assert.equal(job !== undefined, hasJob);
      const packet = {
        transactionHash,
        log: { ...job, ordinal: 0 },
        header: slice(bytes, 0, 81),
        nonce: BigInt(slice(bytes, 1, 9)),
        guid: slice(bytes, 81, 113),
        message: slice(bytes, 113),
        payloadHash: keccak256(slice(bytes, 81)),
      };
      await attestAsOther(packet);
      return packet;
    },
    present: async (packet, attempt = 1) => {
      await record(packet, attempt);
      return await to
        .at(built.QuorateDvn.abi, route().consumer)
        .write("present", packet.log, BigInt(attempt));
    },
    commit: ({ header, payloadHash }) =>
      receiveLibrary.write("commitVerification", header, payloadHash),
    execute: ({ nonce, guid, message }) =>
      receiving.write(
        "lzReceive",
        [SOURCE_EID, pad(sender), nonce],
        inbox.address,
        guid,
        message,
        "0x",
      ),
    /** The owner's `skip`, `nilify` or `burn`. */
    asOwner: (name, { nonce }, ...more) =>
      receiving.write(name, inbox.address, SOURCE_EID, pad(sender), nonce, ...more),
  };
}
