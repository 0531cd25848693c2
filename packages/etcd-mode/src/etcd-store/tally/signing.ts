import {
  assert,
  batchIdOf,
  charterToJson,
  type EvmAddress,
  LIMITS,
  parseCharterFile,
  type Signature,
} from "@quorate/core";
import {
  type AbortOptions,
  type CharterProposals,
  type CheckpointExchange,
  type PastVotes,
  type SignatureExchange,
  StoreError,
} from "@quorate/core/ports";
import * as op from "../client/ops.ts";
import { readEach, readRange, readRanges } from "../client/ranges.ts";
import { refused } from "../client/store-error.ts";
import { type Etcd, ignore, readKeys } from "../layout/changes.ts";
import { signerOf } from "../layout/keys.ts";
import { readVotes } from "../layout/read-votes.ts";
import { readSignature, writeBatch } from "../layout/values.ts";
import type { WriteSignature } from "./signature-writes.ts";

// Maximum batches per read. At 30 kB each, a reply has at most 15 MB. A submitter has only a few
// open at once.
const BATCHES_READ = 500;
// Maximum batches deleted per Txn. Each takes two of a Txn's 128 operations.
const WITHDRAWN_PER_TXN = 60;
// Maximum signatures read per batch or proposal, which covers all that honest trustees can write. A
// writer that adds more can hide signatures, but that only causes delay.
const SIGNATURES_READ = 2 * LIMITS.trusteesMax;

export function batchesIn(etcd: Etcd, writeSignature: WriteSignature): SignatureExchange {
  const { hosts, keys, clusterId } = etcd;
  return {
    ask: async (batch, options) => {
      const key = keys.batch(batchIdOf(batch, clusterId));
      await hosts.write("signing", op.putOnce(key, writeBatch(batch)), options);
    },

    // The signature is written only if its batch still exists, so that none is left behind for a
    // batch that was withdrawn meanwhile.
    answer: async (batchId, signer, signature, options) => {
      const compare = [op.present(keys.batch(batchId))];
      const key = keys.signature(batchId, signer);
      await writeSignature(key, { compare, success: [op.put(key, signature)] }, options);
    },

    asked: async (options) => {
      const oldest = op.getOldest(keys.batches, BATCHES_READ);
      const { kvs } = await readRange(hosts, "signing", oldest, options);
      const batches = readKeys(etcd, "batch", kvs).flatMap(({ id, batch }) =>
        batch === null ? [] : [{ id, batch }],
      );
      return await withSignatures(etcd, batches, ({ id }) => keys.signaturesOf(id), options);
    },

    withdraw: async (batchIds, options) => {
      for (const ids of op.chunksOf(batchIds, WITHDRAWN_PER_TXN)) {
        const success = ids.flatMap((id) => [
          op.remove(keys.batch(id)),
          op.removeRange(keys.signaturesOf(id)),
        ]);
        await hosts.txn("signing", { success }, options);
      }
    },
  };
}

export function ledgerIn(
  etcd: Etcd,
  writeSignature: WriteSignature,
): CheckpointExchange & PastVotes {
  const { hosts, keys } = etcd;
  return {
    // These two always write, even if the text is unchanged, because the watch event wakes the other
    // processes.
    request: async (text, options) => {
      await hosts.write("signing", { success: [op.put(keys.ledgerRequest, text)] }, options);
    },
    reply: (nodeId, text, options) => {
      const key = keys.ledgerReply(nodeId);
      return writeSignature(key, { success: [op.put(key, text)] }, options);
    },
    isCompacted: (revision, options) =>
      readRange(hosts, "signing", op.get(keys.ledgerRequest, { revision }), options).then(
        () => false,
        (error: unknown) => {
          if (!(error instanceof StoreError) || error.retryable) throw error;
          // Only CORRUPT means compacted. etcd also refuses a future revision, with another error.
          return error.code === "CORRUPT";
        },
      ),
    votesAt: async (txId, revision, options) => {
      const at = async (how: { revision?: number }) => {
        const read = await readRange(
          hosts,
          "signing",
          op.getRange(keys.votesOf(txId), how),
          options,
        );
        const votes = await readVotes(
          etcd,
          read.kvs,
          String(how.revision ?? read.revision),
          options,
        );
        return read.kvs.flatMap((kv) => votes.get(kv)?.vote ?? []);
      };
      return await at({ revision }).catch((error: unknown) => {
        if (error instanceof StoreError && error.retryable) throw error;
        return at({});
      });
    },
    readRequest: async (options) => {
      const [kv] = (await readRange(hosts, "signing", op.get(keys.ledgerRequest), options)).kvs;
      return kv === undefined ? null : op.textOf(kv.value);
    },
  };
}

