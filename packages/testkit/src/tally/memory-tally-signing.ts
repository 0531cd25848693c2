import {
  type Batch,
  type Bytes32,
  batchIdOf,
  type Charter,
  type EvmAddress,
  isNextOf,
  LIMITS,
  type Signature,
  type SignedCharter,
} from "@quorate/core";
import {
  type AskedBatch,
  type CharterProposal,
  type ClusterConfig,
  type ProposeOptions,
  type ReadConfigOptions,
  StoreError,
} from "@quorate/ports";
import type { SharedTally } from "./memory-tally-shared.ts";

const refused = (message: string): StoreError =>
  new StoreError("REFUSED", message, { retryable: false });

export function configOf(
  { config }: SharedTally,
  { known = [] }: ReadConfigOptions = {},
): ClusterConfig {
  const problem = refused("the cluster is not initialised");
  const newest = known.at(-1)?.charter;
  if (config !== null) return config;
  if (newest === undefined) throw problem;
  return { set: newest, epochVersion: 0n, sets: new Map(), signed: [], problem };
}

export function advanceCharter(
  shared: SharedTally,
  next: SignedCharter,
  epochVersion: bigint,
): "changed" | "conflict" {
  const { charter, signatures } = next;
  const config = configOf(shared);
  // Of a lost reply, repeated: the charter in force is the one that is asked for.
  if (config.epochVersion !== epochVersion)
    return config.set.fingerprint === charter.fingerprint ? "changed" : "conflict";
  if (!isNextOf(config.signed, charter))
    throw refused(`charter ${charter.epoch} does not follow one that is in the store`);
  shared.setConfig(charter, signatures);
  return "changed";
}

export function propose(
  shared: SharedTally,
  charter: Charter,
  { makeRoom }: ProposeOptions = {},
): void {
  const { proposals } = shared;
  if (proposals.has(charter.fingerprint)) return;
  if (proposals.size >= LIMITS.proposalsMax)
    for (const hash of makeRoom?.(proposalsOf(shared)) ?? []) proposals.delete(hash);
  if (proposals.size >= LIMITS.proposalsMax)
    throw refused(`${LIMITS.proposalsMax} proposals are open already`);
  proposals.set(charter.fingerprint, { charter, signatures: new Map() });
  shared.publish([{ kind: "config" }]);
}

export function approve(
  shared: SharedTally,
  fingerprint: Bytes32,
  signer: EvmAddress,
  signature: Signature,
): void {
  const proposal = shared.proposals.get(fingerprint);
  if (proposal === undefined) throw refused(`there is no proposal ${fingerprint}`);
  proposal.signatures.set(signer, signature);
  shared.publish([{ kind: "config" }]);
}

export function proposalsOf({ proposals }: SharedTally): readonly CharterProposal[] {
  return [...proposals.values()].map(({ charter, signatures }) => ({
    charter,
    signatures: new Map(signatures),
  }));
}

export function ask(shared: SharedTally, batch: Batch): void {
  const id = batchIdOf(batch, configOf(shared).set.clusterId);
  if (shared.batches.has(id)) return;
  shared.batches.set(id, { batch, signatures: new Map() });
  shared.publish([{ kind: "batch", id, batch }]);
}

export function answer(
  shared: SharedTally,
  batchId: Bytes32,
  signer: EvmAddress,
  signature: Signature,
): void {
  const asked = shared.batches.get(batchId);
  // Withdrawn meanwhile: nobody waits for it.
  if (asked === undefined) return;
  asked.signatures.set(signer, signature);
  shared.publish([{ kind: "signature", batchId, signer, signature }]);
}

export function askedOf({ batches }: SharedTally): readonly AskedBatch[] {
  return [...batches].map(([id, { batch, signatures }]) => ({
    id,
    batch,
    signatures: new Map(signatures),
  }));
}

export function withdraw(shared: SharedTally, batchIds: readonly Bytes32[]): void {
  const known = batchIds.filter((id) => shared.batches.delete(id));
  if (known.length > 0)
    shared.publish(known.map((id) => ({ kind: "batch", id, batch: null }) as const));
}
