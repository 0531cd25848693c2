import {
  assert,
  formatPart,
  markVerifiedPart,
  type NodeId,
  type PeerId,
  parseJson,
  partsOfVerified,
  readPart,
  unwrap,
  type Verify,
} from "@quorate/core";
import type { Change, ChangeSet } from "@quorate/core/ports";

/** A change set in a form that is cheap to keep, and to copy to another thread. */
export interface PackedChanges extends ChangeSet {
  /** Verified votes by frame, which `changes` then lacks. */
  readonly parts: readonly { readonly partJson: string; readonly peerId: PeerId }[];
}

/** Neither history's rows nor the ledger's entries depend on these changes. */
const UNUSED: ReadonlySet<Change["kind"]> = new Set(["count", "archived", "batch", "presence"]);

/**
 * Replaces the votes with one text for each frame, so that history neither hashes nor verifies them
 * again. If any vote is unverified, all stay as they are, and history judges them. The parts are in
 * the order of the ledger's entries, which every trustee derives from the single votes.
 */
export function packChanges({ revision, changes }: ChangeSet): PackedChanges {
  const used = changes.filter(({ kind }) => !UNUSED.has(kind));
  const cast = used.filter((change) => change.kind === "vote");
  const peerIds = peerIdsIn(cast);
  const parts = peerIds && partsOfVerified(cast.map(({ vote }) => vote));
  if (peerIds === null || parts === null) return { revision, changes: used, parts: [] };
  return {
    revision,
    changes: used.filter(({ kind }) => kind !== "vote"),
    parts: parts.map((part) => {
      const peerId = peerIds.get(part.votes[0].nodeId);
      assert(peerId !== undefined, "each part has votes of this revision");
      return { partJson: formatPart(part), peerId };
    }),
  };
}

/** The peer id that is stored with each trustee's votes. Null if a trustee's votes name several. */
function peerIdsIn(cast: readonly Extract<Change, { kind: "vote" }>[]): Map<NodeId, PeerId> | null {
  const peerIds = new Map<NodeId, PeerId>();
  for (const { vote, peerId } of cast) {
    const { nodeId } = vote.vote;
    const known = peerIds.get(nodeId);
    if (known === undefined) peerIds.set(nodeId, peerId);
    else if (known !== peerId) return null;
  }
  return peerIds;
}

/** @param verify the function with which history would otherwise verify the votes */
export function unpackChanges(packed: PackedChanges, verify: Verify): ChangeSet {
  const parts = packed.parts.map(({ partJson, peerId }): Change => {
    const { part } = unwrap(parseJson(partJson, "a packed part", readPart));
    markVerifiedPart(part, verify);
    return { kind: "part", part, partJson, peerId };
  });
  return { revision: packed.revision, changes: [...parts, ...packed.changes] };
}
