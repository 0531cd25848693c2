// Checks which verifiers an application requires for each origin chain. These checks are the same
// for all bridges.

import { clipText } from "@quorate/core";
import type { Hex } from "@quorate/core/ports";
import {
  accountsIn,
  describeRule,
  passes,
  type Receiver,
  type Rule,
  type Verifier,
} from "./verifiers.ts";

export interface Finding {
  readonly name: `installation.${"required" | "verifiers" | "origins" | "jobs" | "defaults" | "reverse" | "channel" | "match" | "backlog"}`;
  /** `unknown` means that the data for the check could not be read. */
  readonly level: "ok" | "warn" | "fail" | "unknown";
  readonly detail: string;
  readonly advice: string | null;
}

/** The adapter whose installation is judged. */
export interface OwnAdapter {
  readonly address: Hex;
  readonly recorder: bigint | null;
  readonly origin: string;
}

/**
 * Maximum length of a rule's description, so that a check's message stays readable whatever the
 * application's owner has configured.
 */
const RULE_CHARS_MAX = 600;
const NAMED_ORIGINS_MAX = 100;

export const NO_ENDPOINT = "LayerZero's endpoint was not found";

export const findingsOn = (name: Finding["name"]) => ({
  ok: (detail: string): Finding => ({ name, level: "ok", detail, advice: null }),
  warn: (detail: string, advice: string): Finding => ({ name, level: "warn", detail, advice }),
  fail: (detail: string, advice: string): Finding => ({ name, level: "fail", detail, advice }),
  unknown: (detail: string): Finding => ({ name, level: "unknown", detail, advice: null }),
});

const everyVerifier = (): boolean => true;
const allButAdapters = ({ kind }: Verifier): boolean => kind !== "adapter";

function wordsOf(rule: Rule, { address }: OwnAdapter): string {
  const words = describeRule(rule, address);
  return words.length > RULE_CHARS_MAX ? `${clipText(words, RULE_CHARS_MAX)}…` : words;
}

export function judgeRequirement(application: Hex, rule: Rule, own: OwnAdapter): Finding {
  const { ok, fail, unknown } = findingsOn("installation.required");
  const words = wordsOf(rule, own);
  const advice = "install the adapter with the steps in docs/bridge/adapters.md";
  if (passes(rule, everyVerifier) === false)
    return fail(`${application} can receive no message from ${own.origin}: ${words}`, advice);
  const isBypassed = passes(rule, (one) => one.kind !== "adapter" || one.address !== own.address);
  if (isBypassed === null)
    return unknown(`whether ${application} requires the adapter. It requires ${words}`);
  if (!isBypassed) return ok(`for messages from ${own.origin}, ${application} requires ${words}`);
  return fail(
    `${application} accepts messages from ${own.origin} without the adapter, so the adapter stops no forgery. It requires ${words}`,
    advice,
  );
}

/**
 * Checks that a message needs another verifier besides Quorate's trustees. Call it only for an
 * adapter without a guard, and only if the rule accepts some message.
 */
export function judgeVerifiers(rule: Rule, own: OwnAdapter): Finding {
  const { ok, warn, fail, unknown } = findingsOn("installation.verifiers");
  const isAlone = passes(rule, (one) => one.kind === "adapter" && one.recorder === own.recorder);
  if (isAlone === null)
    return unknown(`whether another verifier is required, in ${wordsOf(rule, own)}`);
  if (isAlone)
    return fail(
      `no other verifier is required, so a threshold of stolen trustee keys can forge any message. The application requires ${wordsOf(rule, own)}`,
      "require an independent verifier and the adapter together",
    );
  const [account] = accountsIn(rule);
  if (account === undefined) return ok("the trustees alone can't forge a message");
  return warn(
    `the DVN ${account} has no code on the receiving chain. Unless it is a key that attests packets, packets that need it block the channel`,
    "list each DVN by its address on the receiving chain, with the endpoint's setConfig",
  );
}

/**
 * Checks that every other origin chain requires an adapter too. A forger chooses the origin that a
 * message names, so one origin without an adapter bypasses all others.
 */
export async function judgeOrigins(receiver: Receiver, own: OwnAdapter): Promise<Finding> {
  const { ok, warn, fail, unknown } = findingsOn("installation.origins");
  const { ids, gap } = await receiver.origins();
  const found: Record<"bypassing" | "unread" | "closed" | "covered", string[]> = {
    bypassing: [],
    unread: [],
    closed: [],
    covered: [],
  };
  for (const origin of ids.filter((id) => id !== own.origin)) {
    const rule = await receiver.ruleOf(origin);
    const isBypassed = passes(rule, allButAdapters);
    if (isBypassed === null) found.unread.push(origin);
    else if (isBypassed) found.bypassing.push(origin);
    else if (passes(rule, everyVerifier) !== false) found.covered.push(origin);
    else if (rule.kind !== "unlinked") found.closed.push(origin);
  }
  const list = (origins: readonly string[]): string =>
    origins.slice(0, NAMED_ORIGINS_MAX).join(", ") +
    (origins.length > NAMED_ORIGINS_MAX ? ", …" : "");
  const { address } = receiver;
  const doubts = [
    ...(found.unread.length > 0 ? [`its rules for ${list(found.unread)} can't be read`] : []),
    ...(gap === null ? [] : [gap]),
  ].join(", and ");
  if (found.bypassing.length > 0)
    return fail(
      `${address} accepts messages from ${list(found.bypassing)} without an adapter, so a forger can name such an origin and bypass this one${doubts && `. There may be more: ${doubts}`}`,
      "require an adapter for each origin, or remove that origin from the application",
    );
  if (doubts !== "")
    return unknown(`whether ${address} has an origin without an adapter: ${doubts}`);
  if (found.closed.length > 0)
    return warn(
      `${address} is linked with ${list(found.closed)}, but can receive no message from there`,
      "give each origin its own adapter, or its transfers never arrive",
    );
  return ok(
    found.covered.length > 0
      ? `its other origins require an adapter too: ${list(found.covered)}`
      : "the application has no other origin",
  );
}

/**
 * Checks that the reverse direction requires an adapter too. A missing one is only a warning,
 * because the sending contract may ignore incoming messages.
 */
export function judgeReverse(sender: Hex, rule: Rule, destination: string): Finding {
  const { ok, warn, unknown } = findingsOn("installation.reverse");
  const isBypassed = passes(rule, allButAdapters);
  if (isBypassed === null)
    return unknown(`whether ${sender} requires an adapter for messages from ${destination}`);
  if (!isBypassed) return ok(`${sender} accepts no message from ${destination} without an adapter`);
  return warn(
    `${sender} accepts messages from ${destination} without an adapter, so a forged one can release its tokens`,
    "protect the reverse direction with a second cluster: see docs/bridge/adapters.md#the-reverse-direction",
  );
}

export function defaultLibraryWarning(side: "send" | "receive"): Finding {
  return findingsOn("installation.defaults").warn(
    `the application follows LayerZero's default ${side} library, so a new default would remove the adapter`,
    `name the library with the endpoint's ${side === "send" ? "setSendLibrary" : "setReceiveLibrary"}`,
  );
}

export const FROZEN_DEFAULT: Finding = findingsOn("installation.defaults").warn(
  "an aggregation contains the Mailbox's present default module, so after a change of the default it would refuse the new validators and accept the retired ones",
  "build the aggregation again with Hyperlane's DefaultIsm contract in that place",
);
