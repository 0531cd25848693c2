import { assertNever, type ClusterId } from "@quorate/core";
import type { Change, Clock, Logger, WatchOptions } from "@quorate/ports";
import type { IKeyValue } from "etcd3";
import type { EtcdHosts } from "../client/etcd-hosts.ts";
import { textOf } from "../client/ops.ts";
import { type Keys, parseKey } from "./keys.ts";
import * as values from "./values.ts";

/** One cluster's part of etcd: what every part of the store works with. */
export interface Etcd {
  readonly hosts: EtcdHosts;
  readonly clusterId: ClusterId;
  readonly keys: Keys;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** What a key with its value means; null for a lock. Total: anybody may have written it. */
export function changeOf(
  keys: Keys,
  kv: IKeyValue,
  expected?: WatchOptions["expected"],
): Change | null {
  const path = textOf(kv.key);
  const key = parseKey(keys, path);
  const text = textOf(kv.value);
  const change = <T>(read: values.Read<T>, make: (value: T) => Change): Change =>
    read.ok ? make(read.value) : { kind: "unreadable", key: path, problem: read.error };
  const { kind } = key;
  switch (kind) {
    case "status": {
      const created = kv.version === "1";
      return change(values.readStatus(text), (status) => ({ ...key, status, created }));
    }
    case "record":
      return change(values.readRecord(text), (record) => ({ ...key, record }));
    case "claim":
      return change(values.readClaim(text), (value) => ({ ...key, value }));
    case "batch":
      return change(values.readBatch(text), (batch) => ({ ...key, batch }));
    case "signature":
      return change(values.readSignature(text), (signature) => ({ ...key, signature }));
    case "decision":
      return change(values.readDecision(text), (decision) => ({ ...key, decision }));
    case "vote": {
      const { txId, nodeId } = key;
      const vote = expected?.(txId, nodeId);
      if (vote !== undefined && values.writeVote(vote, vote.peerId) === text)
        return { kind, txId, vote, peerId: vote.peerId };
      return change(values.readVote(text, key), (read) => ({ kind, txId, ...read }));
    }
    case "vote-count":
      return change(values.readCount(text), (count) => ({ ...key, kind: "count", count }));
    case "violation":
      return change(values.readViolation(text, key), (violation) => ({ kind, violation }));
    case "ban":
      return change(values.readBan(text, key.peerId), (ban) => ({ ...key, ban }));
    case "receipts":
      return change(values.readReceiptsValue(text, key), (receipts) => ({ kind, receipts }));
    case "presence":
      return change(values.readPresence(text, key.peerId), (presence) => ({ ...key, presence }));
    case "config":
      return key;
    case "lock":
      return null;
    case "unreadable":
      return { ...key, key: path };
    default:
      return assertNever(key);
  }
}

/** What the deletion of a key means; null where it concerns only the store. */
export function deletionOf(keys: Keys, kv: IKeyValue): Change | null {
  const key = parseKey(keys, textOf(kv.key));
  switch (key.kind) {
    case "status":
      return { ...key, status: null, created: false };
    case "ban":
      return { ...key, ban: null };
    case "claim":
      return { ...key, value: null };
    case "decision":
      return { ...key, decision: null };
    case "presence":
      return { ...key, presence: null };
    case "batch":
      return { ...key, batch: null };
    case "config":
      return key;
    case "unreadable":
      return { ...key, key: textOf(kv.key) };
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

type Kind = Change["kind"];
type ChangeOf<K extends Kind> = Extract<Change, { readonly kind: K }>;

const isOf = <K extends Kind>(kind: K, change: Change | null): change is ChangeOf<K> =>
  change?.kind === kind;

/** What a key of this kind says; null when it is missing or unreadable. */
export function readKey<K extends Kind>(
  keys: Keys,
  kind: K,
  kv: IKeyValue | undefined,
): ChangeOf<K> | null {
  const change = kv === undefined ? null : changeOf(keys, kv);
  return isOf(kind, change) ? change : null;
}

/**
 * What the keys of this kind say. The others are logged and count as absent: a forged key must not
 * stop a transaction, still less count in it.
 */
export function readKeys<K extends Kind>(
  etcd: Etcd,
  kind: K,
  kvs: readonly IKeyValue[] = [],
): ChangeOf<K>[] {
  return kvs.flatMap((kv) => {
    const change = changeOf(etcd.keys, kv);
    if (isOf(kind, change)) return [change];
    return ignore(etcd, kv, change?.kind === "unreadable" ? change.problem : `not a ${kind}`);
  });
}

/** Logs an unreadable key. @returns nothing, for `flatMap` */
export function ignore({ logger }: Etcd, kv: IKeyValue, problem: string): [] {
  logger.warn("unreadable key in etcd is ignored", { etcdPath: textOf(kv.key), problem });
  return [];
}
