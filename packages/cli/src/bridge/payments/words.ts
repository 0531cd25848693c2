import { type AssetUnit, NATIVE_ASSET, passesChecksum } from "@quorate/bridge/chain";
import { isAmount, parseAmount } from "@quorate/bridge/deposits";
import { parseEvmAddress } from "@quorate/core";
import type { Hex } from "@quorate/core/ports";
import { formatDuration } from "@quorate/platform/settings/duration";
import { InvalidArgumentError } from "commander";
import { argument } from "../../shell/command.ts";
import { usageError } from "../../shell/failure.ts";
import { parsedBy } from "../../shell/options.ts";

/** Formats a block timestamp, in seconds since the Unix epoch, as ISO 8601. */
export const timeOf = (seconds: number): string =>
  new Date(seconds * 1_000).toISOString().replace(".000", "");

export const durationOf = (seconds: number): string => formatDuration(seconds * 1_000);

export const assetOf = (asset: string): string => (asset === NATIVE_ASSET ? "native" : asset);

/**
 * An argument parser for a 32-byte hash. The error omits the input, which could be a private key.
 */
export const hashOf =
  (what: string) =>
  (text: string): Hex => {
    const digits = /^0x([0-9a-f]{64})$/.exec(text.trim().toLowerCase())?.[1];
    if (digits !== undefined) return `0x${digits}`;
    throw usageError(`that is no ${what}: it must be 0x and 64 hexadecimal digits`);
  };

/**
 * Parses an address and verifies its checksum, because correcting a typo in a call would cost
 * another full delay.
 */
export function address(text: string): Hex {
  const parsed = parsedBy(parseEvmAddress)(text);
  if (!passesChecksum(text)) throw usageError(`${text} has a wrong checksum: copy it again`);
  return `0x${parsed.slice(2)}`;
}

export const addresses = (text: string, before: readonly Hex[] = []): readonly Hex[] => [
  ...before,
  address(text),
];

export const ASSET = argument("<asset>", "a token's address, or native", (text) =>
  text === "native" ? NATIVE_ASSET : address(text),
);

/**
 * Checks only an amount's syntax, so that a malformed one is refused before any endpoint is asked
 * for the asset's decimals.
 */
export function amountText(text: string): string {
  if (isAmount(text)) return text;
  throw new InvalidArgumentError(
    'It must be a number in the smallest unit, or whole tokens such as "0.5 tokens", without commas.',
  );
}

/** A flag's amount in the smallest unit. @param bits the width of the contract's parameter */
export function amountFrom(flag: string, text: string, unit: AssetUnit, bits: number): bigint {
  const amount = parseAmount(text, unit);
  if (!amount.ok) throw usageError(`${flag} ${amount.error}`);
  if (amount.value >= 2n ** BigInt(bits))
    throw usageError(`${flag} must be below 2^${bits} in the smallest unit`);
  return amount.value;
}
