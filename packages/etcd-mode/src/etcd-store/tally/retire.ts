import type { TxId } from "@quorate/core";
import type { AbortOptions, TallyRetirement } from "@quorate/core/ports";
import type { IKeyValue, IRequestOp } from "etcd3";
import { mapInFlight } from "../client/in-flight.ts";
import { KeyPager } from "../client/key-pager.ts";
import * as op from "../client/ops.ts";
import { readEach } from "../client/ranges.ts";
import type { Etcd } from "../layout/changes.ts";
import { type Keys, parseKey } from "../layout/keys.ts";
import { ProofCollector } from "./shared-proofs.ts";

/**
 * Maximum ids deleted per Txn. Each id has up to 100 missed-deadline violations and seven other
 * deletions, so 20 ids stay within etcd's 128 operations.
 */
const IDS_PER_TXN = 20;
const SILENCES_MAX = 100;

export function retirementIn(etcd: Etcd): TallyRetirement {
  const { hosts, keys } = etcd;
  const decisions = new KeyPager(hosts, "list", keys.decisions);
  const proofs = new ProofCollector(etcd);
  return {
    readRetiredThrough: async (options) => (await readMark(etcd, options)).block,

    moveRetiredThrough: async (expected, block, options) => {
      const mark = await readMark(etcd, options);
      if (mark.block !== expected) return false;
      const compare = [op.unchanged(keys.retiredThrough, mark.version)];
      const success = [op.put(keys.retiredThrough, block.toString())];
      return (await hosts.write("purge", { compare, success }, options)).succeeded;
    },

    retire: async (txIds, options) => {
      const retireSome = async (some: readonly TxId[]): Promise<void> => {
        const reads = some.map((txId) => op.getRange(keys.violationsOf(txId), { keys_only: true }));
        const violations = await readEach(hosts, "read", reads, options);
        const success = some.map((txId, at) => removalOf(keys, txId, violations[at] ?? []));
        await hosts.write("purge", { success }, options);
      };
      await proofs.releasing(txIds, options, () =>
        mapInFlight(op.chunksOf(txIds, IDS_PER_TXN), retireSome),
      );
    },

    listDecided: async ({ after, limit }, options) => {
      const page = await decisions.read(after === null ? null : op.keyBytes(after), limit, options);
      const named = page.kvs.map(({ key }) => parseKey(keys, op.textOf(key)));
      return {
        txIds: named.flatMap((key) => (key.kind === "decision" ? [key.txId] : [])),
        next: page.next?.toString("latin1") ?? null,
      };
    },
  };
}

/**
 * Reads the key `retiredThrough` without a Txn, so that it works when etcd is full. An unreadable
 * value counts as missing.
 */
async function readMark({ hosts, keys }: Etcd, options?: AbortOptions) {
  const { kvs } = await hosts.range("read", { key: op.keyBytes(keys.retiredThrough) }, options);
  const [kv] = kvs;
  const text = kv === undefined ? "" : op.textOf(kv.value);
  return {
    block: /^\d{1,20}$/.test(text) ? BigInt(text) : null,
    version: BigInt(kv?.mod_revision ?? 0),
  };
}

function removalOf(keys: Keys, txId: TxId, violations: readonly IKeyValue[]): IRequestOp {
  const silences = violations
    .map(({ key }) => op.textOf(key))
    .filter((key) => key.endsWith("/SILENT_FAILURE"))
    .slice(0, SILENCES_MAX);
  const own = [keys.status, keys.record, keys.claim, keys.decision, keys.open].map((key) =>
    key(txId),
  );
  const ranges = [keys.votesOf(txId), keys.voteCountsOf(txId)];
  return op.nested({
    success: [...ranges.map(op.removeRange), ...[...own, ...silences].map(op.remove)],
  });
}
