import {
  PROBE_DOCUMENT,
  parseSignature,
  type Signature,
  type SigningDomain,
  signingDigest,
  type TypedDocument,
  typedDataJson,
} from "@quorate/core";
import {
  type AbortOptions,
  type Clock,
  type Logger,
  type RemoteCertificateSigner,
  SignerError,
} from "@quorate/core/ports";
import { serializeSignature, parseSignature as splitSignature, zeroAddress } from "viem";
import { addressHex, parseHex, toEvmAddress } from "../rpc/hex.ts";
import { createRpcEndpoint } from "../rpc/json-rpc.ts";
import { recoverSigner } from "./certificate-signer.ts";
import { mismatch, type RemoteSignerOptions, signerErrorOf } from "./remote-signer.ts";

const ANSWER_BYTES_MAX = 65_536;
export const PROBE_DOMAIN: SigningDomain = { chainId: 1, contract: toEvmAddress(zeroAddress) };

/**
 * Signs through Web3Signer's `eth_signTypedData`, and verifies each answer. Retries only as
 * `RpcCall` does.
 */
export function createRemoteCertificateSigner(
  options: RemoteSignerOptions,
  dependencies: { readonly clock: Clock; readonly logger: Logger },
): RemoteCertificateSigner {
  const { address } = options;
  const endpoint = { ...options, responseBytesMax: ANSWER_BYTES_MAX };
  const { call, label } = createRpcEndpoint(endpoint, dependencies);
  // Track failed test signatures ("probe") separately from failed real ones ("document"), because a
  // signer's policy may allow the test but refuse real documents.
  const failures = new Map<"document" | "probe", string>();

  async function sign(
    purpose: "document" | "probe",
    document: TypedDocument,
    domain: SigningDomain,
    { signal }: AbortOptions = {},
  ): Promise<Signature> {
    try {
      // Older releases of Web3Signer take the typed data only as a string.
      const params = [addressHex(address), typedDataJson(document, domain)];
      const signature = signatureOf(await call("eth_signTypedData", params, { signal }));
      if (signature === null) throw mismatch(label, "its answer is no signature");
      if (recoverSigner(signingDigest(document.id, domain), signature) !== address)
        throw mismatch(label, `its signature is not by ${address}, or not on the requested data`);
      failures.delete(purpose);
      failures.delete("probe");
      return signature;
    } catch (cause) {
      const error = signerErrorOf(cause, label);
      // File a transient failure under "probe", so that the next successful probe clears it.
      if (error instanceof SignerError)
        failures.set(error.retryable ? "probe" : purpose, error.message);
      throw error;
    }
  }

  return {
    address,
    signTyped: (document, domain, abort) => sign("document", document, domain, abort),
    probe: async (abort) => void (await sign("probe", PROBE_DOCUMENT, PROBE_DOMAIN, abort)),
    get problem() {
      return failures.get("probe") ?? failures.get("document") ?? null;
    },
  };
}

/**
 * Parses a signature, and converts a last byte of 0 or 1, which some signers return, into the 27 or
 * 28 that the contract expects.
 */
export function signatureOf(answer: unknown): Signature | null {
  try {
    const parsed = parseSignature(serializeSignature(splitSignature(parseHex(answer) ?? "0x")));
    return parsed.ok ? parsed.value : null;
  } catch {
    return null;
  }
}
