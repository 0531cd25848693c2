// What each adapter refuses. The scenarios of the group `adapters` play them in the makers' bridges.

import { memoryLogger, SimClock } from "@quorate/testkit";
import {
  concat,
  encodeAbiParameters,
  encodeFunctionData,
  keccak256,
  maxUint256,
  pad,
  parseAbi,
  parseAbiParameters,
  parseEventLogs,
  size,
  slice,
  toHex,
  zeroAddress,
  zeroHash,
} from "viem";
import { describe, expect, test } from "vitest";
import { openAdapter } from "../adapters/open-adapter.ts";
import { AgreedChain } from "../../../../evm/src/calls/agreed-chain.ts";
import { guardCalls } from "../guard/guard-calls.ts";
import { approvalGuardContract } from "../testing/approval-guard-contract.ts";
import { compileAdapters } from "../testing/compile-adapters.ts";
import { DELAY, RECIPIENT, useGuardStage } from "../testing/guard-stage.ts";
import { attemptIdOf, logHashOf, logKeyOf } from "./ids.ts";

const built = compileAdapters();
const stage = await useGuardStage(Object.values(built).flatMap(({ abi }) => abi));
const { QuorateDvn, QuorateDvnSource, QuorateGateway, QuorateIsm, StandIn, Token } = built;

const addressOf = (number) => pad(toHex(number), { size: 20 });
const encode = (types, ...values) => encodeAbiParameters(parseAbiParameters(types), values);
const SOURCE = addressOf(0x50);
const OTHER = addressOf(0x99);
const PATH = { origin: 7, sender: addressOf(0xa1), destination: 8, recipient: addressOf(0xb2) };
const FOREIGN_PATHS = [{ origin: 9 }, { sender: OTHER }, { destination: 9 }, { recipient: OTHER }];

let logs = 0;
const logOf = (topic, data) => ({
  transactionHash: pad(toHex(++logs)),
  ordinal: 0,
  topics: [topic],
  data,
});

function headerOf(version, nonceBytes, changes) {
  const { origin, sender, destination, recipient } = { ...PATH, ...changes };
  const number = (value, bytes) => toHex(value, { size: bytes });
  const path = [number(origin, 4), pad(sender), number(destination, 4), pad(recipient)];
  return concat([number(version, 1), number(5, nonceBytes), ...path]);
}

/** An adapter without a guard, and a recorder that it follows. */
async function deployVerifier(contract, ...args) {
  const recorder = await stage.deployRecorder();
  const adapter = await stage.deploy(contract, [recorder.address, "c", 1n, SOURCE, ...args]);
  const route = {
    sourceChainId: 1,
    source: SOURCE,
    destinationChainId: 31_337,
    consumer: adapter.address,
  };
  const present = (log, attempt = 1) => adapter.write("present", log, BigInt(attempt));
  const recordAndPresent = async (log, attempt = 1) => {
    const id = attemptIdOf(logKeyOf(route, log), attempt);
    await recorder.write("setResult", "c", id, BigInt(logHashOf(route, log)));
    return await present(log, attempt);
  };
  const topic = await adapter.read("sourceEvent");
  const endpoints = { rpcUrls: [stage.rpcUrl], chainId: 31_337, timeoutMs: 60_000 };
  const chain = new AgreedChain(endpoints, { clock: new SimClock(), logger: memoryLogger() }, 1);
  const open = () => openAdapter(chain, route, topic, {});
  return { ...adapter, present, recordAndPresent, topic, open };
}

