import { assertNever, type ClusterId } from "@quorate/core";
import type { Change, Clock, Logger, WatchOptions } from "@quorate/core/ports";
import type { IKeyValue } from "etcd3";
import type { EtcdHosts } from "../client/etcd-hosts.ts";
import { textOf } from "../client/ops.ts";
import type { WatchEvent } from "../client/watch-response.ts";
import { type Keys, parseKey } from "./keys.ts";
import type { LostProofs } from "./lost-proofs.ts";
import { RevisionVotes } from "./revision-votes.ts";
import * as values from "./values.ts";
import { isWritten } from "./vote-value.ts";

/** The context that all parts of the store share, for one Quorate cluster. */
export interface Etcd {
  readonly hosts: EtcdHosts;
  readonly clusterId: ClusterId;
  readonly keys: Keys;
  readonly clock: Clock;
  readonly logger: Logger;
  /**
   * The data version that `readConfig` last found, which decides the format of commits. Undefined
   * before the first read, or if the key is missing.
   */
  dataVersion?: number | undefined;
}

/**
 * Parses a key and its value into a Change, or null for a lock or shared proofs. Never throws,
 * because any writer may have forged the key.
 */
export function changeOf(keys: Keys, kv: IKeyValue, proofsOf?: values.ProofsOf): Change | null {
  const path = textOf(kv.key);
  return putOf(parseKey(keys, path), path, textOf(kv.value), kv.version === "1", proofsOf);
}

/**
 * Converts one revision's watch events into `Change`s.
 * @param lost the watch's tracker of Merkle proofs that are deleted while votes still need them
 */
export function changesOfEvents(
  keys: Keys,
  events: readonly WatchEvent[],
  options: WatchOptions,
  lost?: LostProofs,
): Change[] {
  const deletedProofs = lost?.follow(events) ?? [];
  const votes = new RevisionVotes(keys, events, options, lost);
  const changes: Change[] = [];
  for (const event of events) {
    const change = votes.read(event) ?? changeOfEvent(keys, event, options, votes.proofsNamed);
    if (change !== null && !repeats(change, changes.at(-1))) changes.push(change);
  }
  return deletedProofs.length === 0 ? changes : changes.concat(deletedProofs);
}

/** A new charter and the purge of an id each affect many keys, but are reported as one change. */
function repeats(change: Change, last: Change | undefined): boolean {
  if (change.kind === "archived") return last?.kind === "archived" && last.txId === change.txId;
  return change.kind === "config" && last?.kind === "config";
}

/** Converts a watch event into a Change. Null if the event is not reported to watchers. */
export function changeOfEvent(
  keys: Keys,
  { key, value, isDelete, version }: WatchEvent,
  { expected }: WatchOptions,
  proofsOf?: values.ProofsOf,
): Change | null {
  if (isDelete) return deletionOf(keys, key);
  const named = parseKey(keys, key);
  if (expected && named.kind === "vote-count") return null;
  if (named.kind === "proofs")
    return version === 1
      ? null
      : {
          kind: "unreadable",
          key,
          problem: "the key was overwritten, so its votes are no longer valid",
        };
  if (named.kind === "vote") {
    const vote = expected?.(named.txId, named.nodeId);
    if (vote !== undefined && isWritten(vote, value))
      return { kind: "vote", txId: named.txId, vote, peerId: vote.peerId };
  }
  return putOf(named, key, value.toString(), version === 1, proofsOf);
}

function putOf(
  key: ReturnType<typeof parseKey>,
  path: string,
  text: string,
  created: boolean,
  proofsOf: values.ProofsOf | undefined,
): Change | null {
  const change = <T>(read: values.Read<T>, make: (value: T) => Change): Change =>
    read.ok ? make(read.value) : { kind: "unreadable", key: path, problem: read.error };
  const { kind } = key;
  switch (kind) {
    case "status":
      return change(values.readStatus(text), (status) => ({
        kind,
        txId: key.txId,
        status,
        created,
      }));
    case "record":
      return change(values.readRecord(text), (record) => ({ kind, txId: key.txId, record }));
    case "claim":
      return change(values.readClaim(text), (value) => ({ kind, txId: key.txId, value }));
    case "batch":
      return change(values.readBatch(text), (batch) => ({ ...key, batch }));
    case "signature":
      return change(values.readSignature(text), (signature) => ({ ...key, signature }));
    case "decision":
      return change(values.readDecision(text), (decision) => ({ kind, txId: key.txId, decision }));
    case "vote":
      return change(values.readVote(text, key, proofsOf), (read) => ({
        kind,
        txId: key.txId,
        ...read,
      }));
    case "vote-count":
      return change(values.readCount(text), (count) => ({
        kind: "count",
        txId: key.txId,
        value: key.value,
        count,
      }));
    case "violation":
      return change(values.readViolation(text, key), (violation) => ({ kind, violation }));
    case "ban":
      return change(values.readBan(text, key.peerId), (ban) => ({ ...key, ban }));
    case "receipts":
      return change(values.readReceiptsValue(text, key), (receipts) => ({ kind, receipts }));
    case "presence":
      return change(values.readPresence(text, key.peerId), (presence) => ({ ...key, presence }));
    case "ledger":
      return { ...key, text };
    case "config":
      return key;
    case "lock":
    case "proofs":
      return null;
    case "unreadable":
      return { ...key, key: path };
    default:
      return assertNever(key);
  }
}

function deletionOf(keys: Keys, path: string): Change | null {
  const key = parseKey(keys, path);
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
      return { ...key, key: path };
    case "vote":
      return { kind: "archived", txId: key.txId };
    case "record":
    case "signature":
    case "vote-count":
    case "violation":
    case "receipts":
    case "ledger":
    case "lock":
    case "proofs":
      return null;
    default:
      return assertNever(key);
  }
}

type Kind = Change["kind"];
type ChangeOf<K extends Kind> = Extract<Change, { readonly kind: K }>;

const isOf = <K extends Kind>(kind: K, change: Change | null): change is ChangeOf<K> =>
  change?.kind === kind;

/** Parses a key of the given kind. Null if it is missing or unreadable. */
export function readKey<K extends Kind>(
  keys: Keys,
  kind: K,
  kv: IKeyValue | undefined,
): ChangeOf<K> | null {
  const change = kv === undefined ? null : changeOf(keys, kv);
  return isOf(kind, change) ? change : null;
}

/**
 * Parses keys of the given kind. Other keys are logged and treated as absent, because a forged key
 * must neither block an id nor count in it.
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

/**
 * Logs an unreadable key.
 * @returns an empty array, for use in `flatMap`
 */
export function ignore({ logger }: Etcd, kv: IKeyValue, problem: string): [] {
  logger.warn("an unreadable key in etcd is ignored", { etcdPath: textOf(kv.key), problem });
  return [];
}
