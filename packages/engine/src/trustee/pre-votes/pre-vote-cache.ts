import type { NodeId, PreVote, QuestionName, Value } from "@quorate/core";
import { type Body, bodyOf, isWaiting, toPreVote, sharedWith } from "./body.ts";
import { SortedNames } from "./sorted-names.ts";

/** A name's question at this node: open, ended without a record, or never asked. */
export type Here = "open" | "ended" | "unasked";

/** One trustee's part of the cache. */
export interface Author {
  readonly nodeId: NodeId;
  /** Its position in each row. */
  readonly slot: number;
  /** The names that count against its share, oldest first. */
  readonly charged: Set<QuestionName>;
  /** Whether one of its pre-votes found no room, or was evicted. Reset it when they are fetched again. */
  hasLost: boolean;
}

/** The pre-votes on one name, by slot. It has at least one. */
type Row = (Body | undefined)[];

/** A name that is not open here. */
interface Charge {
  payer: Author;
  readonly isUnasked: boolean;
  isPending: boolean;
}

const NONE: ReadonlyMap<NodeId, PreVote> = new Map();

/**
 * The other trustees' newest pre-votes.
 *
 * Those on questions that are open here are always kept, so this node's own limit bounds them. Any other
 * name is charged to one of the trustees that have it, and at most `namesMax` are kept. A trustee may use
 * room that the others leave free. In a full cache, only the trustee with the most charged names loses
 * pre-votes, so none can displace another's that are within an equal share.
 */
export class PreVoteCache {
  readonly #namesMax: () => number;
  readonly #authors: (Author | undefined)[] = [];
  readonly #rows = new Map<QuestionName, Row>();
  readonly #charges = new Map<QuestionName, Charge>();
  /** The names that were never asked here, and on which another trustee waits. */
  readonly pending = new SortedNames();

  constructor(namesMax: () => number) {
    this.#namesMax = namesMax;
  }

  addAuthor(nodeId: NodeId): Author {
    const free = this.#authors.indexOf(undefined);
    const slot = free === -1 ? this.#authors.length : free;
    const author: Author = { nodeId, slot, charged: new Set(), hasLost: false };
    this.#authors[slot] = author;
    return author;
  }

  removeAuthor(author: Author): void {
    this.clear(author);
    this.#authors[author.slot] = undefined;
  }

