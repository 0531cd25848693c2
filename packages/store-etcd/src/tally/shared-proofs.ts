import { randomBytes } from "node:crypto";
import { LIMITS, type TxId } from "@quorate/core";
import type { AbortOptions, TxCommit } from "@quorate/ports";
import { mapInFlight } from "../client/in-flight.ts";
import * as op from "../client/ops.ts";
import { readEvenIfFull } from "../client/ranges.ts";
import type { Etcd } from "../layout/changes.ts";
import { IDS_PER_PROOFS, Proofs, writeProofs } from "../layout/proofs.ts";
import { proofsNamedBy } from "../layout/vote-value.ts";

// The life of a key `proofs/NAME`. One Txn writes it, under a name that no other uses. So once no
// vote names it, none ever will, and it can go without a guard.

export interface PlannedProofs {
  readonly name: string;
  readonly value: string;
  readonly txIds: readonly TxId[];
}

const RANGES_PER_READ = 100;
/** While etcd fails, so many names wait for their next look. */
const DUE_MAX = 10_000;

/** The keys that the votes of one Txn share. */
export function planProofs(commits: readonly TxCommit[]): PlannedProofs[] {
  const voting = commits.map(({ writes }) => writes).filter(({ newVotes }) => newVotes.length > 0);
  return op.chunksOf(voting, IDS_PER_PROOFS).flatMap((some) => {
    const value = writeProofs(some.flatMap(({ newVotes }) => newVotes));
    if (value === null) return [];
    return { name: randomBytes(12).toString("hex"), value, txIds: some.map(({ txId }) => txId) };
  });
}

/** A plain deletion, which a full etcd takes too. */
export async function removeProofs(
  etcd: Etcd,
  name: string,
  options?: AbortOptions,
): Promise<void> {
  const key = op.keyBytes(etcd.keys.proofs(name));
  await etcd.hosts.once("purge", (client, call) => client.kv.deleteRange({ key }, call), options);
}

/** Removes shared proofs after the last of their votes. A process that is killed in between leaves a few behind. */
export class ProofCollector {
  readonly #etcd: Etcd;
  readonly #due = new Set<string>();

  constructor(etcd: Etcd) {
    this.#etcd = etcd;
  }

  /** @param work may remove the votes of these ids */
  async around<T>(
    txIds: readonly TxId[],
    options: AbortOptions | undefined,
    work: () => Promise<T>,
  ): Promise<T> {
    const names = await this.#namedBy(txIds, options);
    let result: T;
    try {
      result = await work();
    } finally {
      for (const name of names) if (this.#due.size < DUE_MAX) this.#due.add(name);
    }
    await mapInFlight([...this.#due], async (name) => {
      if (!(await this.#isNeeded(name, options))) await removeProofs(this.#etcd, name, options);
      this.#due.delete(name);
    });
    return result;
  }

  async #isNeeded(name: string, options?: AbortOptions): Promise<boolean> {
    const { hosts, keys } = this.#etcd;
    const [range] = await readEvenIfFull(hosts, [op.get(keys.proofs(name))], options);
    const stored = range?.kvs[0];
    if (stored === undefined) return false;
    const txIds = new Proofs(op.textOf(stored.value)).txIds.slice(0, IDS_PER_PROOFS);
    return (await this.#namedBy(txIds, options)).has(name);
  }

  /** The proofs that the votes of these ids name. */
  async #namedBy(txIds: readonly TxId[], options?: AbortOptions): Promise<ReadonlySet<string>> {
    const { hosts, keys } = this.#etcd;
    const names = new Set<string>();
    for (const some of op.chunksOf(txIds, RANGES_PER_READ)) {
      const reads = some.map((txId) =>
        op.getRange(keys.votesOf(txId), { limit: LIMITS.trusteesMax }),
      );
      for (const { kvs } of await readEvenIfFull(hosts, reads, options))
        for (const kv of kvs) {
          const name = proofsNamedBy(op.textOf(kv.value));
          if (name !== null) names.add(name);
        }
    }
    return names;
  }
}
