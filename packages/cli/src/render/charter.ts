import {
  type Charter,
  faultBounds,
  type NodeId,
  type PeerId,
  quorumOf,
  signaturesNeeded,
  type Trustee,
} from "@quorate/core";
import type { BanEntry, ClusterConfig, Presence } from "@quorate/ports";
import type { Style } from "../terminal.ts";
import { fields, table } from "./table.ts";

/** The charters that were verified, and what etcd says about who is there. */
export interface ClusterMembers {
  readonly config: ClusterConfig;
  readonly presence: readonly Presence[];
  readonly bans: ReadonlyMap<PeerId, BanEntry>;
}

/** The charter in force for a person, with the nodes that have no say. */
export function renderMembers(
  members: ClusterMembers,
  { epochs }: { readonly epochs?: true | undefined },
  style: Style,
): string {
  const { config, presence, bans } = members;
  const { set } = config;
  const online = new Map(presence.map((p) => [p.peerId, p]));
  const head = fields([
    ["cluster", `${style.bold(set.clusterId)}, epoch ${set.epoch}`],
    ["charter", set.fingerprint],
    ["threshold", `${sizeOf(set)}; a change needs ${quorumOf(set)}`],
    ["tolerates", boundsText(set)],
  ]);
  const trustees = table(
    ["TRUSTEE", "STATE", "EVM ADDRESS", "PEER"],
    set.trustees.map(({ nodeId, peerId, evmAddress }) => {
      const ban = bans.get(peerId);
      const state =
        ban !== undefined
          ? style.bad(`banned: ${ban.reason}`)
          : online.has(peerId)
            ? style.good("online")
            : style.warn("offline");
      return [nodeId, state, evmAddress, peerId];
    }),
    style.dim,
  );
  const parts = [head, trustees];
  if (epochs === true)
    parts.push(
      table(
        ["EPOCH", "THRESHOLD", "CHANGES"],
        historyOf(config).map((h) => [
          String(h.epoch),
          `${h.threshold} of ${h.trustees}`,
          h.changes.join(", ") || "-",
        ]),
        style.dim,
      ),
    );
  return parts.join("\n\n");
}

/** The same as a document. */
export function membersJson(
  { config, presence, bans }: ClusterMembers,
  { epochs }: { readonly epochs?: true | undefined },
): object {
  const { set } = config;
  const online = new Map(presence.map((p) => [p.peerId, p]));
  return {
    ...charterSummary(set),
    trustees: set.trustees.map(({ nodeId, peerId, evmAddress }) => ({
      nodeId,
      peerId,
      evmAddress,
      online: online.has(peerId),
      banned: bans.has(peerId),
      banReason: bans.get(peerId)?.reason ?? null,
      version: online.get(peerId)?.version ?? null,
    })),
    ...(epochs === true ? { epochs: historyOf(config) } : {}),
  };
}

/** A charter as a document for scripts. */
export function charterSummary(charter: Charter): object {
  const { clusterId, epoch, fingerprint, threshold, trustees, rules } = charter;
  return {
    clusterId,
    epoch,
    fingerprint,
    threshold,
    totalNodes: trustees.length,
    quorum: quorumOf(charter),
    faultBounds: faultBounds(trustees.length, threshold),
    rules,
    trustees: trustees.map(({ nodeId, peerId, evmAddress }) => ({ nodeId, peerId, evmAddress })),
  };
}

/** What the next charter changes, a line each. A key that changes under the same name is said as such: it is another party. */
export function changesOf(before: Charter, after: Charter): readonly string[] {
  const isSame = (a: Trustee, b: Trustee | undefined): boolean =>
    a.peerId === b?.peerId && a.evmAddress === b.evmAddress;
  const rekeyed = (id: NodeId): boolean => {
    const [old, now] = [before.byNodeId.get(id), after.byNodeId.get(id)];
    return old !== undefined && now !== undefined && !isSame(old, now);
  };
  const names = ({ byNodeId }: Charter, other: Charter): readonly NodeId[] =>
    [...byNodeId.keys()].filter((id) => !other.byNodeId.has(id));
  const sizes = [sizeOf(before), sizeOf(after)];
  const rules = Object.entries(after.rules).flatMap(([name, value]) => {
    const was: unknown = Reflect.get(before.rules, name);
    return was === value ? [] : [`${name} ${String(was)} → ${value}`];
  });
  return [
    ...names(after, before).map((id) => `+${id}`),
    ...names(before, after).map((id) => `-${id}`),
    ...[...after.byNodeId.keys()].filter(rekeyed).map((id) => `${id} gets other keys`),
    ...(sizes[0] === sizes[1] ? [] : [`threshold ${sizes.join(" → ")}`]),
    ...rules,
  ];
}

interface Warning {
  readonly loud: boolean;
  readonly text: string;
}

/** What the operator should know about a charter, and about its coming after another; loud when money is at risk. */
export function warningsOf(charter: Charter, before?: Charter): readonly Warning[] {
  return [
    ...sizeWarnings(charter),
    ...(before === undefined ? [] : abortWarnings(before, charter)),
  ];
}

/**
 * An abort is final because too few are left to sign a payment. With trustees who came since, who know nothing of it, they
 * may be enough.
 */
function abortWarnings(before: Charter, { threshold, signers }: Charter): readonly Warning[] {
  const stayed = signers.filter((signer) => before.signers.includes(signer)).length;
  const unsigned = before.trustees.length - signaturesNeeded("aborts", before);
  const free = Math.min(unsigned, stayed) + signers.length - stayed;
  if (threshold > free) return [];
  const advice =
    free < signers.length ? `use ${free + 1} or more` : "change fewer trustees at a time";
  const text = `trustees who did not sign an abort under charter ${before.epoch}, with those who are new (up to ${free}), could pay it later: a threshold of ${threshold} is enough for that; ${advice}`;
  return [{ loud: true, text }];
}

function sizeWarnings(charter: Charter): readonly Warning[] {
  const total = charter.trustees.length;
  const loud = charter.threshold * 2 <= total;
  const advice = loud ? `; use a threshold of ${Math.floor(total / 2) + 1} or more` : "";
  const bounds = faultBounds(total, charter.threshold).warnings.map((text) => ({
    loud,
    text: `${text}${advice}`,
  }));
  if (quorumOf(charter) < total) return bounds;
  const ends = charter.threshold === total ? "payments and changes" : "changes";
  const text = `all ${total} trustees must sign: one lost machine ends ${ends} for good`;
  return [...bounds, { loud: false, text }];
}

export function boundsText({ trustees, threshold }: Charter): string {
  const { specified, safety, liveness } = faultBounds(trustees.length, threshold);
  return `f = ${specified} as specified; safety ${safety} (liars), liveness ${liveness} (absent)`;
}

const sizeOf = ({ threshold, trustees }: Charter): string => `${threshold} of ${trustees.length}`;

/** All charters, oldest first; the first has nothing before it to differ from. */
function historyOf({ signed }: ClusterConfig) {
  return signed.map(({ charter }, i) => {
    const before = signed[i - 1];
    return {
      epoch: charter.epoch,
      fingerprint: charter.fingerprint,
      threshold: charter.threshold,
      trustees: charter.trustees.length,
      changes: before === undefined ? [] : changesOf(before.charter, charter),
    };
  });
}
