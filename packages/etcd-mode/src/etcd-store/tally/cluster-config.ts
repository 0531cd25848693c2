import {
  assert,
  type ClusterId,
  charterToJson,
  DATA_VERSIONS,
  type Epoch,
  err,
  isNextOf,
  LIMITS,
  newerCharterError,
  newerFormatMessage,
  ok,
  parseCharterFile,
  parseEpoch,
  parseJson,
  precharterMessage,
  type Result,
  type SignedCharter,
  type Trustee,
  toBase64,
} from "@quorate/core";
import {
  type AbortOptions,
  type ClusterConfig,
  type ReadConfigOptions,
  StoreError,
  type TallyStore,
} from "@quorate/core/ports";
import type { IKeyValue, IRequestOp } from "etcd3";
import * as op from "../client/ops.ts";
import { readRanges } from "../client/ranges.ts";
import { lasting, refused } from "../client/store-error.ts";
import { type Etcd, ignore } from "../layout/changes.ts";
import { epochOf, type Keys } from "../layout/keys.ts";
import { readCount } from "../layout/values.ts";

// Maximum charters written in one Txn. A charter has at most 30 kB, and etcd accepts 1.5 MiB per
// request.
const CHARTERS_PER_TXN = 20;

type Calls = "initCluster" | "readConfig" | "advanceCharter" | "restoreCharters";

export function chartersIn(etcd: Etcd): Pick<TallyStore, Calls> {
  const { hosts, keys, clusterId, logger } = etcd;
  return {
    readConfig: (options) => readClusterConfig(etcd, options),

    initCluster: async (charter, options) => {
      assert(charter.clusterId === clusterId, "the charter is this cluster's");
      const version = op.put(keys.dataVersion, String(DATA_VERSIONS.newest));
      const success = [version, ...charterPuts(keys, { charter, signatures: [] })];
      const request = { compare: [op.absent(keys.epoch)], success };
      return (await hosts.write("config", request, options)).succeeded ? "created" : "exists";
    },

    advanceCharter: async (next, epochVersion, options) => {
      const { epoch, fingerprint, byNodeId } = next.charter;
      assert(next.charter.clusterId === clusterId, "the charter is this cluster's");
      for (;;) {
        const before = await readClusterConfig(etcd, options);
        // A retry after a lost reply finds the requested charter already in force, and counts as a
        // success.
        if (before.epochVersion !== epochVersion)
          return before.set.fingerprint === fingerprint ? "changed" : "conflict";
        if (!isNextOf(before.signed, next.charter))
          throw refused(`charter ${epoch} does not follow one that is in etcd`);
        const removed = before.set.trustees.filter(({ nodeId }) => !byNodeId.has(nodeId));
        const compare = [op.unchanged(keys.epoch, epochVersion)];
        const success = op.inGroups([
          ...charterPuts(keys, next),
          ...removed.map(({ nodeId }) => op.remove(keys.trustee(nodeId))),
          ...[keys.proposals, keys.approvals].map(op.removeRange),
        ]);
        // The Txn's condition fails only after a concurrent change, which the next read will show.
        const written = await hosts.write("config", { compare, success }, options);
        if (written.succeeded) return "changed";
      }
    },

    // Every writer restores the same verified charters, so only the write of the epoch key needs a
    // condition.
    restoreCharters: async (known, options) => {
      const newest = known.at(-1);
      if (newest === undefined) return;
      const claimed = await readClusterConfig(etcd, { ...options, known });
      // Another release may store charters in another format, which this release must not
      // overwrite.
      if (claimed.problem?.code === "SCHEMA") return;
      const held = new Set(claimed.signed.map(({ charter }) => charter.fingerprint));
      const lost = known.filter(({ charter }) => !held.has(charter.fingerprint));
      for (const part of op.chunksOf(lost, CHARTERS_PER_TXN))
        await hosts.write("config", { success: part.map((one) => charterPut(keys, one)) }, options);
      const epochKey = claimed.epochVersion === 0n;
      if (epochKey) {
        const success = op.inGroups(charterPuts(keys, newest));
        await hosts.write("config", { compare: [op.absent(keys.epoch)], success }, options);
      }
      const epochs = lost.slice(0, 10).map(({ charter }) => charter.epoch);
      if (lost.length > 0 || epochKey)
        logger.warn("charters were missing in etcd and are written back", { epochs, epochKey });
    },
  };
}

