import {
  type Charter,
  type ClusterId,
  charterToJson,
  isNextOf,
  LIMITS,
  parseCharterFile,
  parseEpoch,
  type SignedCharter,
  type Trustee,
  toBase64,
} from "@quorate/core";
import { type ClusterConfig, type ReadConfigOptions, StoreError } from "@quorate/ports";
import type { IKeyValue, IRangeRequest, IRequestOp, ITxnRequest } from "etcd3";
import type { CallOptions, EtcdHosts } from "../client/etcd-hosts.ts";
import { epochOf, type Keys } from "../layout/keys.ts";
import {
  absent,
  get,
  inGroups,
  keyBytes,
  put,
  rangeEnd,
  remove,
  removeRange,
  textOf,
  unchanged,
} from "../client/ops.ts";
import { readRanges } from "../client/ranges.ts";
import type { Reading } from "../layout/snapshot.ts";
import { readCount } from "../layout/values.ts";

/**
 * What this release writes and understands. A release that changes what older ones would read wrongly writes the next
 * number to `/config/data_version`. Version 1 had trustee sets that nobody signed, and mostly no such key.
 */
const DATA_VERSION = 2;

/** Writes the first charter, unless the cluster has one. */
export function initRequest(keys: Keys, first: Charter): ITxnRequest {
  return {
    compare: [absent(keys.epoch)],
    success: [
      put(keys.dataVersion, String(DATA_VERSION)),
      ...charterPuts(keys, { charter: first, signatures: [] }),
    ],
  };
}

function charterPuts(keys: Keys, signed: SignedCharter): IRequestOp[] {
  const { epoch, threshold, trustees } = signed.charter;
  return [
    put(keys.epoch, String(epoch)),
    put(keys.charter(epoch), writeCharter(signed)),
    // For people: nothing reads the rest. [spec §7.1]
    put(keys.threshold, String(threshold)),
    put(keys.totalNodes, String(trustees.length)),
    ...trustees.map((trustee) => put(keys.trustee(trustee.nodeId), writeTrustee(trustee))),
  ];
}

const writeCharter = (signed: SignedCharter): string => JSON.stringify(charterToJson(signed));

function writeTrustee({ peerId, publicKey, evmAddress }: Trustee): string {
  return JSON.stringify({
    peer_id: peerId,
    public_key: toBase64(publicKey),
    evm_address: evmAddress,
  });
}

// Two hundred and more operations at a full exchange of a hundred trustees: ten groups, far below etcd's limit.
const GROUP_SIZE = 25;

/** Puts `next` in force, unless the epoch has moved on, and ends the proposals of the one before. */
function advanceRequest(keys: Keys, before: ClusterConfig, next: SignedCharter): ITxnRequest {
  const removed = before.set.trustees.filter(({ nodeId }) => !next.charter.byNodeId.has(nodeId));
  const operations = [
    ...charterPuts(keys, next),
    ...removed.map(({ nodeId }) => remove(keys.trustee(nodeId))),
    removeRange(keys.proposals),
    removeRange(keys.approvals),
  ];
  return {
    compare: [unchanged(keys.epoch, before.epochVersion)],
    success: inGroups(operations, GROUP_SIZE),
  };
}

/** @throws StoreError REFUSED when `next` follows no charter that the store holds. */
export async function advanceCharterOnce(
  hosts: EtcdHosts,
  reading: Reading,
  next: SignedCharter,
  epochVersion: bigint,
  options: CallOptions,
): Promise<"changed" | "conflict"> {
  const { epoch, fingerprint } = next.charter;
  for (;;) {
    const before = await readClusterConfig(hosts, reading, options);
    // Of a lost reply, repeated: the charter in force is the one that is asked for.
    if (before.epochVersion !== epochVersion)
      return before.set.fingerprint === fingerprint ? "changed" : "conflict";
    if (!isNextOf(before.signed, next.charter))
      throw new StoreError("REFUSED", `charter ${epoch} does not follow one that is in etcd`, {
        retryable: false,
      });
    const request = advanceRequest(reading.keys, before, next);
    const written = await hosts.once(
      "config",
      (client, call) => client.kv.txn(request, call),
      options,
    );
    // Lost only to another change: the next read shows it.
    if (written.succeeded) return "changed";
  }
}

// At most 30 kB each, and etcd takes 1.5 MiB a request.
const CHARTERS_PER_TXN = 20;

/** What it writes is verified, and so the same whoever writes it: only the epoch key needs a guard. */
export async function restoreAll(
  hosts: EtcdHosts,
  reading: Reading,
  known: readonly SignedCharter[],
  options: CallOptions,
): Promise<void> {
  const { keys, logger } = reading;
  const newest = known.at(-1);
  if (newest === undefined) return;
  const write = async (request: ITxnRequest): Promise<unknown> =>
    await hosts.once("config", (client, call) => client.kv.txn(request, call), options);
  const claimed = await readClusterConfig(hosts, reading, { ...options, known });
  // Another release may keep them in another form, which this one would write over.
  if (claimed.problem?.code === "SCHEMA") return;
  const { signed, epochVersion } = claimed;
  const held = new Set(signed.map(({ charter }) => charter.fingerprint));
  const lost = known.filter(({ charter }) => !held.has(charter.fingerprint));
  for (let at = 0; at < lost.length; at += CHARTERS_PER_TXN)
    await write({
      success: lost
        .slice(at, at + CHARTERS_PER_TXN)
        .map((one) => put(keys.charter(one.charter.epoch), writeCharter(one))),
    });
  if (epochVersion === 0n)
    await write({
      compare: [absent(keys.epoch)],
      success: inGroups(charterPuts(keys, newest), GROUP_SIZE),
    });
  if (lost.length > 0 || epochVersion === 0n)
    logger.warn("charters were missing in etcd and are written back", {
      epochs: lost.slice(0, 10).map(({ charter }) => charter.epoch),
      epochKey: epochVersion === 0n,
    });
}

