// Checks that an application requires Quorate's bridge adapter. The adapter protects nothing
// otherwise, and the application's owner can change that at any time.

import { type AbortOptions, ChainError, type Hex } from "@quorate/core/ports";
import type { AgreedChain } from "@quorate/evm";
import { toEventSelector } from "viem";
import { findLayerZeroEndpoint } from "../layerzero-channel.ts";
import { DISPATCH_TOPIC, JOB_TOPIC } from "../open-adapter.ts";
import { addressIn, readMessagePath } from "../views.ts";
import {
  defaultLibraryWarning,
  type Finding,
  FROZEN_DEFAULT,
  findingsOn,
  judgeOrigins,
  judgeRequirement,
  judgeReverse,
  judgeVerifiers,
  NO_ENDPOINT,
} from "./findings.ts";
import { LINK_REGISTERED, LinkedReceiver } from "./gateway.ts";
import { HyperlaneReceiver } from "./hyperlane.ts";
import { LayerZeroReceiver, PEER_SET } from "./layerzero.ts";
import { type LinkEvent, LinkHistory } from "./link-history.ts";
import { ViewReader } from "./reader.ts";
import { judgeSendConfig } from "./send-config.ts";
import { type Origins, passes, type Receiver } from "./verifiers.ts";

/** The event of an ERC-7786 gateway. */
const SENT_TOPIC = toEventSelector("MessageSent(bytes32,bytes,bytes,bytes,uint256,bytes[])");
const ADAPTER_TOPICS: readonly Hex[] = [DISPATCH_TOPIC, JOB_TOPIC, SENT_TOPIC];

/** Whether a consumer of this event may be an adapter. */
export const isAdapterTopic = (topic: Hex): boolean => ADAPTER_TOPICS.includes(topic);

/** One end of an adapter's path, on the chain that `Installation` reads. */
interface End {
  readonly topic: Hex;
  readonly application: Hex;
  /**
   * The ids of this chain and of the other one: Hyperlane's domains, LayerZero's endpoint ids, or a
   * gateway's EVM chain ids.
   */
  readonly local: number;
  readonly remote: number;
  /** One of LayerZero's libraries on this chain. */
  readonly library: Hex | null;
}

/** What an application has configured on one chain. Each method may reject with a ChainError. */
export class Installation {
  readonly #chain: AgreedChain;
  readonly #address: Hex;
  readonly #links: LinkHistory;
  #endpoint: Hex | null = null;

  /** @param address the route's contract on this chain: its consumer or its source */
  constructor(chain: AgreedChain, address: string) {
    this.#chain = chain;
    this.#address = addressIn(BigInt(address));
    this.#links = new LinkHistory(chain);
  }

