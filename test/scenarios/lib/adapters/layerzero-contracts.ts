import { readFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { encodeAbiParameters, parseAbiParameters } from "viem";
import { fetchForeign } from "../../../kit/foreign.ts";
import type { Hex } from "../json-rpc.ts";
import type { Chain, Contract } from "./chain.ts";

const PROTOCOL = {
  name: "@layerzerolabs/lz-evm-protocol-v2",
  version: "3.0.168",
  integrity:
    "sha512-1m9uZDcROJrFjjFZ06J6kmXIqFoJ4r2VH95bL5wsKjkmffNrRYyxbTr2pael7EP8dcq55HpCKc9dg4G1SfTOVQ==",
};
const LIBRARIES = {
  name: "@layerzerolabs/lz-evm-messagelib-v2",
  version: "3.0.168",
  integrity:
    "sha512-tNrpfDu9nhB+/onG3Qzby0PFqi21HpW9dI9oa4HulW5/VfiMQllj2gKOX+BEemokdq2JQhAHvj8dTkp0euXPPg==",
};

export const SOURCE_EID = 30_001;
export const DESTINATION_EID = 30_002;

/** The kind of configuration that lists the verifiers. */
const VERIFIERS_TYPE = 2;
const VERIFIERS = parseAbiParameters("(uint64, uint8, uint8, uint8, address[], address[])");

export interface LayerZero {
  readonly sending: Contract;
  readonly receiving: Contract;
  readonly sendLibrary: Contract;
  readonly receiveLibrary: Contract;
}

async function buildOf(from: typeof PROTOCOL, path: string) {
  const folder = join(await fetchForeign(from), "artifacts/contracts", `${path}.sol`);
  return JSON.parse(await readFile(join(folder, `${basename(path)}.json`), "utf8"));
}

function requiring(confirmations: number, verifiers: readonly Hex[]) {
  const sorted = verifiers.map((address) => address.toLowerCase()).toSorted();
  return [BigInt(confirmations), sorted.length, 0, 0, sorted, []];
}

/** The last argument of an endpoint's `setConfig`, for an application that requires these verifiers. */
export function verifiersConfig(eid: number, confirmations: number, verifiers: readonly Hex[]) {
  const config = encodeAbiParameters(VERIFIERS, [requiring(confirmations, verifiers)]);
  return [{ eid, configType: VERIFIERS_TYPE, config }];
}

export async function deployReceiveLibrary(chain: Chain, endpoint: Contract): Promise<Contract> {
  return await chain.deploy(await buildOf(LIBRARIES, "uln/uln302/ReceiveUln302"), endpoint.address);
}

/**
 * LayerZero's endpoints and libraries for one direction, with one verifier by default.
 * @param worker takes the jobs of that verifier and of the executor, on the first chain
 * @param verifier its address on the second
 */
export async function deployLayerZero(
  [from, to]: readonly Chain[],
  worker: Hex,
  verifier: Hex,
): Promise<LayerZero> {
  const endpoint = await buildOf(PROTOCOL, "EndpointV2");
  const sending = await from.deploy(endpoint, SOURCE_EID, from.owner.address);
  const sendBuild = await buildOf(LIBRARIES, "uln/uln302/SendUln302");
  const sendLibrary = await from.deploy(sendBuild, sending.address, 0n, 0n);
  await sendLibrary.write("setDefaultUlnConfigs", [[DESTINATION_EID, requiring(1, [worker])]]);
  await sendLibrary.write("setDefaultExecutorConfigs", [[DESTINATION_EID, [10_000, worker]]]);
  await sending.write("registerLibrary", sendLibrary.address);
  await sending.write("setDefaultSendLibrary", DESTINATION_EID, sendLibrary.address);

  const receiving = await to.deploy(endpoint, DESTINATION_EID, to.owner.address);
  const receiveLibrary = await deployReceiveLibrary(to, receiving);
  await receiveLibrary.write("setDefaultUlnConfigs", [[SOURCE_EID, requiring(1, [verifier])]]);
  await receiving.write("registerLibrary", receiveLibrary.address);
  await receiving.write("setDefaultReceiveLibrary", SOURCE_EID, receiveLibrary.address, 0n);
  return { sending, receiving, sendLibrary, receiveLibrary };
}
