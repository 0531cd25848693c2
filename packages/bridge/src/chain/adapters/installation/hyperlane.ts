// Follows a recipient's security module through Hyperlane's routing and aggregation modules.

import type { Hex } from "@quorate/core/ports";
import { encodePacked, numberToHex, pad } from "viem";
import { encodeWords, readMessagePath } from "../views.ts";
import { inLowerCase, type ViewReader } from "./reader.ts";
import { anyOf, closed, type Origins, type Receiver, type Rule, threshold } from "./verifiers.ts";

/** Values of `IInterchainSecurityModule.Types`. */
const ROUTING = 1n;
const AGGREGATION = 2n;
const WITHOUT_METADATA = 6n;
/**
 * The module types that really verify a message: multisigs, off-chain lookups and the rollups' own
 * bridges.
 */
const VERIFIER_TYPES = [3n, 4n, 5n, 7n, 8n, 9n, 10n, 11n, 12n];
/**
 * Maximum nesting of security modules that is followed. Hyperlane's usual set-up has three levels.
 */
const DEPTH_MAX = 8;
const MESSAGE_VERSION = 3;

/** A fake message that is passed to the security modules to learn how they would route it. */
interface Probe {
  readonly origin: number;
  /** The recipient's router on the origin chain, or null if the recipient does not report one. */
  readonly sender: bigint | null;
  readonly message: Hex;
  /** Collects the members of all aggregation modules that are visited. */
  readonly aggregated: Set<Hex>;
}

export class HyperlaneReceiver implements Receiver {
  readonly address: Hex;
  readonly #reader: ViewReader;
  readonly #domain: number;

  /** @param domain Hyperlane's number for the recipient's chain */
  constructor(reader: ViewReader, address: Hex, domain: number) {
    this.#reader = reader;
    this.address = address;
    this.#domain = domain;
  }

  async origins(): Promise<Origins> {
    const domains = await this.#domainsOf(this.address);
    return {
      ids: (domains ?? []).map(String),
      gap: domains ? null : "it has no view function domains()",
    };
  }

  ruleOf(origin: string): Promise<Rule> {
    return this.#walk(origin, new Set());
  }

  /**
   * Whether an aggregation module contains the Mailbox's current default module. An aggregation is
   * immutable, so it would keep that module after the Mailbox retires it.
   */
  async dependsOnDefault(origin: string): Promise<boolean> {
    const aggregated = new Set<Hex>();
    await this.#walk(origin, aggregated);
    const mailbox = await this.#reader.address(this.address, "mailbox()");
    const module = mailbox && (await this.#reader.address(mailbox, "defaultIsm()"));
    return module !== null && aggregated.has(module);
  }

  async #walk(origin: string, aggregated: Set<Hex>): Promise<Rule> {
    const { address } = this;
    const sender = await this.#reader.word(address, "routers(uint32)", origin);
    if (sender === 0n) return { kind: "unlinked" };
    const mailbox = await this.#reader.address(address, "mailbox()");
    const module =
      mailbox === null
        ? await this.#reader.address(address, "interchainSecurityModule()")
        : await this.#reader.address(mailbox, "recipientIsm(address)", address);
    if (module === null) return { kind: "unknown", address };
    const header = [MESSAGE_VERSION, 0, Number(origin)] as const;
    const transfer = encodeWords([address, 1]);
    const message = encodePacked(
      ["uint8", "uint32", "uint32", "bytes32", "uint32", "bytes32", "bytes"],
      [...header, numberToHex(sender ?? 1n, { size: 32 }), this.#domain, pad(address), transfer],
    );
    return await this.#ruleAt(module, { origin: Number(origin), sender, message, aggregated }, 0);
  }

  async #ruleAt(module: Hex, probe: Probe, depth: number): Promise<Rule> {
    const type = depth < DEPTH_MAX ? await this.#reader.word(module, "moduleType()") : null;
    if (type === ROUTING) return await this.#routingRule(module, probe, depth + 1);
    if (type === AGGREGATION) return await this.#aggregationRule(module, probe, depth + 1);
    if (type === WITHOUT_METADATA) return await this.#leafRule(module, probe);
    if (type !== null && VERIFIER_TYPES.includes(type)) return { kind: "other", address: module };
    // A call of `verify` reverts at an address without code, so such a module refuses everything.
    return (await this.#reader.hasCode(module))
      ? { kind: "unknown", address: module }
      : closed(`${module} has no code`);
  }

  async #aggregationRule(module: Hex, probe: Probe, depth: number): Promise<Rule> {
    const answer = await this.#reader.values<[readonly Hex[], number]>(
      module,
      "modulesAndThreshold(bytes) returns (address[], uint8)",
      probe.message,
    );
    if (answer === null) return { kind: "unknown", address: module };
    const [members, needed] = answer;
    const rules: Rule[] = [];
    for (const member of members.map(inLowerCase)) {
      probe.aggregated.add(member);
      rules.push(await this.#ruleAt(member, probe, depth));
    }
    return threshold(needed, rules);
  }

