import type { Hex } from "@quorate/core/ports";
import type { AgreedChain } from "@quorate/evm";
import { decodeAbiParameters, keccak256, parseAbiParameters, slice, toEventSelector } from "viem";
import { logHashOf, type ObservedLog, type Route } from "../consumer/ids.ts";
import type { Adapter, BlockOptions, Delivery } from "./adapter.ts";
import { openChannel, type Packet } from "./layerzero-channel.ts";
import {
  addressIn,
  callView,
  contractAt,
  type ReadOptions,
  readMessagePath,
  requireView,
} from "./views.ts";

/** The event of `QuorateDvnSource`. */
export const JOB_EVENT = "JobAssigned(bytes header, bytes32 payloadHash, uint64 confirmations)";
export const JOB_TOPIC: Hex = toEventSelector(JOB_EVENT);
/** The event of Hyperlane's Mailbox. */
export const DISPATCH_TOPIC: Hex = toEventSelector("Dispatch(address,uint32,bytes32,bytes)");

/** Hyperlane's id of the message in a `Dispatch` log. */
export const dispatchIdOf = ({ data }: { readonly data: Hex }): Hex =>
  keccak256(decodeAbiParameters(parseAbiParameters("bytes"), data)[0]);

const UNKNOWN: Delivery = { state: "unknown", nonce: null, blockedBy: null };

/**
 * Opens the route's consumer as an adapter. Null unless it is the Hyperlane module or a LayerZero
 * DVN. For an event of neither bridge, no request is sent.
 * @param topic the first topic of the route's event
 * @throws ChainError
 */
export async function openAdapter(
  chain: AgreedChain,
  route: Route,
  topic: Hex,
  options: ReadOptions,
): Promise<Adapter | null> {
  if (topic === DISPATCH_TOPIC) return await openIsm(chain, route, options);
  return topic === JOB_TOPIC ? await openDvn(chain, route, options) : null;
}

async function openIsm(
  chain: AgreedChain,
  { consumer }: Route,
  opening: ReadOptions,
): Promise<Adapter | null> {
  const ism = contractAt(chain, consumer, opening);
  const path = await readMessagePath(ism);
  if (path === null || (await callView(ism, "isAttested(bytes32)", [0])).length === 0) return null;
  return {
    isRepeatable: false,
    messageIdOf: dispatchIdOf,
    async hasAttested(log: ObservedLog, options: BlockOptions): Promise<boolean> {
      const at = contractAt(chain, consumer, options);
      return (await requireView(at, "isAttested(bytes32)", [dispatchIdOf(log)])) === 1n;
    },
    async deliveryOf(log: ObservedLog, options: BlockOptions): Promise<Delivery> {
      const [address] = await callView(contractAt(chain, path.recipient, options), "mailbox()");
      if (address === undefined) return UNKNOWN;
      const mailbox = contractAt(chain, addressIn(address), options);
      const [delivered] = await callView(mailbox, "delivered(bytes32)", [dispatchIdOf(log)]);
      if (delivered === undefined) return UNKNOWN;
      return { ...UNKNOWN, state: delivered === 1n ? "delivered" : "pending" };
    },
  };
}

async function openDvn(
  chain: AgreedChain,
  route: Route,
  opening: ReadOptions,
): Promise<Adapter | null> {
  const { consumer } = route;
  const dvn = contractAt(chain, consumer, opening);
  const [library] = await callView(dvn, "receiveLibrary()");
  if (library === undefined) return null;
  const isRepeatable = (await callView(dvn, "isPresented(bytes32)", [0])).length > 0;
  const channel = await openChannel(chain, { address: consumer, side: "receive" }, opening);
  return {
    isRepeatable,
    messageIdOf: (log: ObservedLog): Hex => packetOf(log).payloadHash,
    async hasAttested(log: ObservedLog, options: BlockOptions): Promise<boolean | null> {
      if (isRepeatable) {
        const at = contractAt(chain, consumer, options);
        return (await requireView(at, "isPresented(bytes32)", [logHashOf(route, log)])) === 1n;
      }
      if (channel === null) return null;
      const { header, nonce, payloadHash } = packetOf(log);
      const isVerified = await requireView(
        contractAt(chain, addressIn(library), options),
        "hashLookup(bytes32,bytes32,address)",
        [keccak256(header), payloadHash, consumer],
      );
      if (isVerified === 1n) return true;
      // The library deletes a verification when the packet is committed, so its absence proves
      // something only while nothing is committed for the nonce.
      return (await channel.slotOf(nonce, options)) === "empty" ? false : null;
    },
    async deliveryOf(log: ObservedLog, options: BlockOptions): Promise<Delivery> {
      const packet = packetOf(log);
      return (await channel?.deliveryOf(packet, options)) ?? { ...UNKNOWN, nonce: packet.nonce };
    },
  };
}

/**
 * Parses a LayerZero packet from a `JobAssigned` log. The packet's header begins with a one-byte
 * version and an eight-byte nonce.
 */
function packetOf({ data }: ObservedLog): Packet {
  const [header, payloadHash] = decodeAbiParameters(parseAbiParameters("bytes, bytes32"), data);
  return { header, payloadHash, nonce: BigInt(slice(header, 1, 9)) };
}
