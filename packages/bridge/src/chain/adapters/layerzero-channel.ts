// Reads the state of one sender-to-recipient path from LayerZero's endpoint contract. That contract
// executes a packet only when all earlier nonces are verified.

import type { Hex } from "@quorate/core/ports";
import { type AgreedChain, codeAt, readAgreed } from "@quorate/evm";
import { maxUint256, toEventSelector } from "viem";
import type { BlockOptions, Delivery, DeliveryState } from "./adapter.ts";
import { recentEvents } from "./recent-events.ts";
import {
  addressIn,
  callView,
  contractAt,
  encodeWords,
  type MessagePath,
  type ReadOptions,
  readMessagePath,
  requireView,
  type Word,
} from "./views.ts";

export interface LayerZeroEndpoint {
  readonly address: Hex;
  /** LayerZero's number for the chain. */
  readonly eid: number;
}

export interface Packet {
  readonly header: Hex;
  readonly nonce: bigint;
  readonly payloadHash: Hex;
}

/**
 * The endpoint's state of one nonce. `empty`: no packet was ever committed. `closed`: the packet
 * was delivered or discarded. `nilified`: the application's owner has suspended it. A number is the
 * committed payload hash.
 */
type Slot = "empty" | "closed" | "nilified" | bigint;

/** PUSH32 with a value that fits an address, which is how solc embeds an immutable. */
const IMMUTABLE = /(?<=7f0{24})[0-9a-f]{40}/g;
/** LayerZero's libraries have at most three immutables. */
const CANDIDATES_MAX = 8;

const VERIFIED = toEventSelector("PacketVerified((uint32,bytes32,uint64),address,bytes32)");
const DELIVERED = toEventSelector("PacketDelivered((uint32,bytes32,uint64),address)");
const SKIPPED = toEventSelector("InboundNonceSkipped(uint32,bytes32,address,uint64)");
const BURNT = toEventSelector("PacketBurnt(uint32,bytes32,address,uint64,bytes32)");

/**
 * Finds the LayerZero endpoint at which a message library is registered, or null. A library has no
 * view function for that, so the candidates are the immutables in its code, and the application's
 * optional view `endpoint`.
 */
export async function findLayerZeroEndpoint(
  chain: AgreedChain,
  { library, application }: { readonly library: string; readonly application: string },
  options: ReadOptions,
): Promise<LayerZeroEndpoint | null> {
  const code = await readAgreed(
    chain.pool,
    "code",
    (call) => codeAt(call, library, "latest"),
    options,
  );
  const immutables = Array.from(new Set(code.match(IMMUTABLE)), (digits) => BigInt(`0x${digits}`));
  const named = await callView(contractAt(chain, application, options), "endpoint()");
  for (const word of [...immutables.slice(0, CANDIDATES_MAX), ...named.slice(0, 1)]) {
    // A small number could be a precompile's address, which fails instead of reverting.
    if (word < 2n ** 64n) continue;
    const candidate = contractAt(chain, addressIn(word), options);
    const [isRegistered] = await callView(candidate, "isRegisteredLibrary(address)", [library]);
    if (isRegistered !== 1n) continue;
    return { address: addressIn(word), eid: Number(await requireView(candidate, "eid()", [])) };
  }
  return null;
}

/**
 * Opens the LayerZero channel of a DVN's sending or receiving contract, on that contract's chain.
 * Null if the LayerZero endpoint is not found.
 */
export async function openChannel(
  chain: AgreedChain,
  { address, side }: { readonly address: string; readonly side: "send" | "receive" },
  options: ReadOptions,
): Promise<LayerZeroChannel | null> {
  const half = contractAt(chain, address, options);
  const path = await readMessagePath(half);
  const [library] = await callView(half, `${side}Library()`);
  if (path === null || library === undefined) return null;
  const application = side === "send" ? path.sender : path.recipient;
  const endpoint = await findLayerZeroEndpoint(
    chain,
    { library: addressIn(library), application },
    options,
  );
  return endpoint && new LayerZeroChannel(chain, endpoint.address, path);
}

/**
 * Reads the nonces of one LayerZero path at an endpoint contract. Each read may reject with a
 * ChainError.
 */
export class LayerZeroChannel {
  readonly endpoint: Hex;
  readonly path: MessagePath;
  readonly #chain: AgreedChain;

  constructor(chain: AgreedChain, endpoint: Hex, path: MessagePath) {
    this.#chain = chain;
    this.endpoint = endpoint;
    this.path = path;
  }

  /** The nonce of the last packet sent. This is the only method for the sending chain. */
  lastSentNonce(options: ReadOptions): Promise<bigint> {
    const { sender, destination, recipient } = this.path;
    const endpoint = contractAt(this.#chain, this.endpoint, options);
    return requireView(endpoint, "outboundNonce(address,uint32,bytes32)", [
      sender,
      destination,
      recipient,
    ]);
  }

  /** The first nonce that is not verified. It blocks all later ones. */
  async firstMissingNonce(options: ReadOptions): Promise<bigint> {
    return 1n + (await this.#readInbound("inboundNonce(address,uint32,bytes32)", [], options));
  }

  async slotOf(nonce: bigint, options: BlockOptions): Promise<Slot> {
    const hash = await this.#readInbound(
      "inboundPayloadHash(address,uint32,bytes32,uint64)",
      [nonce],
      options,
    );
    if (hash !== 0n) return hash === maxUint256 ? "nilified" : hash;
    const passed = await this.#readInbound("lazyInboundNonce(address,uint32,bytes32)", [], options);
    return nonce <= passed ? "closed" : "empty";
  }

  async deliveryOf(packet: Packet, options: BlockOptions): Promise<Delivery> {
    const { nonce, payloadHash } = packet;
    const inState = (state: DeliveryState): Delivery => ({ state, nonce, blockedBy: null });
    const slot = await this.slotOf(nonce, options);
    if (slot === "closed") return inState(await this.#outcomeOf(packet, options));
    if (slot === "nilified") return inState("suspended");
    if (slot !== "empty" && slot !== BigInt(payloadHash)) return inState("replaced");
    const missing = await this.firstMissingNonce(options);
    return missing < nonce ? { state: "blocked", nonce, blockedBy: missing } : inState("pending");
  }

  /**
   * The outcome of a packet that was delivered or discarded. The endpoint contract keeps no state
   * for it, so only events show whether it was delivered, and with which content.
   */
  async #outcomeOf({ nonce, payloadHash }: Packet, options: BlockOptions): Promise<DeliveryState> {
    const { origin, sender, recipient } = this.path;
    const asAccepted = encodeWords([origin, sender, nonce, recipient]);
    const asDiscarded = encodeWords([origin, sender, recipient, nonce]);
    const filter = { address: this.endpoint, topics: [[VERIFIED, DELIVERED, SKIPPED, BURNT]] };
    let isDelivered = false;
    for await (const { topics, data } of recentEvents(this.#chain, filter, options)) {
      const [event] = topics;
      const isDiscard = event === SKIPPED || event === BURNT;
      if (!data.startsWith(isDiscard ? asDiscarded : asAccepted)) continue;
      if (isDiscard) return "discarded";
      if (event === DELIVERED) isDelivered = true;
      else if (isDelivered) return data.endsWith(payloadHash.slice(2)) ? "delivered" : "replaced";
    }
    return "unknown";
  }

  #readInbound(signature: string, more: readonly Word[], options: ReadOptions): Promise<bigint> {
    const { recipient, origin, sender } = this.path;
    const endpoint = contractAt(this.#chain, this.endpoint, options);
    return requireView(endpoint, signature, [recipient, origin, sender, ...more]);
  }
}