const charterPut = (keys: Keys, signed: SignedCharter): IRequestOp =>
  op.put(keys.charter(signed.charter.epoch), JSON.stringify(charterToJson(signed)));

function charterPuts(keys: Keys, signed: SignedCharter): IRequestOp[] {
  const { epoch, threshold, trustees } = signed.charter;
  return [
    op.put(keys.epoch, String(epoch)),
    charterPut(keys, signed),
    // The remaining keys are for people who inspect etcd. No code reads them.
    op.put(keys.threshold, String(threshold)),
    op.put(keys.totalNodes, String(trustees.length)),
    ...trustees.map((trustee) => op.put(keys.trustee(trustee.nodeId), writeTrustee(trustee))),
  ];
}

function writeTrustee({ peerId, publicKey, evmAddress }: Trustee): string {
  return JSON.stringify({
    peer_id: peerId,
    public_key: toBase64(publicKey),
    evm_address: evmAddress,
  });
}

// Maximum charters per read. A charter has at most 30 kB, so a reply has at most 6 MB.
const CHARTERS_PER_READ = 200;

/**
 * Reads the charters in etcd, without verifying them. Unreadable ones are skipped, so that a writer
 * of junk can't stop processes that know the current charter.
 * @throws StoreError if etcd has no usable configuration, and the caller knows no charter
 */
async function readClusterConfig(
  etcd: Etcd,
  { known = [], ...options }: ReadConfigOptions = {},
): Promise<ClusterConfig> {
  const { hosts, keys, clusterId, logger } = etcd;
  // Refuse an empty etcd. Otherwise the caller would write its charters there, and continue without
  // the recorded votes.
  if (known.length > 0) hosts.requireData();
  const limit = CHARTERS_PER_READ;
  const reads = [
    op.get(keys.epoch),
    op.get(keys.dataVersion),
    op.getRange(keys.charters, { limit }),
  ];
  const { ranges, revision } = await readRanges(hosts, "config", reads, options);
  const [epochKv, versionKv] = ranges.map(({ kvs }) => kvs[0]);
  let page = ranges[2];
  const charters = readCharters(etcd, page?.kvs);
  while (page?.more === true && charters.length <= LIMITS.chartersMax) {
    const last = page.kvs.at(-1);
    if (last === undefined) break;
    const rest = op.getRange(keys.charters, { limit, key: op.keyAfter(last.key), revision });
    [page] = (await readRanges(hosts, "config", [rest], options)).ranges;
    charters.push(...readCharters(etcd, page?.kvs));
  }
  const named = epochKv === undefined ? null : op.textOf(epochKv.value);
  const epoch = parseEpoch(named);
  const signed = charters
    .filter(({ charter }) => !epoch.ok || charter.epoch <= epoch.value)
    .sort((a, b) => a.charter.epoch - b.charter.epoch);
  const version = dataVersionOf(etcd, versionKv);
  etcd.dataVersion = version.ok ? version.value : undefined;
  const loss = signed.length > 0 ? null : lossOf(clusterId, named);
  const isPrecharter =
    loss !== null && versionKv === undefined && ranges[2]?.kvs.some(isTrusteeSet);
  const unusable = isPrecharter
    ? lasting("SCHEMA", precharterMessage(`cluster ${clusterId} in etcd`))
    : loss;
  const isUnread = epoch.ok && signed.at(-1)?.charter.epoch !== epoch.value;
  const newer = isUnread ? await refusalOfNewer(etcd, epoch.value, options) : null;
  const problem = version.ok ? (newer ?? unusable) : version.error;
  const set = (signed.at(-1) ?? known.at(-1))?.charter;
  if (set === undefined || (problem !== null && known.length === 0))
    throw problem ?? lossOf(clusterId, named);
  if (!epoch.ok || set.epoch !== epoch.value)
    logger.warn("the charter that etcd marks as in force is missing from etcd", {
      named: named?.slice(0, 80) ?? null,
      newest: set.epoch,
    });
  const sets = signed.slice(-LIMITS.epochsKept).map(({ charter }) => charter);
  return {
    set,
    epochVersion: BigInt(epochKv?.mod_revision ?? 0),
    sets: new Map(sets.map((charter) => [charter.epoch, charter])),
    signed,
    dataVersion: version.ok ? version.value : undefined,
    ...(problem === null ? {} : { problem }),
  };
}

