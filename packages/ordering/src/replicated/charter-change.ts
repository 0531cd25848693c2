import { type Block, faultsOf, PAYLOAD_CHARS_MAX, quorumSizeOf } from "@quorate/consensus";
import {
  type Charter,
  charterToJson,
  checkSuccessor,
  type Recover,
  type SignedCharter,
  type SigningDomain,
} from "@quorate/core";
import { type Payload, PAYLOAD_MAX } from "./payload.ts";

// The rules by which the log takes another charter.

/** 65 bytes in hex, with quotes and a comma. */
const SIGNATURE_CHARS = 135;
/** More than a block without votes has beside its charters, and than a signature of each of 100 former trustees. */
const OTHER_FIELDS_CHARS = 16_000;

/**
 * Whether the log may pass through charters on its way to a later one. Their trustees then never
 * sign a block, so a charter whose newcomers don't come can be corrected.
 */
export function maySkipCharters(current: Charter): boolean {
  return current.rules.version >= 2;
}

/** The first of these charters, as many as leave most of a block to its other contents. At least one. */
export function fittingOneBlock(pending: readonly SignedCharter[]): readonly SignedCharter[] {
  let chars = 0;
  return pending.slice(0, PAYLOAD_MAX.via + 1).filter((signed, i) => {
    chars += charsOf(signed);
    return i === 0 || chars <= PAYLOAD_CHARS_MAX / 4;
  });
}

/**
 * How many more charters like `next` a block that restarts the log could hold. That block must name
 * every charter that the log has yet to adopt, so a longer row would halt the log for ever.
 */
export function roomInRestartBlock(pending: readonly SignedCharter[], next: Charter): number {
  const signaturesChars = next.trustees.length * SIGNATURE_CHARS;
  const nextChars = charsOf({ charter: next, signatures: [] }) + signaturesChars;
  const usedChars = pending.reduce((sum, one) => sum + charsOf(one), OTHER_FIELDS_CHARS);
  const byChars = Math.floor((PAYLOAD_CHARS_MAX - usedChars) / nextChars);
  return Math.min(byChars, PAYLOAD_MAX.via + 1 - pending.length);
}

const charsOf = (signed: SignedCharter): number => JSON.stringify(charterToJson(signed)).length;

/** Whether a block's charters are signed, and follow the log's. Only attestations show that the contract holds them. */
export function areChartersValid(
  current: Charter,
  { charter: last, via }: Pick<Payload, "charter" | "via">,
  block: Pick<Block, "parent">,
  { domain, recover }: { readonly domain: SigningDomain; readonly recover: Recover },
): boolean {
  if (last === null) return via === undefined;
  const { restart } = last.charter;
  if (restart !== undefined && restart.hash !== block.parent) return false;
  if (restart === undefined && via !== undefined) {
    const skipsRestart = via.some(({ charter }) => charter.restart !== undefined);
    if (skipsRestart || !maySkipCharters(current)) return false;
  }
  const chain = [...(via ?? []), last];
  return chain.every(
    (next, i) => checkSuccessor(chain[i - 1]?.charter ?? current, next, domain, recover).ok,
  );
}

/**
 * How many proposers must have seen the next charter in the contract. The log can't take a charter
 * back, and f + 1 may be the liars and one node with a false endpoint. So version 2 asks for c.
 */
export function attestationsNeeded(current: Charter, next: Charter): number {
  // c trustees have signed the block in this charter's domain, which says as much.
  if (next.restart !== undefined) return 0;
  const { length } = current.trustees;
  return current.rules.version >= 2 ? quorumSizeOf(length) : faultsOf(length) + 1;
}
