import type { NodeId, TxId } from "@quorate/core";
import type { Change, WatchOptions } from "@quorate/core/ports";
import type { WatchEvent } from "../client/watch-response.ts";
import type { Keys } from "./keys.ts";
import type { LostProofs } from "./lost-proofs.ts";
import { Proofs } from "./proofs.ts";
import { readSharedEnd, type SharedEnd, VALUE_START } from "./vote-value.ts";

/**
 * Matches the shared Merkle proofs (`proofs/NAME`) that one revision writes with the votes that
 * refer to them.
 */
export class RevisionProofs {
  readonly #stored = new Map<string, Buffer>();
  readonly #parsed = new Map<string, Proofs>();
  /**
   * Caches the text after the value in each trustee's last stored vote, because votes that were
   * signed together differ only in their values.
   */
  readonly #lastEnds = new Map<NodeId, SharedEnd>();
  readonly #expected: WatchOptions["expected"];
  readonly #lost: LostProofs | undefined;

  constructor(
    { allProofs }: Keys,
    events: readonly WatchEvent[],
    { expected }: WatchOptions,
    lost?: LostProofs,
  ) {
    for (const { key, value, isDelete } of events)
      if (!isDelete && key.startsWith(allProofs))
        this.#stored.set(key.slice(allProofs.length), value);
    this.#expected = expected;
    this.#lost = lost;
  }

  get isEmpty(): boolean {
    return this.#stored.size === 0;
  }

  readonly named = (name: string): Proofs | undefined => {
    const known = this.#parsed.get(name);
    const value = known === undefined ? this.#stored.get(name) : undefined;
    if (value === undefined) return known;
    const proofs = new Proofs(value, this.#expected);
    this.#parsed.set(name, proofs);
    return proofs;
  };

  /**
   * Fast path with the same result as `readVote` in values.ts, but without parsing JSON. Null
   * unless the text is exactly in the format of `writeSharingVote`.
   */
  readVote(txId: TxId, nodeId: NodeId, text: string): Change | null {
    const at = text.indexOf('"', VALUE_START.length);
    const [rest, last] = [text.slice(at), this.#lastEnds.get(nodeId)];
    const end = last?.text === rest ? last : readSharedEnd(rest);
    if (end === null) return null;
    if (end !== last) this.#lastEnds.set(nodeId, end);
    const signed = this.named(end.name)?.find(txId, nodeId);
    if (signed?.vote.txId !== txId || signed.vote.nodeId !== nodeId) return null;
    if (text.slice(0, at) !== `${VALUE_START}${signed.vote.value}`) return null;
    this.#lost?.noteVote(txId, nodeId, end.name);
    return { kind: "vote", txId, vote: signed, peerId: end.peerId };
  }
}
