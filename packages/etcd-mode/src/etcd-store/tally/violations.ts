import { assert, type PeerId } from "@quorate/core";
import type { StandaloneViolation, TallyStore } from "@quorate/core/ports";
import type { IKeyValue } from "etcd3";
import { KeyPager } from "../client/key-pager.ts";
import * as op from "../client/ops.ts";
import { readRange } from "../client/ranges.ts";
import { refused } from "../client/store-error.ts";
import { type Etcd, readKeys } from "../layout/changes.ts";
import { type Keys, parseKey } from "../layout/keys.ts";
import { readBanGrade, writeBan, writeViolation } from "../layout/values.ts";

const PAGE_MAX = 1_000;
// Maximum keys per read in `listViolations`. Evidence of a minority vote among 100 trustees has
// 100 kB, so this many stay far below the maximum reply size.
const KEYS_PER_READ = 100;

type Calls = "recordViolation" | "restoreBan" | "readBans" | "readViolations" | "listViolations";

export function violationsIn(etcd: Etcd): Pick<TallyStore, Calls> {
  const { hosts, keys } = etcd;
  const pager = new KeyPager(hosts, "violation", keys.violations);
  const violationsOf = (kvs: readonly IKeyValue[]) =>
    readKeys(etcd, "violation", kvs).map(({ violation }) => violation);
  const writesOf = ({ violation, ban }: StandaloneViolation) => {
    const { txId, peerId, type } = violation;
    const [key, banKey] = [keys.violation(txId, peerId, type), keys.banned(peerId)];
    const puts = [op.put(key, writeViolation(violation)), op.put(banKey, writeBan(ban, txId))];
    return { key, banKey, puts };
  };

  return {
    // Writes violation and ban atomically, and only once. An existing ban is replaced only by a
    // stronger one.
    recordViolation: async (entry, options) => {
      const { key, banKey, puts } = writesOf(entry);
      for (;;) {
        const reads = { success: [op.get(key), op.get(banKey)] };
        const { responses } = await hosts.txn("violation", reads, options);
        if (op.kvOf(responses[0]) !== null) return false;
        const ban = op.kvOf(responses[1]);
        const stands =
          ban !== null &&
          (entry.ban.grade !== "PROOF" || readBanGrade(op.textOf(ban.value)) === "PROOF");
        const compare = [op.absent(key), op.unchanged(banKey, BigInt(ban?.mod_revision ?? 0))];
        const success = stands ? puts.slice(0, 1) : puts;
        // The Txn's condition fails only if another writer recorded this violation or changed this
        // ban, which the next read will show.
        if ((await hosts.write("violation", { compare, success }, options)).succeeded) return true;
      }
    },

    restoreBan: async (entry, version, options) => {
      const { banKey, puts } = writesOf(entry);
      const request = { compare: [op.unchanged(banKey, version)], success: puts };
      return (await hosts.write("bans", request, options)).succeeded;
    },

    readBans: async (options) => {
      const { kvs, revision } = await readRange(hosts, "bans", op.getRange(keys.bans), options);
      // Include the versions of unreadable bans, because a genuine ban may have to overwrite them.
      const versions = new Map<PeerId, bigint>();
      for (const kv of kvs) {
        const key = parseKey(keys, op.textOf(kv.key));
        if (key.kind === "ban") versions.set(key.peerId, BigInt(kv.mod_revision));
      }
      const bans = readKeys(etcd, "ban", kvs).flatMap(({ ban }) => ban ?? []);
      const byPeer = new Map(bans.map((ban) => [ban.peerId, ban]));
      return { revision: BigInt(revision), bans: byPeer, versions };
    },

    readViolations: async (txId, options) => {
      const read = op.getRange(keys.violationsOf(txId));
      return violationsOf((await readRange(hosts, "violation", read, options)).kvs);
    },

    // Lists in key order. The cursor is the last key seen, whether or not it was readable.
    listViolations: async ({ after, limit }, options) => {
      assert(limit >= 1 && limit <= PAGE_MAX, `a page is of 1 to ${PAGE_MAX} violations`);
      let last = after === null ? null : keyOfCursor(keys, after);
      const violations: StandaloneViolation["violation"][] = [];
      for (;;) {
        const wanted = Math.min(limit - violations.length, KEYS_PER_READ);
        const page = await pager.read(last, wanted, options);
        violations.push(...violationsOf(page.kvs));
        last = page.next;
        if (last === null) return { violations, next: null };
        if (violations.length >= limit)
          return { violations, next: last.subarray(keys.root.length).toString("base64url") };
      }
    },
  };
}

function keyOfCursor(keys: Keys, cursor: string): Buffer {
  const rest = Buffer.from(cursor, "base64url");
  const key = Buffer.concat([op.keyBytes(keys.root), rest]);
  if (rest.toString("base64url") !== cursor || !op.textOf(key).startsWith(keys.violations))
    throw refused("the page cursor is not valid");
  return key;
}
