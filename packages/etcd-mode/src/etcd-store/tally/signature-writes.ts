import type { AbortOptions } from "@quorate/core/ports";
import type { ITxnRequest } from "etcd3";
import { chunksOf, nested, put } from "../client/ops.ts";
import type { Etcd } from "../layout/changes.ts";

/** Maximum signatures in one Txn, which etcd limits to 128 operations. */
const TXN_SIGNATURES_MAX = 100;

/**
 * Writes a signature on a batch or on a checkpoint. A later request for the key replaces it, if both
 * are made in the same tick.
 * @param request writes only this key
 */
export type WriteSignature = (
  key: string,
  request: ITxnRequest,
  options?: AbortOptions,
) => Promise<void>;

interface Gathered {
  /** By key, because a Txn can't write a key twice. */
  readonly requests: Map<string, ITxnRequest>;
  readonly written: Promise<void>;
}

/** Writes the signatures of one tick in one revision, because every process pays for each revision. */
export function signatureWriter({ hosts, keys }: Etcd): WriteSignature {
  const gathering = new Map<AbortSignal | undefined, Gathered>();
  const gather = (signal: AbortSignal | undefined): Gathered => {
    const requests = new Map<string, ITxnRequest>();
    const written = Promise.resolve().then(async () => {
      gathering.delete(signal);
      // etcd checks its quota only for an outer Txn's own puts, even in a branch that never runs.
      const failure = [put(keys.counted, "")];
      for (const some of chunksOf([...requests.values()], TXN_SIGNATURES_MAX))
        await hosts.write("signing", { success: some.map(nested), failure }, { signal });
    });
    return { requests, written };
  };
  return (key, request, { signal } = {}) => {
    const { requests, written } = gathering.getOrInsertComputed(signal, gather);
    requests.set(key, request);
    return written;
  };
}
