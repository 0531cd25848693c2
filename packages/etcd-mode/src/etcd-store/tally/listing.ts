import type { OpenIndex, TallyStore, TransactionLists } from "@quorate/core/ports";
import { get, getRange } from "../client/ops.ts";
import { readEach, readRange } from "../client/ranges.ts";
import { type Etcd, readKeys } from "../layout/changes.ts";
import { readVotes } from "../layout/read-votes.ts";
import { openIndexIn } from "./open-index.ts";

type Calls = "readVotesOf" | "readPresence";

export function listsIn(etcd: Etcd): Pick<TallyStore, Calls> & TransactionLists & OpenIndex {
  const { hosts, keys } = etcd;
  return {
    ...openIndexIn(etcd),

    readVotesOf: async (nodeId, txIds, options) => {
      const reads = txIds.map((txId) => get(keys.vote(txId, nodeId)));
      const found = await readEach(hosts, "list", reads, options);
      const votes = await readVotes(etcd, found.flat(), undefined, options);
      return found.flat().flatMap((kv) => votes.get(kv)?.vote ?? []);
    },

    readPresence: async (options) => {
      const { kvs } = await readRange(hosts, "presence", getRange(keys.presences), options);
      return readKeys(etcd, "presence", kvs).flatMap(({ presence }) => presence ?? []);
    },
  };
}