// At most 30 kB each, and so 6 MB a reply.
const CHARTERS_PER_READ = 200;

/**
 * What etcd says of the charters; none of it is checked here. What can't be read is left out: who can write nonsense must
 * not stop those who know the charter in force.
 * @throws StoreError when it says nothing that can be gone by, and the caller knows no charter
 */
export async function readClusterConfig(
  hosts: EtcdHosts,
  reading: Reading,
  { known = [], ...options }: CallOptions & ReadConfigOptions,
): Promise<ClusterConfig> {
  const { keys, clusterId, logger } = reading;
  const range: IRangeRequest = {
    key: keyBytes(keys.charters),
    range_end: rangeEnd(keys.charters),
    limit: CHARTERS_PER_READ,
  };
  const read = (reads: readonly IRequestOp[]): ReturnType<typeof readRanges> =>
    readRanges(hosts, "config", reads, { ...options, logger });
  const { ranges, revision } = await read([
    get(keys.epoch),
    get(keys.dataVersion),
    { request_range: range },
  ]);
  const epochKv = ranges[0]?.kvs[0] ?? null;
  const versionKv = ranges[1]?.kvs[0] ?? null;
  let page = ranges[2];
  const charters = readCharters(reading, page?.kvs ?? []);
  for (
    let last = page?.kvs.at(-1);
    page?.more === true && last !== undefined;
    last = page?.kvs.at(-1)
  ) {
    // The byte 0 behind a key makes the smallest key after it.
    const key = Buffer.concat([last.key, Buffer.of(0)]);
    [page] = (await read([{ request_range: { ...range, key, revision } }])).ranges;
    charters.push(...readCharters(reading, page?.kvs ?? []));
    if (charters.length > LIMITS.chartersMax) break;
  }
  const named = epochKv === null ? null : textOf(epochKv.value);
  const epoch = parseEpoch(named);
  const signed = charters
    .filter(({ charter }) => !epoch.ok || charter.epoch <= epoch.value)
    .sort((a, b) => a.charter.epoch - b.charter.epoch);
  const problem =
    versionProblem(clusterId, versionKv, named === null || signed.length > 0) ??
    (signed.length > 0 ? null : lossOf(clusterId, named));
  const set = (signed.at(-1) ?? known.at(-1))?.charter;
  if (set === undefined || (problem !== null && known.length === 0))
    throw problem ?? lossOf(clusterId, named);
  if (!epoch.ok || set.epoch !== epoch.value)
    logger.warn("the charter that etcd calls the one in force is not there", {
      named: named?.slice(0, 80) ?? null,
      newest: set.epoch,
    });
  const sets = signed.slice(-LIMITS.epochsKept).map(({ charter }) => charter);
  return {
    set,
    epochVersion: BigInt(epochKv?.mod_revision ?? 0),
    sets: new Map(sets.map((charter) => [charter.epoch, charter])),
    signed,
    ...(problem === null ? {} : { problem }),
  };
}

function readCharters(
  { keys, clusterId, logger }: Reading,
  kvs: readonly IKeyValue[],
): SignedCharter[] {
  const charters: SignedCharter[] = [];
  for (const kv of kvs) {
    const key = textOf(kv.key);
    const read = parseCharterFile(textOf(kv.value), "the charter");
    const isHere =
      read.ok &&
      read.value.charter.clusterId === clusterId &&
      read.value.charter.epoch === epochOf(keys, key);
    if (isHere) charters.push(read.value);
    else
      logger.warn("unreadable key in etcd is ignored", {
        etcdPath: key,
        problem: read.ok ? "the charter is of another epoch or cluster" : read.error,
      });
  }
  return charters;
}

/** What to say when no charter can be read. @param named what the epoch key says, or null */
const lossOf = (clusterId: ClusterId, named: string | null): StoreError =>
  named === null
    ? new StoreError("REFUSED", `cluster ${clusterId} is not initialised in this etcd`, {
        retryable: false,
      })
    : corrupt(clusterId, "there is no charter that can be read: restore it from a backup");

const corrupt = (clusterId: ClusterId, problem: string): StoreError =>
  new StoreError("CORRUPT", `configuration of cluster ${clusterId} in etcd: ${problem}`, {
    retryable: false,
  });

/**
 * Why this release does not understand what is in etcd; null when it does.
 * @param isNew whether a missing version means nothing: there is a charter that can be read, or no cluster at all
 */
function versionProblem(
  clusterId: ClusterId,
  kv: IKeyValue | null,
  isNew: boolean,
): StoreError | null {
  const read = kv === null ? null : readCount(textOf(kv.value));
  if (read?.ok === false) return corrupt(clusterId, "data_version is not a whole number");
  const version = read?.value ?? (isNew ? DATA_VERSION : 1);
  if (version === DATA_VERSION) return null;
  const what =
    version > DATA_VERSION
      ? "by a newer release: run that one or a later one"
      : "by an older release, whose trustees signed no charter: finish its work with that release, then begin a cluster with another id";
  return new StoreError(
    "SCHEMA",
    `cluster ${clusterId} is kept in etcd as version ${version}, and this release understands version ${DATA_VERSION}; it was written ${what}`,
    { retryable: false },
  );
}