describe("the Hyperlane module", () => {
  const messageOf = (changes = {}, version = 3) =>
    concat([headerOf(version, 4, changes), "0xc0ffee"]);
  const deployIsm = async () => {
    const ism = await deployVerifier(QuorateIsm, PATH);
    const dispatchOf = (message) => logOf(ism.topic, encode("bytes", message));
    return { ism, dispatchOf, accepts: (message) => ism.read("verify", "0x", message) };
  };

  test("accepts a message once its recorded log is presented, and no other", async () => {
    const { ism, dispatchOf, accepts } = await deployIsm();
    const log = dispatchOf(messageOf());
    expect((await ism.present(log)).error).toBe("NotRecorded");
    expect(await accepts(messageOf())).toBe(false);
    expect((await ism.recordAndPresent(log)).error).toBe(null);
    expect(await accepts(messageOf())).toBe(true);
    expect(await accepts(concat([messageOf(), "0x00"]))).toBe(false);
    expect(await accepts("0x")).toBe(false);
    expect((await ism.recordAndPresent(log, 2)).error).toBe("AlreadySpent");
  });

  test("refuses foreign and malformed messages, and then attests one without a body", async () => {
    const { ism, dispatchOf, accepts } = await deployIsm();
    const errorOf = async (message) => (await ism.recordAndPresent(dispatchOf(message))).error;
    for (const changes of FOREIGN_PATHS)
      expect(await errorOf(messageOf(changes))).toBe("ForeignMessage");
    for (const message of ["0x", slice(messageOf(), 0, 76), messageOf({}, 2)])
      expect(await errorOf(message)).toBe("MalformedMessage");
    const otherEvent = logOf(zeroHash, encode("bytes", messageOf()));
    expect((await ism.recordAndPresent(otherEvent)).error).toBe("WrongEvent");
    expect(await errorOf(slice(messageOf(), 0, 77))).toBe(null);
    expect(await accepts(slice(messageOf(), 0, 77))).toBe(true);
  });

  test("shows which message has spent a KEY, and no delivery without a Mailbox", async () => {
    const { ism, dispatchOf } = await deployIsm();
    const log = dispatchOf(messageOf());
    const forged = { ...log, data: encode("bytes", concat([messageOf(), "0x00"])) };
    await ism.recordAndPresent(forged);
    const adapter = await ism.open();
    expect(await adapter.hasAttested(log, {})).toBe(false);
    expect(await adapter.hasAttested(forged, {})).toBe(true);
    expect((await adapter.deliveryOf(forged, {})).state).toBe("unknown");
  });

  test("has the views by which Hyperlane's tools tell it from a test module", async () => {
    const { ism } = await deployIsm();
    expect([await ism.read("moduleType"), await ism.read("VERIFIED_MASK_INDEX")]).toEqual([
      6,
      255n,
    ]);
  });

  test.each(["sender", "recipient"])("can't be deployed without a %s", async (name) => {
    const path = { ...PATH, [name]: zeroAddress };
    await expect(deployVerifier(QuorateIsm, path)).rejects.toThrow("IncompletePath");
  });
});

