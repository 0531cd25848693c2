import {
  assert,
  bytesToHex,
  certificateToJson,
  charterToJson,
  type EvmAddress,
  hash,
  readCertificate,
  readCharter,
  unwrap,
  utf8,
} from "@quorate/core";
import type { ChainSigner, Fees, Hex, UnsignedTransaction } from "@quorate/core/ports";
import type { RecorderCall } from "./memory-recorder.ts";

// The raw transactions of a `MemoryChain`: JSON without a signature.

/** A transaction as a `MemoryChain`'s pool holds it. */
export interface MemoryTransaction {
  readonly hash: Hex;
  readonly from: EvmAddress;
  readonly nonce: bigint;
  readonly gasLimit: bigint;
  readonly valueWei: bigint;
  readonly fees: Fees;
  /** Null for what does not call the contract and only takes the nonce: a plain transfer, or somebody else's transaction. */
  readonly call: RecorderCall | null;
}

export const hex = (bytes: Uint8Array): Hex => `0x${bytesToHex(bytes)}`;

/** Makes raw transactions for a `MemoryChain`, the same for the same input. */
export function memoryChainSigner(
  address: EvmAddress,
  { kind = "local" }: { readonly kind?: ChainSigner["kind"] } = {},
): ChainSigner {
  return {
    address,
    kind,
    sign: async (transaction, { signal } = {}) => {
      signal?.throwIfAborted();
      const decimal = (_: string, v: unknown) => (typeof v === "bigint" ? v.toString() : v);
      const raw = utf8(JSON.stringify({ ...transaction, from: address }, decimal));
      return { raw, hash: hex(hash(raw)) };
    },
    termsOf: async (raw) => {
      try {
        const { from, chainId, nonce, gasLimit, fees } = read(raw);
        return from === address ? { chainId, nonce, gasLimit, fees } : null;
      } catch {
        return null;
      }
    },
  };
}

function read(raw: Uint8Array): UnsignedTransaction & { readonly from: EvmAddress } {
  const whole = (key: string, v: string) => (/^nonce$|^gasLimit$|Wei$/.test(key) ? BigInt(v) : v);
  return JSON.parse(new TextDecoder().decode(raw), whole);
}

/** Reads what a `memoryChainSigner` made. @param contract only what goes there calls it */
export function decodeMemoryTransaction(raw: Uint8Array, contract: EvmAddress): MemoryTransaction {
  const { from, nonce, gasLimit, valueWei, fees, to, data } = read(raw);
  const call = to === contract ? decodeCall(data) : null;
  return { hash: hex(hash(raw)), from, nonce, gasLimit, valueWei, fees, call };
}

/** A call of the contract as bytes: JSON, where the real one has the ABI. */
export function encodeCall(call: RecorderCall): Hex {
  const isRecord = call.kind === "record";
  const first = charterToJson({ charter: isRecord ? call.charter : call.current, signatures: [] });
  const signed = isRecord ? certificateToJson(call.certificate) : charterToJson(call.next);
  return hex(utf8(JSON.stringify([call.kind, first, signed])));
}

function decodeCall(data: string): RecorderCall {
  const parts: unknown = JSON.parse(Buffer.from(data.slice(2), "hex").toString("utf8"));
  assert(Array.isArray(parts), "the data is an encoded call");
  const [kind, charter, signed]: readonly unknown[] = parts;
  const first = unwrap(readCharter(charter, "charter")).charter;
  if (kind === "advance")
    return { kind, current: first, next: unwrap(readCharter(signed, "next charter")) };
  const { batch, signatures } = unwrap(readCertificate(signed, "certificate"));
  assert(batch.kind === "results", "the contract takes results only");
  return { kind: "record", charter: first, certificate: { batch, signatures } };
}
