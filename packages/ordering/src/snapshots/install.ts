import { emptySnapshot } from "@quorate/core";
import type { Change } from "@quorate/ports";
import type { StoredState } from "../storage/log-storage.ts";
import { DivergedError } from "../replicated/apply-block.ts";
import { changesOf } from "../replicated/changes.ts";
import { decodeFields, decodeHead, decodeId, idOfLine } from "../replicated/state-codec.ts";
import { segmentAfter } from "../handover/segments.ts";
import type { Head, Tx, Violation } from "../replicated/state.ts";
import type { StateStore } from "../storage/state-store.ts";
import {
  type ChunkName,
  idChunksOf,
  type Layer,
  type LedgerFile,
  type Manifest,
  partChunksOf,
} from "../storage/snapshot-format.ts";
import { IDS_PER_TURN } from "./take.ts";

export interface InstallDependencies extends StoredState {
  /** Tells the running node, as if blocks had made these changes. */
  readonly publish: (changes: readonly Change[]) => void;
  readonly yieldTurn: () => Promise<void>;
}

/**
 * An installation keeps the ids that the snapshot does not name, so none may stem from dropped blocks.
 * The snapshot's own charters tell, because the node may not have found them in the contract yet.
 * @throws DivergedError
 */
export function checkBuildsOnState(manifest: Manifest, { state, tally }: StoredState): void {
  const { charters } = decodeHead(state.snapshots.read(manifest.head).toString());
  const { head } = tally;
  if (segmentAfter(head, charters).isDropped)
    throw new DivergedError(head.height, head.stateHash, "dropped in a restart");
}

/**
 * Brings an older state up to a snapshot whose chunks are stored. It writes into one transaction,
 * which the caller commits. Meanwhile readers see each id as it was at some final block.
 * @param layers those above this node's last snapshot, newest first
 */
export async function installSnapshot(
  manifest: Manifest,
  layers: readonly ChunkName[],
  dependencies: InstallDependencies,
): Promise<void> {
  const { state, tally, ledger, publish, yieldTurn } = dependencies;
  const { snapshots } = state;
  state.db.begin();
  // The head goes first, because an id can't be read without its charter.
  const head = decodeHead(snapshots.read(manifest.head).toString());
  tally.resetTo(head);
  publish([{ kind: "config" }]);
  publish(Array.from(head.bans, ([peerId, ban]) => ({ kind: "ban", peerId, ban })));

  // Then the votes, because an id may point into any layer before its own.
  for (const name of layers) {
    const chunks = partChunksOf(snapshots.readJson<Layer>(name), manifest);
    for (const line of linesOf(snapshots.read(chunks))) state.parts.putLine(line);
    await yieldTurn();
  }

  const writtenBefore = state.lastWrite();
  for (const name of layers) {
    const layer = snapshots.readJson<Layer>(name);
    const lines = linesOf(snapshots.read(idChunksOf(layer, manifest)));
    putFiles(layer.files, state);
    do {
      const changes = lines
        .splice(0, IDS_PER_TURN)
        .flatMap((line) => putId(line, writtenBefore, dependencies));
      if (changes.length > 0) publish(changes);
      await yieldTurn();
    } while (lines.length > 0);
  }

  putFiles(manifest.files, state);
  state.putLedgerHead(manifest.ledger);
  state.parts.dropBefore(manifest.liveFrom);
  snapshots.forgetChanged();
  await ledger.reload();
}

function linesOf(bytes: Buffer): string[] {
  return bytes.toString().split("\n").slice(0, -1);
}

function putFiles(files: readonly LedgerFile[], state: StateStore): void {
  for (const { path, chunks } of files)
    state.putLedgerFile(path, new Uint8Array(state.snapshots.read(chunks)));
}

/**
 * Stores an id, unless a newer layer had it. Most ids are in several.
 * @param writtenBefore the store's last write before the installation
 * @returns what the node must hear. As after a start, it reads a finished id only when it needs it
 */
function putId(line: string, writtenBefore: number, { state, tally }: StoredState): Change[] {
  const txId = idOfLine(line);
  const written = state.lastWriteOf(txId);
  if (written > writtenBefore) return [];
  const { row, violations } = decodeId(line);
  const fields = decodeFields(row);
  state.putRow(fields, row);
  for (const violation of violations) state.putViolation(violation);
  tally.forget(txId);
  const isNew = written === 0;
  if (isNew && isFinished(fields)) return [];
  return changesCreating(state.tx(txId), violations, tally.head);
}

function isFinished({ snapshot, clocks }: Tx): boolean {
  return clocks.day === null || (snapshot.status === "CONFIRMED" && clocks.deadline === null);
}

/** The id is told as a new one, which replaces whatever the node's view has of it. */
function changesCreating(tx: Tx, violations: readonly Violation[], { charters }: Head): Change[] {
  const { txId, status } = tx.snapshot;
  if (status === null) return [{ kind: "status", txId, status, created: false }];
  const changes = changesOf({ before: { ...tx, snapshot: emptySnapshot(txId) }, now: tx });
  const withVoters = changes.flatMap((change): Change[] => {
    if (change.kind !== "vote") return [change];
    const { epoch, nodeId } = change.vote.vote;
    const voter = charters[epoch - 1]?.charter.byNodeId.get(nodeId);
    return voter === undefined ? [] : [{ ...change, peerId: voter.peerId }];
  });
  return [
    ...withVoters,
    ...violations.map((violation): Change => ({ kind: "violation", violation })),
  ];
}