  /**
   * On the destination chain: checks that the application requires the adapter. Empty if the
   * consumer is not an adapter.
   */
  async judgeReceiving(options: AbortOptions): Promise<readonly Finding[]> {
    const reader = new ViewReader(this.#chain, options);
    const end = await this.#readReceivingEnd(reader);
    if (end === null) return [];
    const receiver = await this.#openReceiver(reader, end, options);
    if (receiver === null) return [findingsOn("installation.required").unknown(NO_ENDPOINT)];
    const origin = String(end.remote);
    const recorder = await reader.word(this.#address, "recorder()");
    const own = { address: this.#address, recorder, origin };
    const rule = await receiver.ruleOf(origin);
    const findings = [judgeRequirement(receiver.address, rule, own)];
    // Skip the check for other verifiers for an ERC-7786 gateway. It is the only verifier by
    // design, and a guard protects it instead.
    if (end.topic !== SENT_TOPIC && passes(rule, () => true) !== false)
      findings.push(judgeVerifiers(rule, own));
    if (await receiver.dependsOnDefault(origin))
      findings.push(end.topic === JOB_TOPIC ? defaultLibraryWarning("receive") : FROZEN_DEFAULT);
    const origins = await judgeOrigins(receiver, own).catch((error: unknown) => {
      if (!(error instanceof ChainError)) throw error;
      return findingsOn("installation.origins").unknown(`the other origins: ${error.message}`);
    });
    return [...findings, origins];
  }

  /**
   * On the source chain: checks that LayerZero assigns each packet to the DVN. Empty unless the
   * route's source is a `QuorateDvnSource`.
   */
  async judgeSending(options: AbortOptions): Promise<readonly Finding[]> {
    const reader = new ViewReader(this.#chain, options);
    const address = this.#address;
    const path = await readMessagePath(reader.at(address));
    const library = path && (await reader.address(address, "sendLibrary()"));
    if (path === null || library === null) return [];
    const endpoint = await this.#findEndpoint(library, path.sender, options);
    if (endpoint === null) return [findingsOn("installation.jobs").unknown(NO_ENDPOINT)];
    return await judgeSendConfig(reader, endpoint, { address, path, library });
  }

  /**
   * On the source: whether the reverse direction has an adapter too.
   * @param destination the installation on the other chain
   */
  async judgeReverse(
    destination: Installation,
    options: AbortOptions,
  ): Promise<readonly Finding[]> {
    const reader = new ViewReader(this.#chain, options);
    const remoteReader = new ViewReader(destination.#chain, options);
    const far = await destination.#readReceivingEnd(remoteReader);
    if (far === null) return [];
    const path = await readMessagePath(remoteReader.at(destination.#address));
    const application =
      path?.sender ?? (await remoteReader.address(destination.#address, "remoteBridge()"));
    if (application === null) return [];
    const library = far.library && (await reader.address(this.#address, "sendLibrary()"));
    const end = { topic: far.topic, application, local: far.remote, remote: far.local, library };
    const receiver = await this.#openReceiver(reader, end, options);
    if (receiver === null) return [findingsOn("installation.reverse").unknown(NO_ENDPOINT)];
    const remote = String(end.remote);
    return [judgeReverse(application, await receiver.ruleOf(remote), remote)];
  }

  async #readReceivingEnd(reader: ViewReader): Promise<End | null> {
    const address = this.#address;
    const event = await reader.word(address, "sourceEvent()");
    const topic = ADAPTER_TOPICS.find((one) => BigInt(one) === event);
    if (topic === undefined) return null;
    if (topic === SENT_TOPIC) {
      const application = await reader.address(address, "bridge()");
      const remote = Number(await reader.word(address, "sourceChainId()"));
      return (
        application && { topic, application, local: this.#chain.chainId, remote, library: null }
      );
    }
    const path = await readMessagePath(reader.at(address));
    const library = topic === JOB_TOPIC ? await reader.address(address, "receiveLibrary()") : null;
    if (path === null) return null;
    return {
      topic,
      application: path.recipient,
      local: path.destination,
      remote: path.origin,
      library,
    };
  }

  /**
   * Opens the application's receiving contract, to read which verifiers it requires. Null if
   * LayerZero's endpoint contract is not found.
   */
  async #openReceiver(
    reader: ViewReader,
    end: End,
    options: AbortOptions,
  ): Promise<Receiver | null> {
    const { topic, application, library } = end;
    const linksBy = (event: LinkEvent) => (): Promise<Origins> =>
      this.#links.search({ address: application, event, knownOrigin: String(end.remote) }, options);
    if (topic === DISPATCH_TOPIC) return new HyperlaneReceiver(reader, application, end.local);
    if (topic === SENT_TOPIC)
      return new LinkedReceiver(reader, application, linksBy(LINK_REGISTERED));
    const endpoint = library && (await this.#findEndpoint(library, application, options));
    return endpoint && new LayerZeroReceiver(reader, application, endpoint, linksBy(PEER_SET));
  }

  async #findEndpoint(library: Hex, application: Hex, options: AbortOptions): Promise<Hex | null> {
    this.#endpoint ??=
      (await findLayerZeroEndpoint(this.#chain, { library, application }, options))?.address ??
      null;
    return this.#endpoint;
  }
}
