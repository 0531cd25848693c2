import type { ClusterId } from "@quorate/core";
import { MigrationError, must } from "../errors.ts";
import { readTrusteeSet, type TrusteeSet } from "../evidence/trustee-set.ts";
import { type Proofs, readProofs } from "./bans.ts";
import type { History } from "./history.ts";
import { asFields, bytesIn, type Fields, fieldsIn } from "./stored-json.ts";

export interface OldTrustees extends Proofs {
  /** The trustee set in force according to etcd. It is not signed. */
  readonly set: TrusteeSet;
  /** The peer ids that etcd bans without proof. */
  readonly unproven: ReadonlySet<string>;
}

/**
 * Reads the old cluster's trustees and bans.
 * @param trusted a trustee set from a source other than etcd
 * @throws MigrationError if etcd held no pre-charter cluster
 */
export function readTrustees(
  history: History,
  clusterId: ClusterId,
  trusted?: TrusteeSet,
): OldTrustees {
  const epoch = history.etcdValue("config/epoch");
  if (epoch === null || (history.etcdValue("config/data_version") ?? "1") !== "1")
    throw new MigrationError(
      `etcd holds no pre-charter cluster ${clusterId}: check etcd.hosts and clusterId, or use --backup`,
    );
  const threshold = Number(history.etcdValue("config/threshold"));
  const trustees = [...history.etcdKeys("config/trustees/")].map(([node_id, text]) => ({
    ...fieldsIn(text),
    node_id,
  }));
  const set = must(setOf(clusterId, epoch, { threshold, trustees }));
  const sets: TrusteeSet[] = [];
  for (const [number, text] of history.etcdKeys("config/epochs/")) {
    const earlier = setOf(clusterId, number, fieldsIn(text));
    if (earlier.ok && earlier.value.epoch < set.epoch) sets.push(earlier.value);
  }
  sets.push(set);
  if (trusted !== undefined) sets.push(trusted);
  const { proven, failures } = readProofs(history, clusterId, sets);
  const unproven = new Set(history.etcdKeys("banned/").map(([peerId]) => peerId));
  for (const { peerId } of proven) unproven.delete(peerId);
  return { set, proven, failures, unproven };
}

function setOf(clusterId: ClusterId, epoch: string, { threshold, trustees: stored }: Fields) {
  const trustees = (Array.isArray(stored) ? stored : []).map(asFields).map((trustee) => ({
    nodeId: trustee["node_id"],
    peerId: trustee["peer_id"],
    publicKey: bytesIn(trustee["public_key"]).toString("hex"),
    evmAddress: trustee["evm_address"],
  }));
  return readTrusteeSet(
    { clusterId, epoch: Number(epoch), threshold, trustees },
    "the trustee set in etcd",
  );
}
