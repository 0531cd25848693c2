import {
  assert,
  bytesToHex,
  certificateToJson,
  charterToJson,
  type EvmAddress,
  hash,
  parseEvmAddress,
  readCertificate,
  readCharter,
  unwrap,
  utf8,
} from "@quorate/core";
import type {
  ChainSigner,
  Fees,
  Hex,
  SignedTerms,
  SignedTransaction,
  SignerError,
} from "@quorate/ports";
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

export interface MemorySignerOptions {
  /** Default "local". */
  readonly kind?: ChainSigner["kind"];
  /** Asked at each call; null for no fault. */
  readonly fault?: () => SignerError | null;
}

export function hex(bytes: Uint8Array): Hex {
  return `0x${bytesToHex(bytes)}`;
}

/** Makes raw transactions for a `MemoryChain`, the same for the same input. */
export function memoryChainSigner(
  address: EvmAddress,
  { kind = "local", fault }: MemorySignerOptions = {},
): ChainSigner {
  return {
    address,
    kind,
    sign: async (transaction, { signal } = {}): Promise<SignedTransaction> => {
      signal?.throwIfAborted();
      const error = fault?.() ?? null;
      if (error !== null) throw error;
      const text = JSON.stringify({ ...transaction, from: address }, (_key, v: unknown) =>
        typeof v === "bigint" ? v.toString() : v,
      );
      const raw = utf8(text);
      return { raw, hash: hex(hash(raw)) };
    },
    termsOf: async (raw) => {
      try {
        const { from, ...terms } = termsOf(JSON.parse(new TextDecoder().decode(raw)));
        return from === address ? terms : null;
      } catch {
        return null;
      }
    },
  };
}

const field = (of: unknown, name: string): unknown =>
  typeof of === "object" && of !== null ? Reflect.get(of, name) : undefined;
const wei = (of: unknown, name: string): bigint => BigInt(String(field(of, name)));

function termsOf(body: unknown): SignedTerms & { readonly from: EvmAddress } {
  const fees = field(body, "fees");
  return {
    from: unwrap(parseEvmAddress(field(body, "from"))),
    chainId: Number(field(body, "chainId")),
    nonce: wei(body, "nonce"),
    gasLimit: wei(body, "gasLimit"),
    fees: {
      maxFeePerGasWei: wei(fees, "maxFeePerGasWei"),
      maxPriorityFeePerGasWei: wei(fees, "maxPriorityFeePerGasWei"),
    },
  };
}

/** Reads what a `memoryChainSigner` made. @param contract only what goes there calls it */
export function decodeMemoryTransaction(raw: Uint8Array, contract: EvmAddress): MemoryTransaction {
  const body: unknown = JSON.parse(new TextDecoder().decode(raw));
  const { from, nonce, gasLimit, fees } = termsOf(body);
  const data = String(field(body, "data"));
  return {
    hash: hex(hash(raw)),
    from,
    nonce,
    gasLimit,
    valueWei: wei(body, "valueWei"),
    fees,
    call: field(body, "to") === contract ? decodeCall(data) : null,
  };
}

/** A call of the contract as bytes: JSON, where the real one has the ABI. */
export function encodeCall(call: RecorderCall): Hex {
  const parts =
    call.kind === "record"
      ? [
          charterToJson({ charter: call.charter, signatures: [] }),
          certificateToJson(call.certificate),
        ]
      : [charterToJson({ charter: call.current, signatures: [] }), charterToJson(call.next)];
  return hex(utf8(JSON.stringify([call.kind, ...parts])));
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
