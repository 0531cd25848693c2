import {
  type Charter,
  charterToJson,
  checkSuccessor,
  type Recover,
  type SignedCharter,
  type SigningDomain,
} from "@quorate/core";
import { type Block, faultsOf, PAYLOAD_CHARS_MAX, quorumSizeOf } from "../../consensus/messages.ts";
import { PAYLOAD_MAX, type Payload } from "./payload.ts";

// The rules by which the consensus log adopts a new charter.

/** The JSON length of one signature: 65 bytes in hex, with quotes and a comma. */
const SIGNATURE_CHARS = 135;
/**
 * Space to reserve in a restart block, in characters. It covers the fields other than charters and
 * votes, plus a signature from each of 100 former trustees.
 */
const OTHER_FIELDS_CHARS = 16_000;

/**
 * Whether the consensus log may adopt several charters in one block. The trustees of the skipped
 * charters never sign a block, so a charter whose new trustees never come online can be corrected.
 */
export function maySkipCharters(current: Charter): boolean {
  return current.rules.version >= 2;
}

/**
 * The longest prefix of these charters that takes at most a quarter of a block. It always includes
 * the first charter.
 */
export function fittingOneBlock(pending: readonly SignedCharter[]): readonly SignedCharter[] {
  let chars = 0;
  return pending.slice(0, PAYLOAD_MAX.via + 1).filter((signed, i) => {
    chars += charsOf(signed);
    return i === 0 || chars <= PAYLOAD_CHARS_MAX / 4;
  });
}

/**
 * How many more charters of the size of `next` would fit in a block that restarts the consensus
 * log. That block must include every charter that the log has not adopted, so any more would halt
 * the log permanently.
 */
export function roomInRestartBlock(pending: readonly SignedCharter[], next: Charter): number {
  const signaturesChars = next.trustees.length * SIGNATURE_CHARS;
  const nextChars = charsOf({ charter: next, signatures: [] }) + signaturesChars;
  const usedChars = pending.reduce((sum, one) => sum + charsOf(one), OTHER_FIELDS_CHARS);
  const byChars = Math.floor((PAYLOAD_CHARS_MAX - usedChars) / nextChars);
  return Math.min(byChars, PAYLOAD_MAX.via + 1 - pending.length);
}

const charsOf = (signed: SignedCharter): number => JSON.stringify(charterToJson(signed)).length;

/**
 * Whether a block's charters are validly signed successors of the consensus log's charter. Whether
 * the contract holds them is established separately, by proposers' reports.
 */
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
 * How many proposers must report the next charter in the contract before the consensus log adopts
 * it. Adoption is irreversible, and f + 1 reports could come from f Byzantine trustees and one node
 * with a faulty endpoint. So rules version 2 requires a full quorum.
 */
export function attestationsNeeded(current: Charter, next: Charter): number {
  // A restart needs no reports: a quorum has already signed this block in the new charter's domain.
  if (next.restart !== undefined) return 0;
  const { length } = current.trustees;
  return current.rules.version >= 2 ? quorumSizeOf(length) : faultsOf(length) + 1;
}

/** The newest charter that restarts the consensus log, or else the first one. */
export function lastRestartIn(charters: readonly SignedCharter[]): Charter {
  return charters.reduce((last, one) => (one.charter.restart ? one : last)).charter;
}
