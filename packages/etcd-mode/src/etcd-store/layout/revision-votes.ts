import { parseNodeId, type NodeId, type TxId, type Value } from "@quorate/core";
import type { Change, WatchOptions } from "@quorate/core/ports";
import type { WatchEvent } from "../client/watch-response.ts";
import { type Keys, parseKey } from "./keys.ts";
import type { LostProofs } from "./lost-proofs.ts";
import { Proofs } from "./proofs.ts";
import { readSharedEnd, type SharedEnd, valueStartOf } from "./vote-value.ts";

/** What a trustee's last stored vote had after its value. */
interface Voter extends SharedEnd {
  readonly nodeId: NodeId;
  readonly proofs: Proofs | undefined;
}

/**
 * Matches the votes of one revision with the shared Merkle proofs (`proofs/NAME`) that it writes.
 *
 * Nearly all of a stored vote repeats an earlier one: the start of its key and value that of the
 * id's previous vote, and the rest that of the trustee's previous vote. So each piece is parsed
 * once, and afterwards only compared.
 */
export class RevisionVotes {
  readonly #keys: Keys;
  readonly #options: WatchOptions;
  readonly #lost: LostProofs | undefined;
  readonly #stored = new Map<string, Buffer>();
  readonly #parsed = new Map<string, Proofs>();
  /** By the last segment of the vote's key. */
  readonly #voters = new Map<string, Voter>();
  #lastId: { readonly txId: TxId; readonly keyStart: string } | undefined;
  #lastValue: { readonly value: Value; readonly start: Buffer } | undefined;

  constructor(keys: Keys, events: readonly WatchEvent[], options: WatchOptions, lost?: LostProofs) {
    const { allProofs } = keys;
    for (const { key, value, isDelete } of events)
      if (!isDelete && key.startsWith(allProofs))
        this.#stored.set(key.slice(allProofs.length), value);
    this.#keys = keys;
    this.#options = options;
    this.#lost = lost;
  }

  readonly proofsNamed = (name: string): Proofs | undefined => {
    const known = this.#parsed.get(name);
    const value = known === undefined ? this.#stored.get(name) : undefined;
    if (value === undefined) return known;
    const proofs = new Proofs(value, this.#options);
    this.#parsed.set(name, proofs);
    return proofs;
  };

  /**
   * Gives the same result as `readVote` in values.ts, without parsing JSON. Null unless the event
   * puts a vote exactly as `writeSharingVote` writes it, and the revision holds its proof.
   */
  read({ key, value: bytes, isDelete }: WatchEvent): Change | null {
    const id = isDelete || this.#stored.size === 0 ? undefined : this.#idOf(key);
    const voter = id && this.#voterOf(key.slice(id.keyStart.length), bytes);
    if (id === undefined || voter === undefined) return null;
    const signed = voter.proofs?.find(id.txId, voter.nodeId);
    if (signed === undefined) return null;
    const { txId, nodeId, value } = signed.vote;
    if (txId !== id.txId || nodeId !== voter.nodeId) return null;
    if (this.#lastValue?.value !== value) this.#lastValue = { value, start: valueStartOf(value) };
    if (!holds(bytes, 0, bytes.length - voter.end.length, this.#lastValue.start)) return null;
    this.#lost?.noteVote(id.txId, nodeId, voter.name);
    return { kind: "vote", txId: id.txId, vote: signed, peerId: voter.peerId };
  }

  /** Undefined unless the key is below an id's votes. */
  #idOf(key: string): { readonly txId: TxId; readonly keyStart: string } | undefined {
    if (this.#lastId && key.startsWith(this.#lastId.keyStart)) return this.#lastId;
    const named = key.startsWith(this.#keys.allVotes) ? parseKey(this.#keys, key) : null;
    if (named?.kind !== "vote") return undefined;
    this.#lastId = { txId: named.txId, keyStart: key.slice(0, -named.nodeId.length) };
    return this.#lastId;
  }

  /** Undefined unless the name is a node id, and the bytes end as a vote with shared proofs does. */
  #voterOf(name: string, bytes: Buffer): Voter | undefined {
    const last = this.#voters.get(name);
    if (last && holds(bytes, bytes.length - last.end.length, bytes.length, last.end)) return last;
    const nodeId = parseNodeId(name);
    const end = readSharedEnd(bytes);
    if (!nodeId.ok || end === null) return undefined;
    const voter = { ...end, nodeId: nodeId.value, proofs: this.proofsNamed(end.name) };
    this.#voters.set(name, voter);
    return voter;
  }
}

/** Whether the bytes from `from` up to `to` are exactly `part`. */
const holds = (bytes: Buffer, from: number, to: number, part: Buffer): boolean =>
  from >= 0 && to - from === part.length && bytes.compare(part, 0, part.length, from, to) === 0;
