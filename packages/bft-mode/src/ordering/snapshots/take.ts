import { assert, utf8 } from "@quorate/core";
import type { StoredState } from "../storage/log-storage.ts";
import { toCanonical } from "../replicated/canonical.ts";
import { encodeHead, encodeId } from "../replicated/state-codec.ts";
import type { SnapshotStore } from "../storage/snapshot-store.ts";
import type { Head } from "../replicated/state.ts";
import {
  type ChunkName,
  type HeldSnapshot,
  type Layer,
  type LedgerFile,
  type Lifetime,
  type Manifest,
  SNAPSHOT_LIMITS,
} from "../storage/snapshot-format.ts";
import { ledgerFilesSince } from "./ledger-files.ts";

/** Ids processed before yielding to the event loop: about 10 ms of work. */
export const IDS_PER_TURN = 250;

/**
 * Whether a snapshot is due. The first one is due after the first block that ends with rules
 * version 2 in force, and later ones after every `intervalChars` of blocks.
 */
export function isSnapshotDue({ logChars }: Head, last: Manifest | null): boolean {
  if (logChars === undefined) return false;
  return last === null || logChars - last.logChars >= SNAPSHOT_LIMITS.intervalChars;
}

/**
 * Writes the current state as snapshot chunks. Equal states give equal chunk names. No block may be
 * executed meanwhile, and the caller commits the state.
 */
export async function takeSnapshot(
  last: Manifest | null,
  { state, tally, ledger }: StoredState,
  yieldTurn: () => Promise<void>,
): Promise<HeldSnapshot> {
  const { snapshots } = state;
  const { height, hash, logChars = 0 } = tally.head;
  const layers = new LayerWriter(snapshots, height, last?.layer ?? null);
  state.db.begin();
  if (last === null) snapshots.markAllChanged();
  for (;;) {
    const txIds = snapshots.takeChanged(IDS_PER_TURN);
    for (const id of state.storedIds(txIds))
      layers.addLine(id.isArchived ? "archived" : "live", encodeId(id));
    if (txIds.length < IDS_PER_TURN) break;
    await yieldTurn();
  }

  // Older data is no longer needed: every unarchived id was last written at or after the start of
  // its archival (`day`) timer, and refers to no votes before that.
  const liveFrom = state.oldestDay() ?? height + 1;
  state.parts.dropBefore(liveFrom);
  for (const line of state.parts.linesFrom((last?.height ?? 0) + 1)) layers.addLine("parts", line);

  ledger.save();
  const ledgerHead = await state.ledger.head();
  assert(ledgerHead !== null, "the first block begins the ledger");
  const files: LedgerFile[] = [];
  for (const { path, bytes, isFinished } of ledgerFilesSince(
    last?.ledger ?? null,
    ledgerHead,
    state,
  )) {
    if (isFinished) {
      layers.addFile(path, bytes);
      await yieldTurn();
    } else files.push({ path, chunks: snapshots.write("top", height, bytes) });
  }

  const manifest: Manifest = {
    format: "quorate-snapshot/1",
    height,
    logChars,
    head: snapshots.write("top", height, utf8(encodeHead(tally.head))),
    layer: layers.end(),
    liveFrom,
    ledger: ledgerHead,
    files,
  };
  const root = snapshots.writeChunk("top", height, canonicalBytes(manifest));
  return { root, block: hash, signatures: [], manifest };
}

function canonicalBytes(document: Manifest | Layer): Uint8Array {
  return utf8(JSON.stringify(toCanonical(document)));
}

type Lines = keyof Pick<Layer, "archived" | "live" | "parts">;

/**
 * Writes ids, votes and ledger files into snapshot layers, and starts a new layer whenever one is
 * full.
 */
class LayerWriter {
  readonly #store: SnapshotStore;
  readonly #height: number;
  #previous: ChunkName | null;
  readonly #lines: Record<Lines, string[]> = { archived: [], live: [], parts: [] };
  readonly #files: LedgerFile[] = [];
  #size = 0;

  constructor(store: SnapshotStore, height: number, previous: ChunkName | null) {
    this.#store = store;
    this.#height = height;
    this.#previous = previous;
  }

  addLine(kind: Lines, line: string): void {
    this.#lines[kind].push(`${line}\n`);
    this.#grow(line.length + 1);
  }

  addFile(path: string, bytes: Uint8Array): void {
    this.#files.push({ path, chunks: this.#store.write("archive", this.#height, bytes) });
    this.#grow(bytes.length);
  }

  /**
   * Finishes the current layer, unless it is empty and an earlier one exists.
   * @returns the newest layer
   */
  end(): ChunkName {
    if (this.#size === 0 && this.#previous !== null) return this.#previous;
    const layer: Layer = {
      previous: this.#previous,
      archived: this.#write("archived", "archive"),
      live: this.#write("live", "live"),
      parts: this.#write("parts", "live"),
      files: this.#files.splice(0),
    };
    this.#size = 0;
    this.#previous = this.#store.writeChunk("archive", this.#height, canonicalBytes(layer));
    return this.#previous;
  }

  #write(kind: Lines, lifetime: Lifetime): ChunkName[] {
    const bytes = Buffer.from(this.#lines[kind].splice(0).join(""));
    return this.#store.write(lifetime, this.#height, bytes);
  }

  #grow(size: number): void {
    this.#size += size;
    if (this.#size >= SNAPSHOT_LIMITS.layerBytes) this.end();
  }
}
