import { type Batch, type Bytes32, batchIdOf, type ClusterId } from "@quorate/core";
import type { AskedBatch, BatchSignatures, SignatureRequests } from "@quorate/core/ports";
import type { CertifierExchange } from "./certifying/certifier.ts";

type OnSigned = (id: Bytes32, signatures: BatchSignatures) => void;

/**
 * Keeps the certifier's signature requests in a node's memory. The submitter keeps them in etcd
 * instead.
 */
export class RequestedBatches implements CertifierExchange {
  readonly #clusterId: ClusterId;
  readonly #requests: SignatureRequests;
  readonly #onSigned: OnSigned;
  readonly #batches = new Map<Bytes32, AskedBatch>();
  readonly #withdrawals = new Map<Bytes32, () => void>();

  constructor(clusterId: ClusterId, requests: SignatureRequests, onSigned: OnSigned) {
    this.#clusterId = clusterId;
    this.#requests = requests;
    this.#onSigned = onSigned;
  }

  async ask(batch: Batch): Promise<void> {
    const id = batchIdOf(batch, this.#clusterId);
    if (this.#batches.has(id)) return;
    this.#batches.set(id, { id, batch, signatures: new Map() });
    const withdraw = this.#requests.request(batch, (signatures) => {
      this.#batches.set(id, { id, batch, signatures });
      this.#onSigned(id, signatures);
    });
    this.#withdrawals.set(id, withdraw);
  }

  async asked(): Promise<readonly AskedBatch[]> {
    return [...this.#batches.values()];
  }

  /** @param ids the batches to withdraw; by default all */
  async withdraw(ids: readonly Bytes32[] = [...this.#batches.keys()]): Promise<void> {
    for (const id of ids) {
      this.#withdrawals.get(id)?.();
      this.#withdrawals.delete(id);
      this.#batches.delete(id);
    }
  }
}
