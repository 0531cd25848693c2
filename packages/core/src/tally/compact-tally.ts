import type { NodeId, Value } from "../ids.ts";
import { assert } from "../result.ts";
import type { SignedVote } from "../vote/vote.ts";

/** An append-only list of votes. Each tally that shares it sees only the first `size` of them. */
interface VoteList {
  readonly votes: SignedVote[];
  /** Each node's position in `votes`, in the same order. */
  readonly positions: Map<NodeId, number>;
  /** The first vote's value. */
  value: Value | null;
  /** How many votes, from the first one on, have that value. */
  agreeing: number;
}

const newList = (): VoteList => ({ votes: [], positions: new Map(), value: null, agreeing: 0 });

function append(list: VoteList, nodeId: NodeId, vote: SignedVote, value = vote.vote.value): void {
  list.value ??= value;
  if (list.agreeing === list.votes.length && value === list.value) list.agreeing++;
  list.positions.set(nodeId, list.votes.length);
  list.votes.push(vote);
}

/**
 * The votes on one id, by node id, in the order in which they were recorded. A tally never changes,
 * and yet adding a vote copies nothing: the new tally shares the old one's list, and sees more of
 * it. The list is copied only if a vote is replaced, or if one tally is continued in two ways.
 *
 * It can't be sent to another thread. Copy it to a `Map` for that.
 */
export class Tally implements ReadonlyMap<NodeId, SignedVote> {
  static readonly EMPTY: Tally = new Tally(newList(), 0);

  readonly size: number;
  readonly #list: VoteList;

  private constructor(list: VoteList, size: number) {
    this.size = size;
    this.#list = list;
  }

  /** The tally of these entries, which must have distinct keys. A tally is returned as it is. */
  static of(entries: Iterable<readonly [NodeId, SignedVote]>): Tally {
    if (entries instanceof Tally) return entries;
    const list = newList();
    for (const [nodeId, vote] of entries) append(list, nodeId, vote);
    assert(list.positions.size === list.votes.length, "a tally has one vote for each node");
    return new Tally(list, list.votes.length);
  }

  /** Adds a vote at the end, or puts it in the place of its node's earlier vote. */
  with(vote: SignedVote): Tally {
    const { size } = this;
    const { votes, positions } = this.#list;
    const { nodeId, value } = vote.vote;
    const position = positions.get(nodeId);
    if (position !== undefined && position <= size && votes[position] === vote)
      return position < size ? this : new Tally(this.#list, size + 1);
    if (position !== undefined && position < size)
      return Tally.of(this.#entries().with(position, [nodeId, vote]));
    // An empty tally may be shared by many ids, so its list stays empty.
    if (size === 0 || size < votes.length) return Tally.of([...this.#entries(), [nodeId, vote]]);
    append(this.#list, nodeId, vote, value);
    return new Tally(this.#list, size + 1);
  }

  withAll(votes: readonly SignedVote[]): Tally {
    return votes.reduce<Tally>((tally, vote) => tally.with(vote), this);
  }

  /** The votes that pass a test. If all do, this tally itself. */
  filter(passes: (vote: SignedVote, nodeId: NodeId) => boolean): Tally {
    const failed = new Set<NodeId>();
    this.forEach((vote, nodeId) => passes(vote, nodeId) || failed.add(nodeId));
    return failed.size === 0 ? this : Tally.of(this.#entries().filter(([id]) => !failed.has(id)));
  }

  /** The vote that was recorded at this position, counted from 0. */
  at(position: number): SignedVote | undefined {
    return position < this.size ? this.#list.votes[position] : undefined;
  }

  /** The votes after the first `size`. */
  since(size: number): SignedVote[] {
    return this.#list.votes.slice(size, this.size);
  }

  /** Whether this tally begins with all the votes of an older one: none was replaced or removed. */
  extends(older: Tally): boolean {
    if (older.size > this.size) return false;
    return older.#list === this.#list || older.since(0).every((one, at) => one === this.at(at));
  }

  /** Whether no two votes differ in value. */
  get isUniform(): boolean {
    return this.size <= this.#list.agreeing;
  }

  countOf(value: Value): number {
    if (this.isUniform) return value === this.#list.value ? this.size : 0;
    return this.since(0).filter(({ vote }) => vote.value === value).length;
  }

  /** The number of votes for each value, in the order of the values' first votes. */
  counts(): Map<Value, number> {
    const { value, agreeing } = this.#list;
    const counts = new Map<Value, number>();
    if (value !== null) counts.set(value, Math.min(agreeing, this.size));
    for (const { vote } of this.since(agreeing))
      counts.set(vote.value, (counts.get(vote.value) ?? 0) + 1);
    return counts;
  }

  get(nodeId: NodeId): SignedVote | undefined {
    return this.at(this.#list.positions.get(nodeId) ?? this.size);
  }

  has(nodeId: NodeId): boolean {
    return this.get(nodeId) !== undefined;
  }

  forEach(visit: (vote: SignedVote, nodeId: NodeId, tally: Tally) => void): void {
    let position = 0;
    for (const nodeId of this.#list.positions.keys()) {
      const vote = this.at(position++);
      if (vote === undefined) return;
      visit(vote, nodeId, this);
    }
  }

  keys(): MapIterator<NodeId> {
    return [...this.#list.positions.keys()].slice(0, this.size).values();
  }

  values(): MapIterator<SignedVote> {
    return this.since(0).values();
  }

  entries(): MapIterator<[NodeId, SignedVote]> {
    return this.#entries().values();
  }

  [Symbol.iterator](): MapIterator<[NodeId, SignedVote]> {
    return this.entries();
  }

  #entries(): [NodeId, SignedVote][] {
    const entries: [NodeId, SignedVote][] = [];
    this.forEach((vote, nodeId) => entries.push([nodeId, vote]));
    return entries;
  }
}
