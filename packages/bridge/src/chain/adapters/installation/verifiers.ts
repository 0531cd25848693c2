// Every bridge accepts a message once enough verifiers have attested it. This module states that rule
// as a tree of thresholds, so that one judgement serves all bridges.

import type { Hex } from "@quorate/core/ports";

export type Verifier =
  /**
   * One of Quorate's adapters for the message path being checked. Adapters that read the same
   * recorder depend on the same trustees' keys.
   */
  | { readonly kind: "adapter"; readonly address: Hex; readonly recorder: bigint }
  /** Any other verifier. */
  | { readonly kind: "other"; readonly address: Hex }
  /** A DVN without code. It is a single key, or more likely a wrong address that never attests. */
  | { readonly kind: "account"; readonly address: Hex }
  /** A module that accepts an invented message, such as a pause switch or a rate limit. */
  | { readonly kind: "open"; readonly address: Hex }
  /** A contract whose rule can't be read. It could be any of the other kinds. */
  | { readonly kind: "unknown"; readonly address: Hex }
  /** A verifier that accepts no message from this origin. */
  | { readonly kind: "closed"; readonly why: string };

export type Rule =
  | Verifier
  /** The application has no counterpart on that chain. */
  | { readonly kind: "unlinked" }
  | { readonly kind: "threshold"; readonly needed: number; readonly of: readonly Rule[] };

export interface Origins {
  readonly ids: readonly string[];
  /** Why the list of origins may be incomplete, or null if it is complete. */
  readonly gap: string | null;
}

/** The receiving contract of an application. Each read may reject with a ChainError. */
export interface Receiver {
  readonly address: Hex;
  /** @param origin the bridge's own number for a chain */
  ruleOf(origin: string): Promise<Rule>;
  /** The chains with which the application is linked, or once was. */
  origins(): Promise<Origins>;
  /** Whether the rule for an origin breaks when the bridge changes its default module or library. */
  dependsOnDefault(origin: string): Promise<boolean>;
}

export const closed = (why: string): Rule => ({ kind: "closed", why });

export const threshold = (needed: number, of: readonly Rule[]): Rule => ({
  kind: "threshold",
  needed,
  of,
});

/**
 * A rule that passes if any of the alternatives does. It models a choice that a forger can make.
 */
export const anyOf = (of: readonly Rule[]): Rule =>
  of.length === 1 && of[0] !== undefined ? of[0] : threshold(1, of);

/**
 * Whether a message passes if exactly the chosen verifiers attest it.
 * @returns null if that depends on a contract whose rule is unknown
 */
export function passes(rule: Rule, attests: (verifier: Verifier) => boolean): boolean | null {
  const passesIf = (doUnknownAccept: boolean, part: Rule): boolean => {
    if (part.kind === "threshold")
      return part.of.filter((one) => passesIf(doUnknownAccept, one)).length >= part.needed;
    if (part.kind === "closed" || part.kind === "unlinked") return false;
    if (part.kind === "unknown") return doUnknownAccept;
    return part.kind === "open" || attests(part);
  };
  if (passesIf(false, rule)) return true;
  return passesIf(true, rule) ? null : false;
}

export function accountsIn(rule: Rule): readonly Hex[] {
  if (rule.kind === "threshold") return rule.of.flatMap(accountsIn);
  return rule.kind === "account" ? [rule.address] : [];
}

/** Formats a rule as text, such as `2 of [0x12…, this adapter]`. */
export function describeRule(rule: Rule, ownAddress: Hex): string {
  if (rule.kind === "threshold")
    return `${rule.needed} of [${rule.of.map((one) => describeRule(one, ownAddress)).join(", ")}]`;
  if (rule.kind === "unlinked") return "it is not linked with that chain";
  if (rule.kind === "closed") return rule.why;
  if (rule.address === ownAddress) return "this adapter";
  if (rule.kind === "open") return `${rule.address} (verifies nothing)`;
  if (rule.kind === "account") return `${rule.address} (no code)`;
  if (rule.kind === "unknown") return `${rule.address} (unknown kind)`;
  return rule.kind === "adapter" ? `${rule.address} (another adapter)` : rule.address;
}
