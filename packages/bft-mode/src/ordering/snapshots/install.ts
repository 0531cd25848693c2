import { emptySnapshot } from "@quorate/core";
import type { Change } from "@quorate/core/ports";
import { segmentAfter } from "../handover/segments.ts";
import { DivergedError } from "../replicated/apply-block.ts";
import { addChanges } from "../replicated/changes.ts";
import type { Head, Tx, Violation } from "../replicated/state.ts";
import { decodeFields, decodeHead, decodeId, idOfLine } from "../replicated/state-codec.ts";
import type { StoredState } from "../storage/log-storage.ts";
import {
  type ChunkName,
  idChunksOf,
  type Layer,
  type LedgerFile,
  type Manifest,
  partChunksOf,
} from "../storage/snapshot-format.ts";
import type { StateStore } from "../storage/state-store.ts";
import { IDS_PER_TURN } from "./take.ts";

export interface InstallDependencies extends StoredState {
  /** Publishes changes to the running node, as if blocks had made them. */
  readonly publish: (changes: readonly Change[]) => void;
  readonly yieldTurn: () => Promise<void>;
}

/**
 * Checks that no restart has dropped blocks that this node has executed. An installation keeps the
 * ids that the snapshot does not mention, so none may come from a dropped block. It uses the
 * snapshot's own charters, because the node may not have found them in the contract yet.
 * @throws DivergedError
 */
export function checkBuildsOnState(manifest: Manifest, { state, tally }: StoredState): void {
  const { charters } = decodeHead(state.snapshots.read(manifest.head).toString());
  const { head } = tally;
  if (segmentAfter(head, charters).isDropped)
    throw new DivergedError(head.height, head.stateHash, "dropped in a restart");
}

/**
 * Updates an older state to a snapshot whose chunks are stored. It writes into one transaction,
 * which the caller commits. Meanwhile readers see each id as it was at some final block.
 * @param layers the incremental layers after this node's last snapshot, newest first
 */
export async function installSnapshot(
  manifest: Manifest,
  layers: readonly ChunkName[],
  dependencies: InstallDependencies,
): Promise<void> {
  const { state, tally, ledger, publish, yieldTurn } = dependencies;
  const { snapshots } = state;
  state.db.begin();
  // Install the head first, because it holds the charters, and an id can't be read without its
  // charter.
  const head = decodeHead(snapshots.read(manifest.head).toString());
  tally.resetTo(head);
  publish([{ kind: "config" }]);
  publish(Array.from(head.bans, ([peerId, ban]) => ({ kind: "ban", peerId, ban })));

  // Install the votes before the ids, because an id may refer to votes in any earlier layer.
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
 * Stores an id from a snapshot layer, unless a newer layer has already supplied it. Most ids appear
 * in several layers.
 * @param writtenBefore the number of the store's last write before the installation
 * @returns the changes to publish. There are none for a new id that is already finished, which the
 * node reads on demand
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

/** Describes the id as newly created, so that it replaces any existing entry in the node's view. */
function changesCreating(tx: Tx, violations: readonly Violation[], { charters }: Head): Change[] {
  const { txId, status } = tx.snapshot;
  if (status === null) return [{ kind: "status", txId, status, created: false }];
  const changes: Change[] = [];
  addChanges({ before: { ...tx, snapshot: emptySnapshot(txId) }, now: tx }, changes);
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