  /**
   * The rule of a routing module. A forger controls the message, so one probe reveals the whole
   * rule only if routing does not depend on the content.
   */
  async #routingRule(module: Hex, probe: Probe, depth: number): Promise<Rule> {
    const reader = this.#reader;
    const follow = (next: Hex): Promise<Rule> => this.#ruleAt(next, probe, depth);
    const byOrigin = await reader.address(module, "module(uint32)", probe.origin);
    const routed = await reader.values<[Hex]>(
      module,
      "route(bytes) returns (address)",
      probe.message,
    );
    const unknown: Rule = { kind: "unknown", address: module };
    if (routed === null)
      return byOrigin === null && (await this.#domainsOf(module))
        ? closed(`${module} has no module for ${probe.origin}`)
        : unknown;
    const next = inLowerCase(routed[0]);
    if (next === byOrigin) return await follow(next);
    const mailbox = await reader.address(module, "mailbox()");
    const isDefault = mailbox !== null && next === (await reader.address(mailbox, "defaultIsm()"));
    if (isDefault) return await follow(next);
    // Hyperlane's AmountRoutingIsm chooses one of two modules by the transferred amount.
    const lower = await reader.address(module, "lower()");
    const upper = await reader.address(module, "upper()");
    if (lower !== null && upper !== null) return anyOf([await follow(lower), await follow(upper)]);
    return anyOf([await follow(next), unknown]);
  }

  /**
   * Classifies a module of the type `WITHOUT_METADATA`, which real verifiers share with modules
   * that only pause, delay or rate-limit messages.
   */
  async #leafRule(address: Hex, { origin, sender, message }: Probe): Promise<Rule> {
    const reader = this.#reader;
    const has = async (view: string): Promise<boolean> =>
      (await reader.word(address, view)) !== null;
    const path = await readMessagePath(reader.at(address));
    const recorder = path && (await reader.word(address, "recorder()"));
    if (path !== null && recorder !== null) {
      const isSender = sender === null || sender === BigInt(path.sender);
      const isRecipient = path.destination === this.#domain && path.recipient === this.address;
      return path.origin === origin && isSender && isRecipient
        ? { kind: "adapter", address, recorder }
        : closed(`${address} is an adapter for another path`);
    }
    // These view functions identify a native bridge's module, or a module that trusts any message
    // that one relayer key delivers.
    if ((await has("VERIFIED_MASK_INDEX()")) || (await has("trustedRelayer()")))
      return { kind: "other", address };
    const verdict = await reader.values<[boolean]>(
      address,
      "verify(bytes, bytes) returns (bool)",
      "0x",
      message,
    );
    const isOpen = verdict?.[0] === true || (await has("paused()")) || (await has("maxCapacity()"));
    return { kind: isOpen ? "open" : "unknown", address };
  }

  async #domainsOf(address: Hex): Promise<readonly number[] | null> {
    const answer = await this.#reader.values<[readonly number[]]>(
      address,
      "domains() returns (uint32[])",
    );
    return answer?.[0] ?? null;
  }
}
