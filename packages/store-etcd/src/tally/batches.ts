import {
  type Batch,
  type Bytes32,
  batchIdOf,
  type EvmAddress,
  type Signature,
} from "@quorate/core";
import type { AskedBatch } from "@quorate/ports";
import type { CallOptions, EtcdHosts } from "../client/etcd-hosts.ts";
import { parseKey } from "../layout/keys.ts";
import { getOldest, present, put, putOnce, remove, removeRange, textOf } from "../client/ops.ts";
import { readSignatures } from "./proposals.ts";
import { readRanges } from "../client/ranges.ts";
import type { Reading } from "../layout/snapshot.ts";
import { readBatch, writeBatch } from "../layout/values.ts";

// 30 kB each, and so 15 MB a reply. A submitter asks for a few at once.
const BATCHES_READ = 500;
// Two operations each.
const WITHDRAWN_PER_TXN = 60;

export async function askOnce(
  hosts: EtcdHosts,
  { keys, clusterId }: Reading,
  batch: Batch,
  options: CallOptions,
): Promise<void> {
  const request = putOnce(keys.batch(batchIdOf(batch, clusterId)), writeBatch(batch));
  await hosts.once("signing", (client, call) => client.kv.txn(request, call), options);
}

/** Of a batch that was withdrawn meanwhile nobody waits for a signature: none is left behind. */
export async function answerOnce(
  hosts: EtcdHosts,
  { keys }: Reading,
  { batchId, signer }: { readonly batchId: Bytes32; readonly signer: EvmAddress },
  signature: Signature,
  options: CallOptions,
): Promise<void> {
  const request = {
    compare: [present(keys.batch(batchId))],
    success: [put(keys.signature(batchId, signer), signature)],
  };
  await hosts.once("signing", (client, call) => client.kv.txn(request, call), options);
}

export async function readAsked(
  hosts: EtcdHosts,
  reading: Reading,
  options: CallOptions,
): Promise<readonly AskedBatch[]> {
  const { keys, logger } = reading;
  const reads = [getOldest(keys.batches, BATCHES_READ)];
  const { ranges } = await readRanges(hosts, "signing", reads, { ...options, logger });
  const batches: Omit<AskedBatch, "signatures">[] = [];
  for (const kv of ranges[0]?.kvs ?? []) {
    const keyText = textOf(kv.key);
    const key = parseKey(keys, keyText);
    const batch = key.kind === "batch" ? readBatch(textOf(kv.value)) : null;
    if (key.kind === "batch" && batch?.ok === true)
      batches.push({ id: key.id, batch: batch.value });
    else
      logger.warn("unreadable key in etcd is ignored", {
        etcdPath: keyText,
        problem: batch?.ok === false ? batch.error : "not a batch",
      });
  }
  if (batches.length === 0) return [];
  const prefixes = batches.map(({ id }) => keys.signaturesOf(id));
  const signatures = await readSignatures(hosts, reading, prefixes, options);
  return batches.map((asked, i) => ({ ...asked, signatures: signatures[i] ?? new Map() }));
}

export async function withdrawAll(
  hosts: EtcdHosts,
  { keys }: Reading,
  batchIds: readonly Bytes32[],
  options: CallOptions,
): Promise<void> {
  for (let at = 0; at < batchIds.length; at += WITHDRAWN_PER_TXN) {
    const success = batchIds
      .slice(at, at + WITHDRAWN_PER_TXN)
      .flatMap((id) => [remove(keys.batch(id)), removeRange(keys.signaturesOf(id))]);
    await hosts.idempotent("signing", (client, call) => client.kv.txn({ success }, call), options);
  }
}
