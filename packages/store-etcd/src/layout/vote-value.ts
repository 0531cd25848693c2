import { isoTime, type PeerId, type SignedVote, toBase64 } from "@quorate/core";

/** What the votes of one frame share, by its signature. */
const shared = new WeakMap<Uint8Array, { ms: number; peerId: PeerId; text: string }>();

/**
 * The text of core's `voteToJson`, which states the format. Nothing in it needs escaping. It is put together by hand, because
 * every node compares every stored vote with the one that it heard.
 */
export function writeVote({ vote, proof }: SignedVote, peerId: PeerId): string {
  const { leaf, index, size, path, signature } = proof;
  const head = `{"value":"${vote.value}",${sharedText(vote.issuedAtMs, signature, peerId)}`;
  const place = `"index":${index},"size":${size},"path":"${path}"`;
  return `${head},"leaf":"${leaf}",${place}}`;
}

function sharedText(ms: number, signature: Uint8Array, peerId: PeerId): string {
  const known = shared.get(signature);
  if (known?.ms === ms && known.peerId === peerId) return known.text;
  const fields = { timestamp: isoTime(ms), signature: toBase64(signature), peer_id: peerId };
  const text = JSON.stringify(fields).slice(1, -1);
  shared.set(signature, { ms, peerId, text });
  return text;
}