  /** Drops all of an author's pre-votes. */
  clear(author: Author): void {
    for (const [name, row] of this.#rows)
      if (row[author.slot] !== undefined) this.#remove(author, name, row);
    author.hasLost = false;
  }

  has(name: QuestionName): boolean {
    return this.#rows.has(name);
  }

  /** @returns undefined if the author has no cached pre-vote on the name */
  valueOf(author: Author, name: QuestionName): Value | null | undefined {
    return this.#rows.get(name)?.[author.slot]?.value;
  }

  /** Whether many more of the author's names would be kept. */
  hasRoomFor(author: Author): boolean {
    return this.#room > this.#namesMax() / 10 || author.charged.size < this.#share / 2;
  }

  /** Call now and then, because `namesMax` may have shrunk. */
  trim(): void {
    while (this.#room < 0) if (!this.#evict(0)) return;
  }

  on(name: QuestionName): ReadonlyMap<NodeId, PreVote> {
    const row = this.#rows.get(name);
    if (row === undefined) return NONE;
    const preVotes = new Map<NodeId, PreVote>();
    for (const author of this.#authors) {
      const body = author && row[author.slot];
      if (author !== undefined && body !== undefined)
        preVotes.set(author.nodeId, toPreVote(name, body));
    }
    return preVotes;
  }

  /** The trustees that have a value for the name, and would still vote for it. */
  waitingOn(name: QuestionName): readonly NodeId[] {
    const row = this.#rows.get(name) ?? [];
    const isWaitingOn = ({ slot }: Author): boolean =>
      row[slot] !== undefined && isWaiting(row[slot]);
    return this.#authorsOf(row)
      .filter(isWaitingOn)
      .map(({ nodeId }) => nodeId)
      .toSorted();
  }

  /**
   * Adds the first pre-vote on a name.
   * @returns false if there is no room for it
   */
  add(author: Author, preVote: PreVote, here: Here): boolean {
    if (here !== "open" && !this.#makeRoom(author)) {
      author.hasLost = true;
      return false;
    }
    // An array that is created with its length has no spare capacity.
    const row: Row = this.#authors.map(() => undefined);
    row[author.slot] = bodyOf(preVote);
    this.#rows.set(preVote.name, row);
    if (here !== "open") this.#charge(preVote.name, row, author, here === "unasked");
    return true;
  }

  /** Sets an author's pre-vote on a name that is cached. */
  replace(author: Author, preVote: PreVote): void {
    const { name } = preVote;
    const row = this.#rows.get(name) ?? [];
    row[author.slot] = sharedWith(row, bodyOf(preVote));
    const charge = this.#charges.get(name);
    if (charge === undefined) return;
    if (author.charged.size + 1 < charge.payer.charged.size) this.#transfer(name, charge, author);
    this.#notePending(name, row, charge);
  }

  /** Call when the name's question is open here. */
  open(name: QuestionName): void {
    const row = this.#rows.get(name);
    if (row === undefined || !this.#charges.has(name)) return;
    this.delete(name);
    // The key is now the question's own string, which saves a copy of each name.
    this.#rows.set(name, row);
  }

  /** Call when the name's question has ended here. */
  end(name: QuestionName): void {
    const row = this.#rows.get(name);
    if (row === undefined) return;
    this.delete(name);
    const payer = leastCharged(this.#authorsOf(row));
    if (payer !== undefined && this.#makeRoom(payer)) {
      this.#rows.set(name, row);
      this.#charge(name, row, payer, false);
    } else for (const holder of this.#authorsOf(row)) holder.hasLost = true;
  }

  delete(name: QuestionName): void {
    this.#rows.delete(name);
    const charge = this.#charges.get(name);
    if (charge === undefined) return;
    this.#charges.delete(name);
    charge.payer.charged.delete(name);
    if (charge.isPending) this.pending.delete(name);
  }

  #charge(name: QuestionName, row: Row, payer: Author, isUnasked: boolean): void {
    const charge: Charge = { payer, isUnasked, isPending: false };
    this.#charges.set(name, charge);
    payer.charged.add(name);
    this.#notePending(name, row, charge);
  }

  #transfer(name: QuestionName, charge: Charge, payer: Author): void {
    charge.payer.charged.delete(name);
    charge.payer = payer;
    payer.charged.add(name);
  }

  #notePending(name: QuestionName, row: Row, charge: Charge): void {
    const isPending = charge.isUnasked && row.some((body) => body !== undefined && isWaiting(body));
    if (isPending === charge.isPending) return;
    charge.isPending = isPending;
    if (isPending) this.pending.add(name);
    else this.pending.delete(name);
  }

  /** How many more names fit that are not open here. */
  get #room(): number {
    return this.#namesMax() - this.#charges.size;
  }

  get #share(): number {
    return Math.floor(this.#namesMax() / this.#authors.filter((one) => one !== undefined).length);
  }

  /** @returns whether the author may have one more charged name */
  #makeRoom(author: Author): boolean {
    while (this.#room <= 0) if (!this.#evict(author.charged.size + 1)) return false;
    return true;
  }

  /**
   * Drops the oldest pre-votes of the author with the most charged names.
   * @returns false if it has no more than its share, or than `spared`
   */
  #evict(spared: number): boolean {
    const authors = this.#authors.filter((one) => one !== undefined);
    const most = authors.reduce((a, b) => (b.charged.size > a.charged.size ? b : a));
    const excess = most.charged.size - Math.max(this.#share, spared);
    if (excess <= 0) return false;
    most.hasLost = true;
    // Several go at once, because finding the oldest entry of a Set is slow after many deletions.
    const count = Math.ceil(Math.min(excess / 2, this.#namesMax() / 1_000));
    for (const name of most.charged.values().take(count).toArray())
      this.#remove(most, name, this.#rows.get(name) ?? []);
    return true;
  }

  /** Drops one pre-vote. The others on its name stay. */
  #remove(author: Author, name: QuestionName, row: Row): void {
    row[author.slot] = undefined;
    const next = leastCharged(this.#authorsOf(row));
    if (next === undefined) return this.delete(name);
    const charge = this.#charges.get(name);
    if (charge === undefined) return;
    if (charge.payer === author) this.#transfer(name, charge, next);
    this.#notePending(name, row, charge);
  }

  #authorsOf(row: Row): readonly Author[] {
    return this.#authors.filter(
      (one): one is Author => one !== undefined && row[one.slot] !== undefined,
    );
  }
}

function leastCharged(authors: readonly Author[]): Author | undefined {
  let least = authors[0];
  for (const author of authors)
    if (least === undefined || author.charged.size < least.charged.size) least = author;
  return least;
}