/**
 * Returns an error if a newer release wrote this epoch's charter, and otherwise null. Such a
 * charter is not lost, so an earlier one must not replace it.
 */
async function refusalOfNewer(
  { hosts, keys, clusterId }: Etcd,
  epoch: Epoch,
  options: AbortOptions,
): Promise<StoreError | null> {
  const { kvs } = await hosts.range("config", { key: op.keyBytes(keys.charter(epoch)) }, options);
  const json = parseJson(kvs[0] === undefined ? "" : op.textOf(kvs[0].value), "the charter", ok);
  const subject = `charter ${epoch} of cluster ${clusterId} in etcd`;
  const newer = json.ok ? newerCharterError(json.value, subject) : null;
  return newer && lasting("SCHEMA", newer.message);
}

/**
 * Detects data of the legacy release, which stored unsigned trustee sets under the keys that now
 * hold charters.
 */
const isTrusteeSet = ({ value }: IKeyValue): boolean =>
  /^\{"threshold":\d+,"trustees":\[\{"node_id":/.test(op.textOf(value));

function readCharters(etcd: Etcd, kvs: readonly IKeyValue[] = []): SignedCharter[] {
  return kvs.flatMap((kv) => {
    const read = parseCharterFile(op.textOf(kv.value), "the charter");
    if (!read.ok) return ignore(etcd, kv, read.error);
    const { clusterId, epoch } = read.value.charter;
    const isHere = clusterId === etcd.clusterId && epoch === epochOf(etcd.keys, op.textOf(kv.key));
    return isHere
      ? [read.value]
      : ignore(etcd, kv, "the charter belongs to another epoch or cluster");
  });
}

/**
 * The error for an etcd with no readable charter.
 * @param named the epoch key's value, or null
 */
const lossOf = (clusterId: ClusterId, named: string | null): StoreError =>
  named === null
    ? refused(`cluster ${clusterId} is not initialised in this etcd`)
    : corrupt(clusterId, "there is no charter that can be read: restore it from a backup");

const corrupt = (clusterId: ClusterId, problem: string): StoreError =>
  lasting("CORRUPT", `configuration of cluster ${clusterId} in etcd: ${problem}`);

/**
 * The cluster's data version, or why this release can't read that version. A missing key is not an
 * error.
 */
export function dataVersionOf(
  { clusterId, keys }: Etcd,
  kv: IKeyValue | undefined,
): Result<number | undefined, StoreError> {
  if (kv === undefined) return ok(undefined);
  const version = readCount(op.textOf(kv.value));
  if (!version.ok) return err(corrupt(clusterId, "data_version is not a whole number"));
  const { oldest, newest } = DATA_VERSIONS;
  const subject = `cluster ${clusterId} in etcd (${keys.dataVersion})`;
  if (version.value > newest)
    return err(lasting("SCHEMA", newerFormatMessage(subject, version.value, newest)));
  if (version.value < oldest) {
    const problem = `${subject} has format version ${version.value}, and this release reads versions ${oldest} to ${newest}: run the older release that wrote it`;
    return err(lasting("SCHEMA", problem));
  }
  return version;
}
