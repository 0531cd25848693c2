import type { Charter, NodeId, TxId } from "@quorate/core";
import type { TallyView } from "../../shared/tally/tally-view.ts";

/** Every commit wakes every process. So a large cluster has no more owners than this, and their commits are larger. */
const OWNERS_MAX = 5;

/** The trustees that may own a transaction: online and not banned. */
export function liveTrustees({ trustees }: Charter, { presence, bans }: TallyView): NodeId[] {
  const live = trustees.filter(({ peerId }) => presence.has(peerId) && !bans.has(peerId));
  return live.map(({ nodeId }) => nodeId);
}

/**
 * Highest-random-weight order: which live node owns a transaction, who is next,
 * and so on (R4). All nodes that see the same live set agree without talking. The backups
 * are drawn from all nodes. Else five bad owners would take the first five turns of every id.
 *
 * A performance hint and never a safety argument: two nodes that disagree about
 * who is alive both write, and the store's guards sort it out.
 * @param live in the same order on every node
 * @returns this node's place in the order, 0 for the owner
 */
export function rendezvousRank(txId: TxId, self: NodeId, live: readonly NodeId[]): number {
  const [owner, at, start] = [ownerOf(txId, live), live.indexOf(self), startOf(txId)];
  if (live[owner] === self) return 0;
  const [own, weights] = [weight(start, self), live.map((node) => weight(start, node))];
  return weights.filter((other, i) => i === owner || other > own || (other === own && i < at))
    .length;
}

/** The place of a transaction's owner in `live`. */
export function ownerOf(txId: TxId, live: readonly NodeId[]): number {
  const start = startOf(txId);
  const weights = live.slice(0, OWNERS_MAX).map((node) => weight(start, node));
  return weights.indexOf(Math.max(...weights));
}

const startOf = (txId: TxId): number => fnv(fnv(0x811c9dc5, txId), "\0");

/**
 * 32-bit FNV-1a with a final mix. Not cryptographic: whoever picks ids that fall to one
 * owner makes that owner busy, and the others take over by rank.
 */
function weight(start: number, node: NodeId): number {
  let h = fnv(start, node);
  h = Math.imul(h ^ (h >>> 16), 0x85ebca6b);
  h = Math.imul(h ^ (h >>> 13), 0xc2b2ae35);
  return (h ^ (h >>> 16)) >>> 0;
}

function fnv(start: number, text: string): number {
  let h = start;
  for (let i = 0; i < text.length; i++) h = Math.imul(h ^ text.charCodeAt(i), 0x01000193);
  return h;
}
