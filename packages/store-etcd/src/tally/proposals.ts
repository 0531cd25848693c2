import {
  type Bytes32,
  type Charter,
  charterToJson,
  type EvmAddress,
  LIMITS,
  parseCharterFile,
  parseEvmAddress,
  type Signature,
} from "@quorate/core";
import { type CharterProposal, type ProposeOptions, StoreError } from "@quorate/ports";
import type { IKeyValue } from "etcd3";
import type { CallOptions, EtcdHosts } from "../client/etcd-hosts.ts";
import {
  get,
  getOldest,
  inGroups,
  present,
  put,
  putOnce,
  remove,
  removeRange,
  textOf,
} from "../client/ops.ts";
import { readRanges } from "../client/ranges.ts";
import type { Reading } from "../layout/snapshot.ts";
import { readSignature } from "../layout/values.ts";

// Two hundred at most, in groups far below etcd's limit.
const REMOVALS_PER_GROUP = 25;

const refused = (message: string): StoreError =>
  new StoreError("REFUSED", message, { retryable: false });

/** Two that come at once may pass the limit by one; readers hold to it. */
export async function proposeOnce(
  hosts: EtcdHosts,
  reading: Reading,
  charter: Charter,
  { makeRoom = () => [], ...options }: CallOptions & ProposeOptions,
): Promise<void> {
  const { keys, logger } = reading;
  const key = keys.proposal(charter.fingerprint);
  const text = JSON.stringify(charterToJson({ charter, signatures: [] }));
  for (;;) {
    const reads = [get(key), getOldest(keys.proposals, LIMITS.proposalsMax)];
    const { ranges } = await readRanges(hosts, "config", reads, { ...options, logger });
    const there = ranges[0]?.kvs[0];
    if (there !== undefined && textOf(there.value) === text) return;
    const names = (ranges[1]?.kvs ?? []).map((kv) => textOf(kv.key));
    if (names.length < LIMITS.proposalsMax) break;
    const open = await readProposalList(hosts, reading, options);
    const readable = new Set(open.map((one) => keys.proposal(one.charter.fingerprint)));
    const leaving = [
      ...names.filter((name) => !readable.has(name)).map(remove),
      ...makeRoom(open).flatMap((hash) => [
        remove(keys.proposal(hash)),
        removeRange(keys.approvalsOf(hash)),
      ]),
    ];
    if (leaving.length === 0) throw refused(`${LIMITS.proposalsMax} proposals are open already`);
    const request = { success: inGroups(leaving, REMOVALS_PER_GROUP) };
    await hosts.idempotent("config", (client, call) => client.kv.txn(request, call), options);
  }
  await hosts.once("config", (client, call) => client.kv.txn(putOnce(key, text), call), options);
}

export async function approveOnce(
  hosts: EtcdHosts,
  { keys }: Reading,
  { fingerprint, signer }: { readonly fingerprint: Bytes32; readonly signer: EvmAddress },
  signature: Signature,
  options: CallOptions,
): Promise<void> {
  const request = {
    compare: [present(keys.proposal(fingerprint))],
    success: [put(keys.approval(fingerprint, signer), signature)],
  };
  const written = await hosts.once(
    "config",
    (client, call) => client.kv.txn(request, call),
    options,
  );
  if (!written.succeeded) throw refused(`there is no proposal ${fingerprint}`);
}

export async function readProposalList(
  hosts: EtcdHosts,
  reading: Reading,
  options: CallOptions,
): Promise<readonly CharterProposal[]> {
  const { keys, logger, clusterId } = reading;
  const reads = [getOldest(keys.proposals, LIMITS.proposalsMax)];
  const { ranges } = await readRanges(hosts, "config", reads, { ...options, logger });
  const charters: Charter[] = [];
  for (const kv of ranges[0]?.kvs ?? []) {
    const key = textOf(kv.key);
    const read = parseCharterFile(textOf(kv.value), "the proposal");
    const isHere =
      read.ok &&
      read.value.charter.clusterId === clusterId &&
      keys.proposal(read.value.charter.fingerprint) === key;
    if (isHere) charters.push(read.value.charter);
    else
      logger.warn("unreadable key in etcd is ignored", {
        etcdPath: key,
        problem: read.ok ? "the proposal is another one than its key says" : read.error,
      });
  }
  if (charters.length === 0) return [];
  const prefixes = charters.map(({ fingerprint }) => keys.approvalsOf(fingerprint));
  const signatures = await readSignatures(hosts, reading, prefixes, options);
  return charters.map((charter, i) => ({ charter, signatures: signatures[i] ?? new Map() }));
}

// What honest trustees can have written; who adds more can hide signatures, and so only hold things up.
const SIGNATURES_READ = 2 * LIMITS.trusteesMax;
const RANGES_PER_TXN = 100;

/** The signatures below each prefix, by the account that ends the key. */
export async function readSignatures(
  hosts: EtcdHosts,
  { logger }: Reading,
  prefixes: readonly string[],
  options: CallOptions,
): Promise<readonly ReadonlyMap<EvmAddress, Signature>[]> {
  const found: ReadonlyMap<EvmAddress, Signature>[] = [];
  const read = (prefix: string, kvs: readonly IKeyValue[]): Map<EvmAddress, Signature> => {
    const signatures = new Map<EvmAddress, Signature>();
    for (const kv of kvs) {
      const key = textOf(kv.key);
      const address = key.slice(prefix.length);
      const signer = parseEvmAddress(address);
      const signature = readSignature(textOf(kv.value));
      if (signer.ok && signer.value === address && signature.ok)
        signatures.set(signer.value, signature.value);
      else
        logger.warn("unreadable key in etcd is ignored", {
          etcdPath: key,
          problem: "not a signature",
        });
    }
    return signatures;
  };
  for (let at = 0; at < prefixes.length; at += RANGES_PER_TXN) {
    const part = prefixes.slice(at, at + RANGES_PER_TXN);
    const reads = part.map((prefix) => getOldest(prefix, SIGNATURES_READ));
    const { ranges } = await readRanges(hosts, "config", reads, { ...options, logger });
    found.push(...part.map((prefix, i) => read(prefix, ranges[i]?.kvs ?? [])));
  }
  return found;
}
