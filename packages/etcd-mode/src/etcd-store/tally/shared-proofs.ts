import { randomBytes } from "node:crypto";
import { LIMITS, type TxId } from "@quorate/core";
import type { AbortOptions, TxCommit } from "@quorate/core/ports";
import { mapInFlight } from "../client/in-flight.ts";
import { KeyPager } from "../client/key-pager.ts";
import * as op from "../client/ops.ts";
import { readRanges } from "../client/ranges.ts";
import { hasCode } from "../client/store-error.ts";
import type { Etcd } from "../layout/changes.ts";
import { IDS_PER_PROOFS, PROOFS_NAME, Proofs, writeProofs } from "../layout/proofs.ts";
import { proofsNamedBy } from "../layout/vote-value.ts";

// Creates and deletes the keys `proofs/NAME`, which hold the Merkle proofs that several votes
// share. Each is written by one Txn, under a unique name. So once no vote refers to a key, none
// ever will, and it can be deleted unconditionally.

export interface PlannedProofs {
  readonly name: string;
  readonly value: string;
  readonly txIds: readonly TxId[];
}

const RANGES_PER_READ = 100;
const SWEPT_AT_ONCE = 4;

const newName = (): string => randomBytes(12).toString("hex");

/**
 * Plans one key for the proofs of these commits' votes. Null if they keep individual proofs.
 * @param commits at most `IDS_PER_PROOFS`
 */
export function planProofs(commits: readonly TxCommit[]): PlannedProofs | null {
  const voting = commits.map(({ writes }) => writes).filter(({ newVotes }) => newVotes.length > 0);
  const value = writeProofs(voting.flatMap(({ newVotes }) => newVotes));
  return value === null ? null : { name: newName(), value, txIds: voting.map(({ txId }) => txId) };
}

/**
 * Deletes a key of shared proofs with a plain deletion, which etcd accepts even when it is full.
 */
export async function removeProofs(
  etcd: Etcd,
  name: string,
  options?: AbortOptions,
): Promise<void> {
  const key = op.keyBytes(etcd.keys.proofs(name));
  await etcd.hosts.once("purge", (client, call) => client.kv.deleteRange({ key }, call), options);
}

/**
 * Deletes shared proofs once their last vote is gone. A commit or purge that fails halfway leaves
 * orphans, so each call also checks a few other proof keys.
 */
export class ProofCollector {
  readonly #etcd: Etcd;
  readonly #pager: KeyPager;
  /**
   * The cursor of the scan for orphaned proofs. It starts at a random name, so that frequent
   * restarts don't always check the same keys.
   */
  #sweptThrough: Buffer | null;

  constructor(etcd: Etcd) {
    this.#etcd = etcd;
    this.#pager = new KeyPager(etcd.hosts, "list", etcd.keys.allProofs);
    this.#sweptThrough = op.keyBytes(etcd.keys.proofs(newName()));
  }

  /**
   * Runs `removeVotes`, and then deletes the shared proofs that the votes on these ids referred to,
   * unless a remaining vote needs them. It also checks a few other proof keys for orphans.
   */
  async releasing<T>(
    txIds: readonly TxId[],
    options: AbortOptions | undefined,
    removeVotes: () => Promise<T>,
  ): Promise<T> {
    const named = await this.#namedBy(txIds, options);
    const result = await removeVotes();
    await mapInFlight([...new Set([...named, ...(await this.#sweep(options))])], async (name) => {
      if (!(await this.#isNeeded(name, options))) await removeProofs(this.#etcd, name, options);
    });
    return result;
  }

  /**
   * The next few names of shared proofs to check for being orphaned. Empty while etcd is too full
   * for a Txn.
   */
  async #sweep(options?: AbortOptions): Promise<string[]> {
    try {
      const page = await this.#pager.read(this.#sweptThrough, SWEPT_AT_ONCE, options);
      this.#sweptThrough = page.next;
      const { length } = this.#etcd.keys.allProofs;
      return page.kvs
        .map(({ key }) => op.textOf(key).slice(length))
        .filter((name) => PROOFS_NAME.test(name));
    } catch (error) {
      if (hasCode(error, "NO_SPACE")) return [];
      throw error;
    }
  }

  async #isNeeded(name: string, options?: AbortOptions): Promise<boolean> {
    const { hosts, keys } = this.#etcd;
    const [range] = (await readRanges(hosts, "read", [op.get(keys.proofs(name))], options)).ranges;
    const stored = range?.kvs[0];
    if (stored === undefined) return false;
    const txIds = new Proofs(stored.value).txIds.slice(0, IDS_PER_PROOFS);
    return (await this.#namedBy(txIds, options)).has(name);
  }

  /** The names of the shared proofs that the votes on these ids refer to. */
  async #namedBy(txIds: readonly TxId[], options?: AbortOptions): Promise<ReadonlySet<string>> {
    const { hosts, keys } = this.#etcd;
    const names = new Set<string>();
    for (const some of op.chunksOf(txIds, RANGES_PER_READ)) {
      const reads = some.map((txId) =>
        op.getRange(keys.votesOf(txId), { limit: LIMITS.trusteesMax }),
      );
      for (const { kvs } of (await readRanges(hosts, "read", reads, options)).ranges)
        for (const kv of kvs) {
          const name = proofsNamedBy(op.textOf(kv.value));
          if (name !== null) names.add(name);
        }
    }
    return names;
  }
}