export function proposalsIn(etcd: Etcd): CharterProposals {
  const { hosts, keys, clusterId } = etcd;
  const oldest = op.getOldest(keys.proposals, LIMITS.proposalsMax);

  const readProposals: CharterProposals["readProposals"] = async (options) => {
    const { kvs } = await readRange(hosts, "config", oldest, options);
    const open = kvs.flatMap((kv) => {
      const read = parseCharterFile(op.textOf(kv.value), "the proposal");
      if (!read.ok) return ignore(etcd, kv, read.error);
      const { charter } = read.value;
      const isHere = keys.proposal(charter.fingerprint) === op.textOf(kv.key);
      if (isHere && charter.clusterId === clusterId) return [{ charter }];
      return ignore(etcd, kv, "the proposal does not match its etcd key");
    });
    const prefixOf = ({ charter }: (typeof open)[number]) => keys.approvalsOf(charter.fingerprint);
    return await withSignatures(etcd, open, prefixOf, options);
  };

  return {
    readProposals,

    // Two concurrent proposals may exceed the limit by one. Readers enforce the limit too.
    propose: async (charter, { makeRoom = () => [], ...options } = {}) => {
      assert(charter.clusterId === clusterId, "the charter is this cluster's");
      const key = keys.proposal(charter.fingerprint);
      const text = JSON.stringify(charterToJson({ charter, signatures: [] }));
      for (;;) {
        const { ranges } = await readRanges(hosts, "config", [op.get(key), oldest], options);
        const there = ranges[0]?.kvs[0];
        if (there !== undefined && op.textOf(there.value) === text) return;
        const names = (ranges[1]?.kvs ?? []).map((kv) => op.textOf(kv.key));
        if (names.length < LIMITS.proposalsMax) break;
        const open = await readProposals(options);
        const readable = new Set(open.map((one) => keys.proposal(one.charter.fingerprint)));
        const leaving = [
          ...names.filter((name) => !readable.has(name)).map(op.remove),
          ...makeRoom(open).flatMap((hash) => [
            op.remove(keys.proposal(hash)),
            op.removeRange(keys.approvalsOf(hash)),
          ]),
        ];
        if (leaving.length === 0)
          throw refused(`${LIMITS.proposalsMax} proposals are open already`);
        await hosts.txn("config", { success: op.inGroups(leaving) }, options);
      }
      await hosts.write("config", op.putOnce(key, text), options);
    },

    approve: async (fingerprint, signer, signature, options) => {
      const compare = [op.present(keys.proposal(fingerprint))];
      const success = [op.put(keys.approval(fingerprint, signer), signature)];
      const written = await hosts.write("config", { compare, success }, options);
      if (!written.succeeded) throw refused(`there is no proposal ${fingerprint}`);
    },
  };
}

/**
 * Attaches to each document the signatures under its prefix, keyed by the signer's address at the
 * end of the key.
 */
async function withSignatures<T>(
  etcd: Etcd,
  documents: readonly T[],
  prefixOf: (document: T) => string,
  options?: AbortOptions,
): Promise<(T & { readonly signatures: ReadonlyMap<EvmAddress, Signature> })[]> {
  const reads = documents.map((one) => op.getOldest(prefixOf(one), SIGNATURES_READ));
  const found = await readEach(etcd.hosts, "config", reads, options);
  return documents.map((document, at) => {
    const signatures = new Map<EvmAddress, Signature>();
    for (const kv of found[at] ?? []) {
      const signer = signerOf(op.textOf(kv.key).slice(prefixOf(document).length));
      const signature = readSignature(op.textOf(kv.value));
      if (signer !== null && signature.ok) signatures.set(signer, signature.value);
      else ignore(etcd, kv, "not a signature");
    }
    return { ...document, signatures };
  });
}
