import { type Bytes32, type EvmAddress, LIMITS, type Signature } from "@quorate/core";

/** More than honest trustees write. */
const SIGNATURES_MAX = 2 * LIMITS.trusteesMax;

/**
 * A batch that went to the trustees before the queue had its results. It only collects their
 * signatures, unverified. They count once the certifier comes to the same batch in its usual way,
 * with all its checks. Otherwise the batch is withdrawn.
 */
export class EarlyBatch {
  readonly id: Bytes32;
  /** When it is withdrawn, by the monotonic clock. */
  readonly untilMs: number;
  readonly signatures: (readonly [EvmAddress, Signature])[] = [];
  /** The change stream shows that it is before the trustees. */
  isShown = false;

  constructor(id: Bytes32, untilMs: number) {
    this.id = id;
    this.untilMs = untilMs;
  }

  noteSignature(signer: EvmAddress, signature: Signature): void {
    if (this.signatures.length < SIGNATURES_MAX) this.signatures.push([signer, signature]);
  }
}
