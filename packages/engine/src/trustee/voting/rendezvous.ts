import type { Charter, NodeId, TxId } from "@quorate/core";
import type { TallyView } from "../../shared/tally/tally-view.ts";

/**
 * Maximum number of nodes that act as the primary writer (owner) of ids. Every commit wakes every
 * process, so fewer and larger commits are cheaper.
 */
const OWNERS_MAX = 5;

/** The trustees that may be the primary writer (owner) of an id: online and not banned. */
export function liveTrustees({ trustees }: Charter, { presence, bans }: TallyView): NodeId[] {
  const live = trustees.filter(({ peerId }) => presence.has(peerId) && !bans.has(peerId));
  return live.map(({ nodeId }) => nodeId);
}

/**
 * Ranks this node among the live nodes for an id, by rendezvous (highest random weight) hashing.
 * Nodes that see the same live set agree without communicating. The backups are drawn from all
 * nodes, or five faulty owners would hold the first five ranks of every id.
 *
 * The rank affects only performance, never safety. If two nodes disagree about who is live, both
 * write, and the store's guards resolve the conflict.
 * @param live must be in the same order on every node
 * @returns this node's rank, 0 for the owner
 */
export function rendezvousRank(txId: TxId, self: NodeId, live: readonly NodeId[]): number {
  const [owner, at, start] = [ownerOf(txId, live), live.indexOf(self), startOf(txId)];
  if (live[owner] === self) return 0;
  const [own, weights] = [weight(start, self), live.map((node) => weight(start, node))];
  return weights.filter((other, i) => i === owner || other > own || (other === own && i < at))
    .length;
}

/** The index in `live` of the node that first writes an id's votes, or the signatures on a batch. */
export function ownerOf(id: string, live: readonly NodeId[]): number {
  const start = startOf(id);
  const weights = live.slice(0, OWNERS_MAX).map((node) => weight(start, node));
  return weights.indexOf(Math.max(...weights));
}

const startOf = (id: string): number => fnv(fnv(0x811c9dc5, id), "\0");

/**
 * 32-bit FNV-1a with a final mix. It need not be cryptographic: choosing ids that map to one owner
 * only makes that owner busy, and the others take over by rank.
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
