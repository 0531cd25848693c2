import {
  type Bytes32,
  type Charter,
  checkCertificate,
  checkSuccessor,
  type Epoch,
  LIMITS,
  type Recover,
  recordKeyOf,
  type SignedCharter,
  type SigningDomain,
  type Value,
} from "@quorate/core";
import type {
  BlockRef,
  ChainRecord,
  CharterInForce,
  Delivery,
  Hex,
  RecordEvent,
} from "@quorate/core/ports";

/** What a transaction asks of the contract. */
export type RecorderCall =
  | ({ readonly kind: "record" } & Delivery)
  | { readonly kind: "advance"; readonly current: Charter; readonly next: SignedCharter };

type Moment = Pick<BlockRef, "number" | "timestampSeconds">;

interface Advanced extends CharterInForce {
  readonly blockNumber: bigint;
}

/** The contract in memory: who may do what follows from charters and signatures, by the rules of the real one. */
export class MemoryRecorder {
  readonly #domain: SigningDomain;
  readonly #recover: Recover;
  readonly #records = new Map<Hex, ChainRecord>();
  /** Oldest first; the first one stays. */
  readonly #charters: Advanced[] = [];

  constructor(first: Charter, deployed: Moment, domain: SigningDomain, recover: Recover) {
    this.#domain = domain;
    this.#recover = recover;
    this.putInForce(first, deployed);
  }

  /** Why the contract refuses a call at a moment; null when it does not. */
  refusalOf(call: RecorderCall, nowSeconds: bigint): string | null {
    const standing = this.charterInForce("latest");
    if (call.kind === "record") {
      const { certificate, charter } = call;
      if (!this.#counts(charter.fingerprint, nowSeconds))
        return `CharterNotInForce(${charter.fingerprint})`;
      const checked = checkCertificate(certificate, charter, this.#domain, this.#recover);
      return checked.ok ? null : checked.error;
    }
    const { current, next } = call;
    if (current.fingerprint !== standing?.fingerprint)
      return `CharterNotInForce(${current.fingerprint})`;
    if (next.charter.validUntilSeconds < nowSeconds)
      return `Expired(${next.charter.validUntilSeconds}, ${nowSeconds})`;
    const checked = checkSuccessor(current, next, this.#domain, this.#recover);
    return checked.ok ? null : checked.error;
  }

  /** Carries out a call that is not refused. */
  run(call: RecorderCall, at: Moment): readonly RecordEvent[] {
    if (call.kind === "advance") {
      this.putInForce(call.next.charter, at);
      return [];
    }
    return call.certificate.batch.items.map(({ txId, value }) =>
      this.record(recordKeyOf(call.charter.clusterId, txId), value, at.number),
    );
  }

  record(key: Hex, value: Value, blockNumber: bigint): RecordEvent {
    const before = this.#records.get(key);
    if (before !== undefined)
      return { kind: "duplicate", key, value: before.value, same: before.value === value };
    this.#records.set(key, { value, blockNumber });
    return { kind: "recorded", key, value };
  }

  putInForce({ epoch, fingerprint }: Charter, { number, timestampSeconds }: Moment): void {
    const sinceSeconds = Number(timestampSeconds);
    this.#charters.push({ epoch, fingerprint, sinceSeconds, blockNumber: number });
  }

  recordAt(key: Hex, at: "latest" | bigint): ChainRecord | null {
    const record = this.#records.get(key) ?? null;
    return record !== null && at !== "latest" && record.blockNumber > at ? null : record;
  }

  charterInForce(at: "latest" | bigint): CharterInForce | null {
    const found = this.#charters.findLast((one) => at === "latest" || one.blockNumber <= at);
    if (found === undefined) return null;
    const { epoch, fingerprint, sinceSeconds } = found;
    return { epoch, fingerprint, sinceSeconds };
  }

  charterAt(epoch: Epoch, at: "latest" | bigint): Bytes32 | null {
    const found = this.#charters.find((one) => one.epoch === epoch);
    return found === undefined || (at !== "latest" && found.blockNumber > at)
      ? null
      : found.fingerprint;
  }

  /** A reorg takes back what was done in this block and later. */
  forgetFrom(blockNumber: bigint): void {
    for (const [key, record] of this.#records)
      if (record.blockNumber >= blockNumber) this.#records.delete(key);
    while ((this.#charters.at(-1)?.blockNumber ?? 0n) >= blockNumber) this.#charters.pop();
  }

  /** The charter in force, and for a day the one before. */
  #counts(fingerprint: Bytes32, nowSeconds: bigint): boolean {
    const [standing, before] = this.#charters.slice(-2).reverse();
    if (fingerprint === standing?.fingerprint) return true;
    return (
      fingerprint === before?.fingerprint &&
      nowSeconds <= (standing?.sinceSeconds ?? 0) + LIMITS.charterGraceSeconds
    );
  }
}
