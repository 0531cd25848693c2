import type { PeerId } from "@quorate/core";
import type { Note } from "../peers/notes.ts";
import type { LogParts } from "./parts.ts";

/**
 * Routes a peer's note (a message outside consensus) to the component that handles it.
 * @returns the estimated CPU cost in ms, or null for the default cost
 */
export async function routeNote(from: PeerId, note: Note, parts: LogParts): Promise<number | null> {
  const { store, exchange, ledger, handover, poll, reporter, snapshots } = parts;
  switch (note.kind) {
    case "charter":
      return handover.onCharter(from, note);
    case "getChunk":
      return snapshots.onGetChunk(from, note);
    case "chunk":
      return snapshots.onChunk(from, note);
    case "poll":
      return handover.segments.segment.isDropped ? null : poll.onPoll(from, note);
    case "reports":
      return parts.reportExchange.onReports(from, note);
    case "hello":
      store.roster.onHello(from, note);
      return null;
    case "echo":
      store.roster.onEcho(note);
      return null;
    case "status":
      handover.onStatus(from, note);
      return null;
    case "snapshots":
      snapshots.onOffer(from, note);
      return null;
    case "ask":
      exchange.onAsk(from, note.certificate);
      return null;
    case "answer":
      exchange.onAnswer(from, note.batchId, note.signature);
      return null;
    case "waiting":
      poll.onWaiting(from, note);
      return null;
    case "anchor":
    case "anchorSignature":
      reporter.onNote(from, note);
      return null;
    case "checkpoint":
      await ledger.onCheckpoint(from, note.note);
      return null;
    case "cosignature":
      await ledger.onCosignature(from, note.note);
      return null;
  }
}