describe("the LayerZero verifier", () => {
  const HEADER = headerOf(1, 8);
  const PAYLOAD_HASH = keccak256("0xc0ffee");
  const JOB = {
    destination: PATH.destination,
    header: HEADER,
    payloadHash: PAYLOAD_HASH,
    confirmations: 20n,
    sender: PATH.sender,
  };

  test("takes only the send library's jobs on its path, up to its confirmations", async () => {
    const library = await stage.deploy(StandIn);
    await stage.rpc("anvil_setBalance", library.address, "0x1");
    const source = await stage.deploy(QuorateDvnSource, [library.address, PATH, 20n]);
    const assign = async (changes, { options = "0x", value = 0n } = {}) => {
      const args = [{ ...JOB, ...changes }, options];
      const data = encodeFunctionData({ ...QuorateDvnSource, functionName: "assignJob", args });
      return (await library.write("forward", source.address, data, value)).error;
    };
    expect((await source.write("assignJob", JOB, "0x")).error).toBe("NotTheSendLibrary");
    expect(await assign({ confirmations: 21n })).toBe("TooManyConfirmations");
    expect(await assign({}, { options: "0x01" })).toBe("UnsupportedOptions");
    expect(await assign({}, { value: 1n })).toBe("no reason");
    for (const changes of FOREIGN_PATHS)
      expect(await assign({ header: headerOf(1, 8, changes) })).toBe("ForeignMessage");
    expect(await assign({})).toBe(null);
    const logs = await stage.rpc("eth_getLogs", { address: source.address });
    expect(parseEventLogs({ ...QuorateDvnSource, logs }).map(({ args }) => args)).toEqual([
      { header: HEADER, payloadHash: PAYLOAD_HASH, confirmations: JOB.confirmations },
    ]);

    const quote = async (...args) => (await source.write("getFee", ...args, "0x")).error;
    expect(await quote(PATH.destination, 21n, PATH.sender)).toBe("TooManyConfirmations");
    expect(await quote(PATH.destination, 20n, OTHER)).toBe("ForeignMessage");
    expect(await quote(9, 20n, PATH.sender)).toBe("ForeignMessage");
    expect(await source.read("getFee", PATH.destination, 20n, PATH.sender, "0x")).toBe(0n);
  });

  test("verifies a recorded packet once, with the confirmations that observers wait for", async () => {
    const library = await stage.deploy(StandIn);
    const dvn = await deployVerifier(QuorateDvn, library.address, PATH, 20n);
    const jobOf = (header, confirmations = 20n) =>
      logOf(dvn.topic, encode("bytes, bytes32, uint64", header, PAYLOAD_HASH, confirmations));
    const errorOf = async (...job) => (await dvn.recordAndPresent(jobOf(...job))).error;
    for (const changes of FOREIGN_PATHS)
      expect(await errorOf(headerOf(1, 8, changes))).toBe("ForeignMessage");
    expect(await errorOf(headerOf(2, 8))).toBe("MalformedMessage");
    expect(await errorOf(slice(HEADER, 0, 80))).toBe("MalformedMessage");
    expect(await errorOf(HEADER, 21n)).toBe("TooManyConfirmations");
    expect(await errorOf(HEADER, 20n)).toBe(null);

    const log = jobOf(HEADER, 3n);
    expect((await dvn.present(log)).error).toBe("NotRecorded");
    const { receipt } = await dvn.recordAndPresent(log);
    const calls = parseEventLogs({ ...StandIn, logs: receipt.logs }).map(({ args }) => args.data);
    const abi = parseAbi(["function verify(bytes, bytes32, uint64)"]);
    expect(calls).toEqual([encodeFunctionData({ abi, args: [HEADER, PAYLOAD_HASH, 20n] })]);
    expect((await dvn.recordAndPresent(log, 2)).error).toBe("AlreadySpent");
  });

  test("verifies a packet again if it is repeatable, but only by the trustees' record", async () => {
    const library = await stage.deploy(StandIn);
    const dvn = await deployVerifier(built.QuorateRepeatableDvn, library.address, PATH, 20n);
    const dataOf = (hash) => encode("bytes, bytes32, uint64", HEADER, hash, 20n);
    const log = logOf(dvn.topic, dataOf(PAYLOAD_HASH));
    const other = { ...log, data: dataOf(zeroHash) };
    const verifications = ({ receipt }) =>
      parseEventLogs({ ...StandIn, logs: receipt.logs }).length;
    expect((await dvn.present(log)).error).toBe("NotRecorded");
    expect(verifications(await dvn.recordAndPresent(log))).toBe(1);
    expect(verifications(await dvn.present(log))).toBe(1);
    expect((await dvn.present(other)).error).toBe("WrongValue");
    expect((await dvn.present(other, 2)).error).toBe("NotRecorded");
    expect((await dvn.present({ ...log, topics: [] })).error).toBe("WrongEvent");

    const adapter = await dvn.open();
    expect(await adapter.hasAttested(log, {})).toBe(true);
    expect(await adapter.hasAttested(other, {})).toBe(false);
    expect(verifications(await dvn.recordAndPresent(other, 2))).toBe(1);
    expect(await adapter.hasAttested(other, {})).toBe(true);
  });

  test("can't be deployed with a library that is no contract", async () => {
    await expect(stage.deploy(QuorateDvnSource, [OTHER, PATH, 1n])).rejects.toThrow("NotAContract");
    await expect(deployVerifier(QuorateDvn, OTHER, PATH, 1n)).rejects.toThrow("NotAContract");
  });
});

