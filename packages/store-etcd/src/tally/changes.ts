import { assertNever, type Result } from "@quorate/core";
import type { Change } from "@quorate/ports";
import type { IEvent } from "etcd3";
import { type Keys, type ParsedKey, parseKey } from "../layout/keys.ts";
import { textOf } from "../client/ops.ts";
import { readReceiptsValue } from "./receipts.ts";
import {
  readBan,
  readBatch,
  readClaim,
  readCount,
  readDecision,
  readPresence,
  readRecord,
  readSignature,
  readStatus,
  readViolation,
  readVote,
} from "../layout/values.ts";

/**
 * What one event of etcd means; null for what concerns nobody outside the store
 * (locks, keys that were cleaned away). Total: what can't be read is
 * an "unreadable" change.
 */
export function changeOf(keys: Keys, event: IEvent): Change | null {
  const keyText = textOf(event.kv.key);
  const key = parseKey(keys, keyText);
  if (event.type === "Delete") return deletionOf(key, keyText);
  const text = textOf(event.kv.value);
  const change = <T>(read: Result<T, string>, make: (value: T) => Change): Change =>
    read.ok ? make(read.value) : { kind: "unreadable", key: keyText, problem: read.error };
  switch (key.kind) {
    case "status": {
      const { txId } = key;
      const created = event.kv.version === "1";
      return change(readStatus(text), (status) => ({ kind: "status", txId, status, created }));
    }
    case "record": {
      const { txId } = key;
      return change(readRecord(text), (record) => ({ kind: "record", txId, record }));
    }
    case "claim": {
      const { txId } = key;
      return change(readClaim(text), (value) => ({ kind: "claim", txId, value }));
    }
    case "batch": {
      const { id } = key;
      return change(readBatch(text), (batch) => ({ kind: "batch", id, batch }));
    }
    case "signature": {
      const { batchId, signer } = key;
      return change(readSignature(text), (signature) => ({
        kind: "signature",
        batchId,
        signer,
        signature,
      }));
    }
    case "decision": {
      const { txId } = key;
      return change(readDecision(text), (decision) => ({ kind: "decision", txId, decision }));
    }
    case "vote": {
      const { txId, nodeId } = key;
      const read = readVote(text, { txId, nodeId });
      return change(read, ({ vote, peerId }) => ({ kind: "vote", txId, vote, peerId }));
    }
    case "vote-count": {
      const { txId, value } = key;
      return change(readCount(text), (count) => ({ kind: "count", txId, value, count }));
    }
    case "violation":
      return change(readViolation(text, key), (violation) => ({ kind: "violation", violation }));
    case "ban": {
      const { peerId } = key;
      return change(readBan(text, peerId), (ban) => ({ kind: "ban", peerId, ban }));
    }
    case "receipts":
      return change(readReceiptsValue(text, key), (receipts) => ({ kind: "receipts", receipts }));
    case "presence": {
      const { peerId } = key;
      return change(readPresence(text, peerId), (presence) => ({
        kind: "presence",
        peerId,
        presence,
      }));
    }
    case "config":
      return { kind: "config" };
    case "lock":
      return null;
    case "unreadable":
      return { kind: "unreadable", key: keyText, problem: key.problem };
    default:
      return assertNever(key);
  }
}

function deletionOf(key: ParsedKey, keyText: string): Change | null {
  switch (key.kind) {
    case "status":
      return { kind: "status", txId: key.txId, status: null, created: false };
    case "ban":
      return { kind: "ban", peerId: key.peerId, ban: null };
    case "claim":
      return { kind: "claim", txId: key.txId, value: null };
    case "decision":
      return { kind: "decision", txId: key.txId, decision: null };
    case "presence":
      return { kind: "presence", peerId: key.peerId, presence: null };
    case "batch":
      return { kind: "batch", id: key.id, batch: null };
    case "config":
      return { kind: "config" };
    case "unreadable":
      return { kind: "unreadable", key: keyText, problem: key.problem };
    case "vote":
      return { kind: "archived", txId: key.txId };
    case "record":
    case "signature":
    case "vote-count":
    case "violation":
    case "receipts":
    case "lock":
      return null;
    default:
      return assertNever(key);
  }
}
