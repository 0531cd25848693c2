// A shipped adapter on the relay's two test chains, with stand-ins for the bridge's own contracts.
import {
  attemptIdOf,
  JOB_EVENT,
  logHashOf,
  logKeyOf,
  mockRecorderAbi,
} from "@quorate/bridge/chain";
import { waitUntil } from "@quorate/dev/servers";
import {
  concat,
  encodeAbiParameters,
  encodeDeployData,
  encodeFunctionData,
  pad,
  parseAbiParameters,
  toEventSelector,
  toHex,
} from "viem";
import { generatePrivateKey, privateKeyToAddress } from "viem/accounts";
import { expect } from "vitest";
import { compileAdapters } from "../../../packages/bridge/src/chain/testing/compile-adapters.ts";

const built = compileAdapters();

const number = (value, size = 32) => toHex(value, { size });
const encode = (types, ...values) => encodeAbiParameters(parseAbiParameters(types), values);
const PATH = { origin: 7, sender: number(0xa1, 20), destination: 8, recipient: number(0xb2, 20) };
const PATH_BYTES = [number(7, 4), pad(PATH.sender), number(8, 4), pad(PATH.recipient)];

const DVN = {
  event: JOB_EVENT,
  indexed: [],
  argumentsOf: (library) => [library, PATH, 20n],
  dataOf: (body) => {
    const header = concat([number(1, 1), number(5, 8), ...PATH_BYTES]);
    return encode("bytes, bytes32, uint64", header, number(body), 20n);
  },
};

/** The DVNs have no LayerZero endpoint here, so only its events show what `QuorateDvn` attested. */
export const ADAPTERS = {
  "an ISM": {
    contract: built.QuorateIsm,
    event:
      "Dispatch(address indexed sender, uint32 indexed destination, bytes32 indexed recipient, bytes message)",
    indexed: [pad(PATH.sender), number(PATH.destination), pad(PATH.recipient)],
    argumentsOf: () => [PATH],
    dataOf: (body) =>
      encode("bytes", concat([number(3, 1), number(5, 4), ...PATH_BYTES, number(body)])),
  },
  "a DVN": { ...DVN, contract: built.QuorateDvn },
  "a repeatable DVN": { ...DVN, contract: built.QuorateRepeatableDvn },
};

/** Code that emits its call data under these topics. */
function emitterOf(topics) {
  const copyCallData = "0x366000600037";
  const pushes = topics.toReversed().flatMap((topic) => ["0x7f", topic]);
  return concat([copyCallData, ...pushes, "0x366000", number(0xa0 + topics.length, 1), "0x00"]);
}

async function transact({ rpc, account }, call) {
  const hash = await rpc("eth_sendTransaction", { from: account(1).address, ...call });
  const read = () => rpc("eth_getTransactionReceipt", hash);
  await waitUntil(async () => (await read()) !== null, { what: hash, timeoutMs: 20_000 });
  const receipt = await read();
  expect(receipt.status).toBe("0x1");
  return receipt;
}

/** Returns what `setStage` does, with an adapter as the consumer and messages as the deposits. */
export async function setAdapterStage(chains, { contract, event, indexed, argumentsOf, dataOf }) {
  const { source, destination } = chains;
  const plain = await chains.setStage();
  const recorder = await chains.deployRecorder();
  const emitter = privateKeyToAddress(generatePrivateKey()).toLowerCase();
  const topics = [toEventSelector(event), ...indexed];
  await source.rpc("anvil_setCode", emitter, emitterOf(topics));
  const deploy = async (artifact, args) =>
    (await transact(destination, { data: encodeDeployData({ ...artifact, args }) }))
      .contractAddress;
  const library = await deploy(built.StandIn, []);
  const origin = [recorder, "dev", BigInt(plain.route.sourceChainId), emitter];
  const consumer = await deploy(contract, [...origin, ...argumentsOf(library)]);
  const route = { ...plain.route, source: emitter, consumer };

  const call = (to, abi, functionName, args) =>
    transact(destination, { to, data: encodeFunctionData({ abi, functionName, args }) });
  const present = (log, attempt) => call(consumer, contract.abi, "present", [log, BigInt(attempt)]);
  const record = (log, { attempt }) => {
    const id = attemptIdOf(logKeyOf(route, log), attempt);
    return call(recorder, mockRecorderAbi, "setResult", ["dev", id, BigInt(logHashOf(route, log))]);
  };
  const deposit = async (body, { attempt = 1 } = {}) => {
    const data = dataOf(body);
    const { transactionHash } = await transact(source, { to: emitter, data });
    const log = { transactionHash, ordinal: 0, topics, data };
    if (attempt !== null) await record(log, { attempt });
    return { log };
  };
  const configure = () =>
    plain.configure({
      source: { address: emitter, event },
      destination: { consumer, function: "present" },
    });
  return { bridge: { present }, route, record, deposit, configure, forgedData: dataOf(1n) };
}
