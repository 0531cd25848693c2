import { assert, type Charter, fromBase64, quorumOf, type Trustee } from "@quorate/core";
import type { ClaimOf } from "./entry.ts";
import type { Fold } from "./fold.ts";
import { formatKey, type NoteKey } from "./tlog/note.ts";
import type { Policy } from "./tlog/policy.ts";

/**
 * The log's name (origin), which is the first line of a shard's checkpoints. It includes the first
 * charter's fingerprint, to distinguish clusters with the same name.
 */
export function originOf(shard: Pick<ClaimOf<"shard">, "clusterId" | "charter" | "year">): string {
  return `quorate/${shard.clusterId}/${shard.charter.slice(2, 18)}/ledger/${shard.year}`;
}

/**
 * A trustee cosigns checkpoints with its vote key. That is safe because signed vote messages begin
 * with a zero byte, so neither kind of signature can pass for the other.
 */
export function cosignerKey({ nodeId, publicKey }: Trustee, { clusterId }: Charter): NoteKey {
  return { type: "cosigner", name: `quorate/${clusterId}/${nodeId}`, publicKey };
}

/**
 * The signatures that a valid checkpoint needs: the ledger writer's, plus those of a quorum of the
 * newest charter's trustees. Null until the ledger has both a writer and a charter.
 */
export function policyOf({ state, charter }: Fold): Policy | null {
  const publicKey = state.writer && fromBase64(state.writer.key);
  if (charter === null || publicKey === null) return null;
  // The prefix keeps a trustee named "none" or "trustees" from colliding with the policy's own
  // names.
  const witnesses = charter.trustees.map((trustee) => ({
    name: `trustee:${trustee.nodeId}`,
    key: cosignerKey(trustee, charter),
  }));
  const members = witnesses.map(({ name }) => name);
  return {
    logs: [{ key: { type: "log", name: originOf(state.shard), publicKey } }],
    witnesses,
    groups: [{ name: "trustees", threshold: quorumOf(charter), members }],
    quorum: "trustees",
  };
}

const INVARIANTS = {
  S1: "□ ¬∃ e, f: e ≠ f ∧ (shard, seq)(e) = (shard, seq)(f)",
  S2: "□ (certified(e) → committed(e) ∧ cosigned_by_q(e))",
  S3: "□ (checkpoint(n) → contiguous_merkle_tree(0 … n−1))",
  L1: "□ (decided(id) → ◇ (final(id) ∨ aborted(id)))",
  L2: "□ (commit(e) < commit(f) ∧ ¬gap_between(e, f) → seq(e) < seq(f))",
} as const;

export const MANIFEST = "manifest.jsonld";

/** The index of the last ledger entry that affects the manifest's content. */
export function manifestEntry({ state: { charterSeqs, writer, anchor } }: Fold): number {
  return Math.max(charterSeqs.at(-1) ?? 0, writer?.seq ?? 0, anchor?.seq ?? 0);
}

/**
 * The manifest, as JSON-LD. It is derived only from the entries, so an auditor can reproduce the
 * exact text.
 */
export function manifestOf(fold: Fold): string {
  const [policy, { charter, state }] = [policyOf(fold), fold];
  assert(policy !== null && charter !== null, "the ledger has a writer and a charter");
  const { shard, anchor } = state;
  const manifest = {
    "@context": { "@vocab": "urn:quorate:ledger:v1:" },
    "@id": `urn:${originOf(shard).replaceAll("/", ":")}`,
    "@type": "Manifest",
    version: "1.0.0",
    shard: shard.year,
    entry: manifestEntry(fold),
    issued: new Date(shard.timeMs).toISOString(),
    invariants: INVARIANTS,
    charter: { first: shard.charter, epoch: charter.epoch, fingerprint: charter.fingerprint },
    rules: { threshold: charter.threshold, ...charter.rules },
    authorities: {
      signing: policy.logs.map(({ key }) => formatKey(key)),
      trustees: policy.witnesses.map(({ key }) => formatKey(key)),
      quorum: quorumOf(charter),
      finality: `eip155:${shard.chainId}:${shard.contract}`,
    },
    anchor: anchor && { size: anchor.size, root: anchor.root },
  };
  return `${JSON.stringify(manifest, null, 2)}\n`;
}
