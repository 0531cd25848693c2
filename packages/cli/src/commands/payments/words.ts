import { NATIVE_ASSET } from "@quorate/chain-evm/internal";
import type { Hex } from "@quorate/ports";
import { formatDuration } from "@quorate/settings/duration";
import { usageError } from "../../failure.ts";

/** A chain's time, which is in seconds since the Unix epoch. */
export const timeOf = (seconds: number): string =>
  new Date(seconds * 1_000).toISOString().replace(".000", "");

export const durationOf = (seconds: number): string => formatDuration(seconds * 1_000);

export const assetOf = (asset: string): string => (asset === NATIVE_ASSET ? "native" : asset);

/** For commander. The text is not repeated in the error: it may be a private key. */
export const hashOf =
  (what: string) =>
  (text: string): Hex => {
    const digits = /^0x([0-9a-f]{64})$/.exec(text.trim().toLowerCase())?.[1];
    if (digits !== undefined) return `0x${digits}`;
    throw usageError(`that is no ${what}, which is 0x and 64 hexadecimal digits`);
  };
