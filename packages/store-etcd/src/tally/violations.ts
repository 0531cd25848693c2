import { assert, type PeerId, type TxId } from "@quorate/core";
import {
  type BanEntry,
  type StandaloneViolation,
  StoreError,
  type ViolationsPage,
} from "@quorate/ports";
import type { IKeyValue, IRequestOp } from "etcd3";
import type { CallOptions, EtcdHosts } from "../client/etcd-hosts.ts";
import { parseKey } from "../layout/keys.ts";
import {
  absent,
  get,
  getRange,
  keyBytes,
  kvOf,
  put,
  rangeEnd,
  textOf,
  unchanged,
} from "../client/ops.ts";
import { readRanges } from "../client/ranges.ts";
import type { Reading } from "../layout/snapshot.ts";
import {
  readBan,
  readBanGrade,
  readViolation,
  writeBan,
  writeViolation,
} from "../layout/values.ts";

/**
 * Records a violation and bans for it, in one Txn, once. A ban that is as strong
 * already stays as it is; a weaker one is replaced.
 */
export async function recordViolationOnce(
  hosts: EtcdHosts,
  { keys }: Reading,
  { violation, ban }: StandaloneViolation,
  options: CallOptions,
): Promise<boolean> {
  const { txId, peerId, type } = violation;
  const violationKey = keys.violation(txId, peerId, type);
  const banKey = keys.banned(peerId);
  for (;;) {
    const before = await hosts.idempotent(
      "violation",
      (client, call) => client.kv.txn({ success: [get(violationKey), get(banKey)] }, call),
      options,
    );
    if (kvOf(before.responses[0]) !== null) return false;
    const banKv = kvOf(before.responses[1]);
    const stands =
      banKv !== null && (ban.grade !== "PROOF" || readBanGrade(textOf(banKv.value)) === "PROOF");
    const puts: IRequestOp[] = [put(violationKey, writeViolation(violation))];
    if (!stands) puts.push(put(banKey, writeBan(ban, txId)));
    const compare = [absent(violationKey), unchanged(banKey, BigInt(banKv?.mod_revision ?? 0))];
    const written = await hosts.once(
      "violation",
      (client, call) => client.kv.txn({ compare, success: puts }, call),
      options,
    );
    // Lost only to a writer that recorded this violation or moved this ban: the next read shows it.
    if (written.succeeded) return true;
  }
}

export async function restoreBanOnce(
  hosts: EtcdHosts,
  { keys }: Reading,
  { violation, ban }: StandaloneViolation,
  version: bigint,
  options: CallOptions,
): Promise<boolean> {
  const { txId, peerId, type } = violation;
  const compare = [unchanged(keys.banned(peerId), version)];
  const success = [
    put(keys.violation(txId, peerId, type), writeViolation(violation)),
    put(keys.banned(peerId), writeBan(ban, txId)),
  ];
  const written = await hosts.once(
    "bans",
    (client, call) => client.kv.txn({ compare, success }, call),
    options,
  );
  return written.succeeded;
}

export async function readBanList(
  hosts: EtcdHosts,
  { keys, logger }: Reading,
  options: CallOptions,
): Promise<{
  readonly revision: bigint;
  readonly bans: ReadonlyMap<PeerId, BanEntry>;
  readonly versions: ReadonlyMap<PeerId, bigint>;
}> {
  const reads = [getRange(keys.bans)];
  const { ranges, revision } = await readRanges(hosts, "bans", reads, { ...options, logger });
  const bans = new Map<PeerId, BanEntry>();
  // Also of bans that nobody can read: a genuine one may have to be written over them.
  const versions = new Map<PeerId, bigint>();
  for (const kv of ranges[0]?.kvs ?? []) {
    const key = textOf(kv.key);
    const parsed = parseKey(keys, key);
    if (parsed.kind !== "ban") {
      logger.warn("unreadable key in etcd is ignored", { etcdPath: key, problem: "not a peer id" });
      continue;
    }
    versions.set(parsed.peerId, BigInt(kv.mod_revision));
    const ban = readBan(textOf(kv.value), parsed.peerId);
    if (ban.ok) bans.set(parsed.peerId, ban.value);
    else logger.warn("unreadable key in etcd is ignored", { etcdPath: key, problem: ban.error });
  }
  return { revision: BigInt(revision), bans, versions };
}

export async function readViolationsOf(
  hosts: EtcdHosts,
  reading: Reading,
  txId: TxId,
  options: CallOptions,
): Promise<readonly StandaloneViolation["violation"][]> {
  const reads = [getRange(reading.keys.violationsOf(txId))];
  const { logger } = reading;
  const { ranges } = await readRanges(hosts, "violation", reads, { ...options, logger });
  return readableOf(reading, ranges[0]?.kvs ?? []);
}

function readableOf(
  { keys, logger }: Reading,
  kvs: readonly IKeyValue[],
): readonly StandaloneViolation["violation"][] {
  const violations: StandaloneViolation["violation"][] = [];
  for (const kv of kvs) {
    const keyText = textOf(kv.key);
    const key = parseKey(keys, keyText);
    const read = key.kind === "violation" ? readViolation(textOf(kv.value), key) : null;
    if (read?.ok === true) violations.push(read.value);
    else
      logger.warn("unreadable key in etcd is ignored", {
        etcdPath: keyText,
        problem: read?.error ?? "not a violation",
      });
  }
  return violations;
}

const PAGE_MAX = 1_000;
// A minority vote among a hundred brings a hundred signed votes with it, 100 kB: far below the largest reply.
const KEYS_PER_READ = 100;

/** In the order of the keys. The place to go on from is the last key seen, readable or not. */
export async function readViolationsPage(
  hosts: EtcdHosts,
  reading: Reading,
  { after, limit }: { readonly after: string | null; readonly limit: number },
  options: CallOptions,
): Promise<ViolationsPage> {
  assert(limit >= 1 && limit <= PAGE_MAX, `a page is of 1 to ${PAGE_MAX} violations`);
  const { violations: prefix } = reading.keys;
  let last = after === null ? null : keyOfCursor(reading, after);
  const violations: StandaloneViolation["violation"][] = [];
  for (;;) {
    // The byte 0 behind a key makes the smallest key after it.
    const key = last === null ? keyBytes(prefix) : Buffer.concat([last, Buffer.of(0)]);
    const range = {
      key,
      range_end: rangeEnd(prefix),
      limit: Math.min(limit - violations.length, KEYS_PER_READ),
    };
    const { ranges } = await readRanges(hosts, "violation", [{ request_range: range }], {
      ...options,
      logger: reading.logger,
    });
    const { kvs = [], more = false } = ranges[0] ?? {};
    violations.push(...readableOf(reading, kvs));
    last = kvs.at(-1)?.key ?? last;
    if (!more || last === null) return { violations, next: null };
    if (violations.length >= limit) return { violations, next: cursorOf(reading, last) };
  }
}

function cursorOf({ keys }: Reading, key: Buffer): string {
  return key.subarray(keys.root.length).toString("base64url");
}

function keyOfCursor({ keys }: Reading, cursor: string): Buffer {
  const rest = Buffer.from(cursor, "base64url");
  const key = Buffer.concat([keyBytes(keys.root), rest]);
  const isOurs =
    rest.toString("base64url") === cursor &&
    key.subarray(0, keys.violations.length).equals(keyBytes(keys.violations));
  if (!isOurs)
    throw new StoreError("REFUSED", "unknown place to continue the list at", { retryable: false });
  return key;
}
