import type { AbortOptions, Change } from "@quorate/core/ports";
import type { IKeyValue, IRangeRequest } from "etcd3";
import { chunksOf, get, textOf } from "../client/ops.ts";
import { readRanges } from "../client/ranges.ts";
import { hasCode } from "../client/store-error.ts";
import { changeOf, type Etcd, ignore } from "./changes.ts";
import { Proofs } from "./proofs.ts";
import { proofsNamedBy } from "./vote-value.ts";

export type StoredVote = Extract<Change, { readonly kind: "vote" }>;

/**
 * How many keys `proofs/NAME` are fetched per read. It is small, because a forger can make each
 * value large.
 */
const PROOFS_PER_READ = 20;

/** Shared proofs that were read already, by their name, with the revision that wrote them. */
export type KnownProofs = Map<string, { readonly written: string; readonly proofs: Proofs }>;

/**
 * Parses vote keys, fetching the shared proofs that they refer to. Unreadable votes are logged and
 * skipped.
 * @param revision the revision at which the keys were read, or undefined to use the current one
 * @param known lets several calls fetch and open the same proofs only once
 */
export async function readVotes(
  etcd: Etcd,
  kvs: readonly IKeyValue[],
  revision: string | undefined,
  options?: AbortOptions,
  known: KnownProofs = new Map(),
): Promise<ReadonlyMap<IKeyValue, StoredVote>> {
  const { hosts, keys } = etcd;
  const votes = new Map<IKeyValue, StoredVote>();
  const take = (kv: IKeyValue, proofs?: Proofs): void => {
    const change = changeOf(keys, kv, () => proofs);
    if (change?.kind === "vote") votes.set(kv, change);
    else ignore(etcd, kv, change?.kind === "unreadable" ? change.problem : "not a vote");
  };
  const byName = Map.groupBy(kvs, (kv) => proofsNamedBy(textOf(kv.value)));
  for (const kv of byName.get(null) ?? []) take(kv);
  const names: string[] = [];
  for (const [name, named] of byName) {
    if (name === null) continue;
    const read = known.get(name);
    if (read && named.every((kv) => kv.mod_revision === read.written))
      for (const kv of named) take(kv, read.proofs);
    else names.push(name);
  }
  for (const some of chunksOf(names, PROOFS_PER_READ)) {
    const readAt = (how: IRangeRequest) =>
      readRanges(
        hosts,
        "read",
        some.map((name) => get(keys.proofs(name), how)),
        options,
      );
    const { ranges } = await readAt(revision ? { revision } : {}).catch((error: unknown) => {
      // The revision is compacted, so read the current one instead. Proofs never change, although
      // they may have been deleted since.
      if (hasCode(error, "CORRUPT")) return readAt({});
      throw error;
    });
    // Only the last read is kept, which bounds the memory.
    known.clear();
    for (const [at, name] of some.entries()) {
      const stored = ranges[at]?.kvs[0];
      const proofs = stored && new Proofs(stored.value);
      if (stored && proofs) known.set(name, { written: stored.mod_revision, proofs });
      for (const kv of byName.get(name) ?? [])
        take(kv, kv.mod_revision === stored?.mod_revision ? proofs : undefined);
    }
  }
  return votes;
}
