import { DivergedError } from "../replicated/apply-block.ts";
import { decodeHead } from "../replicated/state-codec.ts";
import type { Head } from "../replicated/state.ts";
import type { SnapshotStore } from "../storage/snapshot-store.ts";
import {
  type ChunkName,
  heightOf,
  idChunksOf,
  type Layer,
  type Manifest,
  partChunksOf,
  type SignedSnapshot,
} from "../storage/snapshot-format.ts";

/** How many missing chunks to identify in advance. It is enough to keep all peers busy. */
const AHEAD = 128;

/**
 * Finds the chunks of a certified snapshot that the store lacks, by following its chain of
 * incremental layers back to this node's own last layer. An interrupted download therefore resumes,
 * even for a later snapshot.
 */
export class Download {
  readonly target: SignedSnapshot;
  /** The snapshot's manifest. Null until its chunk has arrived. */
  manifest: Manifest | null = null;
  /** The snapshot's incremental layers that must be installed, newest first. */
  readonly layers: ChunkName[] = [];
  readonly #own: Manifest | null;
  readonly #store: SnapshotStore;
  /** The manifest or layer to read next. */
  #next: ChunkName | null;
  #lacking: ChunkName[] = [];
  #head: Head | null = null;

  /** @param own this node's last snapshot */
  constructor(target: SignedSnapshot, own: Manifest | null, store: SnapshotStore) {
    this.target = target;
    this.#own = own;
    this.#store = store;
    this.#next = target.root;
  }

  /** The chunks to fetch before `head` can be read. */
  lackingOfHead(): readonly ChunkName[] {
    const { root } = this.target;
    if (this.#head !== null) return [];
    if (!this.#store.has(root)) return [root];
    return this.#store.readJson<Manifest>(root).head.filter((name) => !this.#store.has(name));
  }

  /**
   * The head of the snapshot's state. It shows which branch of the consensus log the snapshot is
   * on, which the signatures do not.
   */
  get head(): Head {
    const store = this.#store;
    this.#head ??= decodeHead(
      store.read(store.readJson<Manifest>(this.target.root).head).toString(),
    );
    return this.#head;
  }

  /**
   * Follows the snapshot's references as far as the stored chunks allow.
   * @returns the chunks to fetch, most urgent first. Empty when the snapshot is complete
   * @throws DivergedError if the snapshot does not build on this node's own last snapshot
   */
  advance(): readonly ChunkName[] {
    const isLacking = (name: ChunkName): boolean => !this.#store.has(name);
    this.#lacking = this.#lacking.filter(isLacking);
    while (this.#next !== null && this.#lacking.length < AHEAD) {
      if (isLacking(this.#next)) return [this.#next, ...this.#lacking];
      this.#lacking.push(...this.#read(this.#next).filter(isLacking));
    }
    return this.#lacking;
  }

  /**
   * Parses a stored manifest or layer.
   * @returns the chunks that it refers to
   */
  #read(name: ChunkName): ChunkName[] {
    if (this.manifest === null) {
      this.manifest = this.#store.readJson<Manifest>(name);
      const { layer, head, files } = this.manifest;
      this.#descendTo(layer);
      return [...head, ...files.flatMap(({ chunks }) => chunks)];
    }
    const layer = this.#store.readJson<Layer>(name);
    this.layers.push(name);
    this.#descendTo(layer.previous);
    return [
      ...idChunksOf(layer, this.manifest),
      ...partChunksOf(layer, this.manifest),
      ...layer.files.flatMap(({ chunks }) => chunks),
    ];
  }

  #descendTo(layer: ChunkName | null): void {
    const own = this.#own;
    const isNew = layer !== null && heightOf(layer) > (own?.height ?? 0);
    if (!isNew && own !== null && layer !== own.layer)
      throw new DivergedError(own.height, own.layer, layer ?? "empty");
    this.#next = isNew ? layer : null;
  }
}
