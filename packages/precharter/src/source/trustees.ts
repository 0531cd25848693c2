import { type ClusterId, isRecord, ok, type PeerId, parseJson, timeMs } from "@quorate/core";
import { verifyEd25519 } from "@quorate/crypto-sodium";
import { MigrationError, must } from "../errors.ts";
import { readTrusteeSet, type TrusteeSet, type TrusteeSets } from "../evidence/trustee-set.ts";
import { verifyStoredEvidence } from "../evidence/violations.ts";
import type { OldBan } from "../list/format.ts";
import type { History } from "./history.ts";

type Fields = Readonly<Record<string, unknown>>;

const asFields = (value: unknown): Fields => (isRecord(value) ? value : {});
const fromBase64 = (text: unknown): Buffer =>
  Buffer.from(typeof text === "string" ? text : "", "base64");

/** Any writer of a store may have left junk there, which reads as an empty object. */
function fieldsIn(text: string | null | undefined): Fields {
  const json = parseJson(text ?? "", "it", ok);
  return json.ok ? asFields(json.value) : {};
}

export interface OldTrustees {
  /** The set that was in force. */
  readonly set: TrusteeSet;
  /** The keys against which verified proof exists, sorted. */
  readonly proven: readonly OldBan[];
  /** The peer ids that etcd bans without such proof. */
  readonly unproven: ReadonlySet<string>;
}

/** Who the trustees were, and who was banned. @throws MigrationError if etcd held no pre-charter cluster */
export function readTrustees(history: History, clusterId: ClusterId): OldTrustees {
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
  const sets = new Map([[set.epoch, set]]);
  for (const [number, text] of history.etcdKeys("config/epochs/")) {
    const earlier = setOf(clusterId, number, fieldsIn(text));
    if (earlier.ok && earlier.value.epoch < set.epoch) sets.set(earlier.value.epoch, earlier.value);
  }
  const proven = provenBans(history, sets);
  const unproven = new Set(history.etcdKeys("banned/").map(([peerId]) => peerId));
  for (const { peerId } of proven) unproven.delete(peerId);
  return { set, proven, unproven };
}

function setOf(clusterId: ClusterId, epoch: string, { threshold, trustees: stored }: Fields) {
  const trustees = (Array.isArray(stored) ? stored : []).map(asFields).map((trustee) => ({
    nodeId: trustee["node_id"],
    peerId: trustee["peer_id"],
    publicKey: fromBase64(trustee["public_key"]).toString("hex"),
    evmAddress: trustee["evm_address"],
  }));
  return readTrusteeSet(
    { clusterId, epoch: Number(epoch), threshold, trustees },
    "the trustee set in etcd",
  );
}

/** Proof counts wherever it lies, so deleting a ban from one store does not end it. */
function provenBans(history: History, sets: TrusteeSets): readonly OldBan[] {
  const bans = new Map<PeerId, OldBan>();
  for (const [evidence, time] of evidenceIn(history)) {
    const reason = evidence["type"];
    if (reason !== "DOUBLE_VOTING" && reason !== "INVALID_SIGNATURE") continue;
    const finding = verifyStoredEvidence(evidence, sets, verifyEd25519);
    if (!finding.ok || bans.has(finding.value.peerId)) continue;
    const { peerId, nodeId, txId } = finding.value;
    bans.set(peerId, { peerId, nodeId, reason, txId, bannedAtMs: timeOf(time) });
  }
  return [...bans.values()].sort((a, b) => (a.peerId < b.peerId ? -1 : 1));
}

/** The time is not signed. An unreadable one becomes 0, and the ban stands. */
function timeOf(time: unknown): number {
  const ms = timeMs(typeof time === "string" ? Date.parse(time) : time, "the time");
  return ms.ok ? ms.value : 0;
}

function* evidenceIn(history: History): Generator<readonly [evidence: Fields, time: unknown]> {
  for (const [, text] of history.etcdKeys("banned/")) {
    const { evidence, banned_at } = fieldsIn(text);
    yield [fieldsIn(fromBase64(evidence).toString()), banned_at];
  }
  for (const [, text] of history.etcdKeys("violations/")) {
    const { evidence, detected_at } = fieldsIn(text);
    yield [asFields(evidence), detected_at];
  }
  const timeColumns = { banned_peers: "banned_at", byzantine_violations: "detected_at" };
  for (const [table, column] of Object.entries(timeColumns))
    for (const [text, time] of history.select(`evidence_json, ${column}`, table))
      yield [fieldsIn(text), time];
  for (const [line] of history.select("line", "journal_accusation")) {
    const { kind, entry, first, second } = fieldsIn(line);
    const { evidence, detectedAtMs } = asFields(asFields(entry)["violation"]);
    if (kind === "conflict")
      yield [{ type: "DOUBLE_VOTING", first, second }, asFields(second)["timestamp"]];
    else yield [asFields(evidence), detectedAtMs];
  }
}