describe("the ERC-7786 gateway", () => {
  const REMOTE = addressOf(0xb2);
  /** An ERC-7930 address on an EVM chain. */
  const on = (chain, address) =>
    concat([
      "0x00010000",
      toHex(size(chain), { size: 1 }),
      chain,
      toHex(size(address), { size: 1 }),
      address,
    ]);
  const [THERE, HERE] = ["0x01", "0x7a69"];
  const transferOf = (amount, to = RECIPIENT) =>
    encode("bytes, bytes, uint256", on(THERE, OTHER), to, amount);

  async function deployGateway(bridge, changes = {}, { args = [], ...options } = {}) {
    const { address } = bridge;
    const gateway = await stage.deployGuard({
      contract: QuorateGateway,
      args: [
        ...args,
        { bridge: address, remoteBridge: REMOTE, token: address, leastAmount: 5n, ...changes },
      ],
      funds: 0n,
      allowances: [{ asset: address, capacity: 100n, refillSeconds: 1_000_000 }],
      ...options,
    });
    const topic = keccak256(toHex("MessageSent(bytes32,bytes,bytes,bytes,uint256,bytes[])"));
    const messageOf = (payload, sender = on(THERE, REMOTE), recipient = on(HERE, address)) =>
      logOf(
        topic,
        encode("bytes, bytes, bytes, uint256, bytes[]", sender, recipient, payload, 0n, []),
      );
    return { ...gateway, messageOf };
  }

  async function deployToken() {
    const token = await stage.deploy(Token, [1_000n]);
    const gateway = await deployGateway(token);
    await token.write("link", gateway.address, on(THERE, REMOTE));
    const send = (amount, to = RECIPIENT) =>
      token.write("crosschainTransfer", on(THERE, to), amount);
    return { token, gateway, send };
  }

  test("sends a transfer with the id zero, and refuses one that would be lost", async () => {
    const { token, send } = await deployToken();
    expect((await send(4n)).error).toBe("AmountTooSmall");
    for (const to of [zeroAddress, pad(RECIPIENT), slice(RECIPIENT, 1)])
      expect((await send(5n, to)).error).toBe("InvalidReceiver");
    const { logs } = (await send(5n)).receipt;
    expect(parseEventLogs({ ...QuorateGateway, logs })).toMatchObject([
      { args: { sendId: zeroHash, sender: on(HERE, token.address), recipient: on(THERE, REMOTE) } },
    ]);
    const [sent] = parseEventLogs({ ...Token, logs, eventName: "CrosschainFungibleTransferSent" });
    expect(sent.args.sendId).toBe(zeroHash);
    expect(await token.read("totalSupply")).toBe(995n);
  });

  test("sends nothing while it is paused", async () => {
    const { gateway, send } = await deployToken();
    await gateway.as(stage.guardians[0], guardCalls.pause());
    expect((await send(5n)).error).toBe("EnforcedPause");
  });

  test("sends only its bridge's plain transfers to the counterpart", async () => {
    const bridge = await stage.deploy(StandIn);
    await stage.rpc("anvil_setBalance", bridge.address, "0x1");
    const gateway = await deployGateway(bridge);
    const callOf = ({ to = on(THERE, REMOTE), payload = transferOf(5n), attributes = [] }) => {
      const args = [to, payload, attributes];
      return encodeFunctionData({ ...QuorateGateway, functionName: "sendMessage", args });
    };
    const send = async (message, value = 0n) =>
      (await bridge.write("forward", gateway.address, callOf(message), value)).error;
    expect(await gateway.as(stage.stranger, callOf({}))).toBe("NotTheBridge");
    expect(await send({}, 1n)).toBe("UnsupportedValue");
    for (const attribute of ["0x", "0x1234567890"])
      expect(await send({ attributes: [attribute] })).toBe("UnsupportedAttribute");
    for (const to of [on("0x02", REMOTE), on(THERE, OTHER), "0x"])
      expect(await send({ to })).toBe("ForeignMessage");
    expect(await send({ payload: "0x" })).toBe("no reason");
    expect(await send({})).toBe(null);
  });

  test("mints once within the allowance, and holds a larger transfer for the delay", async () => {
    const { token, gateway } = await deployToken();
    const [small, large] = [60n, 41n].map((amount) => gateway.messageOf(transferOf(amount)));
    expect(await gateway.present(small)).toBe("NotRecorded");
    expect(await gateway.recordAndPresent(small)).toBe("paid");
    expect(await gateway.recordAndPresent(small, { attempt: 2 })).toBe("AlreadySpent");
    expect(await gateway.recordAndPresent(large)).toBe("held");
    expect(await gateway.recordAndPresent(gateway.messageOf(transferOf(maxUint256)))).toBe("held");
    expect(await token.read("balanceOf", RECIPIENT)).toBe(60n);
    stage.skip(DELAY);
    expect(await gateway.present(large)).toBe("paid");
    expect(await token.read("balanceOf", RECIPIENT)).toBe(101n);
  });

  test("gives a message the log's hash as its id, because a move can free a KEY", async () => {
    const { gateway } = await deployToken();
    const log = gateway.messageOf(transferOf(5n));
    await gateway.record(log);
    const { logs } = await gateway.call(stage.stranger, guardCalls.present(log, 1));
    const [received] = parseEventLogs({
      ...Token,
      logs,
      eventName: "CrosschainFungibleTransferReceived",
    });
    expect(received.args.receiveId).toBe(gateway.pairOf(log).logHash);
  });

  describe("with an approval guard", () => {
    approvalGuardContract(stage, async (approvalsRequired, settings) => {
      const token = await stage.deploy(Token, [0n]);
      const gateway = await deployGateway(
        token,
        {},
        { contract: built.QuorateApprovalGateway, args: [approvalsRequired], ...settings },
      );
      await token.write("link", gateway.address, on(THERE, REMOTE));
      return { ...gateway, depositOf: (amount) => gateway.messageOf(transferOf(amount)) };
    });
  });

  test("refuses foreign and malformed logs, and then pays two equal transfers", async () => {
    const { token, gateway } = await deployToken();
    const outcomeOf = (...message) => gateway.recordAndPresent(gateway.messageOf(...message));
    // The token would believe this gateway about that chain.
    await token.write("link", gateway.address, on("0x02", REMOTE));
    for (const sender of [on("0x02", REMOTE), on(THERE, OTHER)])
      expect(await outcomeOf(transferOf(5n), sender)).toBe("ForeignMessage");
    expect(await outcomeOf(transferOf(5n), undefined, on(HERE, OTHER))).toBe("ForeignMessage");
    // A batch of ERC-1155 tokens, in which an offset stands in the amount's place.
    const batch = encode("bytes, bytes, uint256[], uint256[]", "0x", RECIPIENT, [1n], [maxUint256]);
    expect(await outcomeOf(batch)).toBe("MalformedMessage");
    expect(await outcomeOf(transferOf(5n, pad(RECIPIENT)))).toBe("InvalidReceiver");
    for (const _ of [1, 2]) expect(await outcomeOf(transferOf(50n))).toBe("paid");
    expect(await token.read("balanceOf", RECIPIENT)).toBe(100n);
  });

  test("leaves a log payable if the bridge refuses it, or does not confirm it", async () => {
    const token = await stage.deploy(Token, [0n]);
    const gateway = await deployGateway(token);
    const log = gateway.messageOf(transferOf(5n));
    expect(await gateway.recordAndPresent(log)).toBe("ERC7786RecipientUnauthorizedGateway");
    await token.write("link", gateway.address, on(THERE, REMOTE));
    expect(await gateway.present(log)).toBe("paid");
    const mute = await deployGateway(await stage.deploy(StandIn));
    expect(await mute.recordAndPresent(mute.messageOf(transferOf(5n)))).toBe("NotReceived");
  });

  test.each([{ bridge: zeroAddress }, { remoteBridge: zeroAddress }, { token: OTHER }])(
    "can't be deployed with %j",
    async (changes) => {
      await expect(deployGateway({ address: REMOTE }, changes)).rejects.toThrow("InvalidSetting");
    },
  );
});
