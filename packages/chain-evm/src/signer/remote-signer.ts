import { type EvmAddress, isRecord } from "@quorate/core";
import {
  type AbortOptions,
  type ChainSigner,
  type Clock,
  type Hex,
  type Logger,
  SignerError,
  type UnsignedTransaction,
} from "@quorate/ports";
import {
  hexToBytes,
  keccak256,
  serializeTransaction,
  type TransactionSerializedEIP1559,
} from "viem";
import { DeadlineError } from "../rpc/deadline.ts";
import { addressHex, parseHex } from "../rpc/hex.ts";
import type { TlsFiles } from "../rpc/http-post.ts";
import { createRpcEndpoint, RpcFailure } from "../rpc/json-rpc.ts";
import { isHostRefused, isMethodMissing } from "../rpc/rpc-errors.ts";
import { quantity } from "../rpc/rpc-shapes.ts";
import { decodeSigned, isEip1559, KeyError, safeNonceOf, signedTermsOf } from "./local-signer.ts";

export interface RemoteSignerOptions {
  /** JSON-RPC over http(s): Web3Signer in eth1 mode, or what speaks like it. May hold user and password. */
  readonly url: string;
  /** The account to sign for. What comes back is checked against it. */
  readonly address: EvmAddress;
  /** Bound of one call, in ms, body included. */
  readonly timeoutMs: number;
  /** The whole authorization header ("Bearer …"). In no log and no error. */
  readonly authorization?: string | undefined;
  /** A private authority, and this process's own certificate. */
  readonly tls?: TlsFiles | undefined;
}

/** A signer in another process. */
export interface RemoteSigner extends ChainSigner {
  readonly kind: "remote";
  /**
   * Asks whether the signer serves the address, so that a wrong one shows at start.
   * Logs and passes when it can't be reached or does not tell: signing is tried again anyway.
   * @throws SignerError REFUSED when it serves other addresses only, or refuses to talk; MISMATCH for nonsense.
   */
  check(options?: AbortOptions): Promise<void>;
  /** The same without a log, and it also rejects when the signer can't be reached. */
  probe(options?: AbortOptions): Promise<void>;
}

// A batch of 200 is 26 kB of hexadecimal; some signers repeat the whole transaction beside it.
const ANSWER_BYTES_MAX = 1_048_576;
const DENIAL_CHARS_MAX = 200;
// Half of secp256k1's order: a signature above it is no valid one of a transaction (EIP-2).
const S_MAX = 0x7fffffffffffffffffffffffffffffff5d576e7357a4501ddfe92f46681b20a0n;

/**
 * Signs through `eth_signTransaction` of another process. Trusts it with the key and nothing else:
 * what comes back is decoded, and every field and the recovered sender must be what was asked for.
 * Never retries. Deterministic only if the signer is (RFC 6979).
 * @throws TypeError when the URL is none; KeyError KEY_INVALID when the authorization can't be a header. Neither shows it.
 */
export function createRemoteSigner(
  options: RemoteSignerOptions,
  dependencies: { readonly clock: Clock; readonly logger: Logger },
): RemoteSigner {
  // Else the HTTP client refuses it at each call.
  if (options.authorization !== undefined && !/^[\x20-\x7e]+$/.test(options.authorization)) {
    throw new KeyError(
      "KEY_INVALID",
      "the authorization header must be one line of printable ASCII (it is not shown)",
    );
  }
  const endpoint = { ...options, responseBytesMax: ANSWER_BYTES_MAX };
  const { call, label } = createRpcEndpoint(endpoint, dependencies);
  const from = addressHex(options.address);
  const logger = dependencies.logger.child({ signer: label });

  /** @returns false if it does not tell */
  async function servesAddress({ signal }: AbortOptions = {}): Promise<boolean> {
    let answer: unknown;
    try {
      answer = await call("eth_accounts", [], { signal });
    } catch (error) {
      if (error instanceof RpcFailure && isMethodMissing(error.rpcCode, error.words)) return false;
      throw signerErrorOf(error, label);
    }
    if (!Array.isArray(answer)) throw mismatch(label, "its list of accounts is none");
    if (answer.some((account: unknown) => parseHex(account) === from)) return true;
    throw new SignerError(
      "REFUSED",
      `signer ${label} does not serve ${from}: it has ${answer.length} other accounts`,
    );
  }

  return {
    address: options.address,
    kind: "remote",
    sign: async (transaction, { signal } = {}) => {
      const params = [requestOf(from, transaction)];
      const answer = await call("eth_signTransaction", params, { signal }).catch((error) => {
        throw signerErrorOf(error, label);
      });
      // Web3Signer answers the raw transaction, geth and clef an object with it.
      const raw = parseHex(isRecord(answer) ? answer["raw"] : answer);
      if (raw === null || !isEip1559(raw))
        throw mismatch(label, "what came back is no EIP-1559 transaction");
      await verify(raw, transaction, from, label);
      return { hash: keccak256(raw), raw: hexToBytes(raw) };
    },
    termsOf: (raw) => signedTermsOf(raw, from),

    probe: async (options) => void (await servesAddress(options)),
    check: async (options) => {
      try {
        if (await servesAddress(options)) logger.info("remote signer connected", { address: from });
        else logger.warn("the remote signer does not tell which accounts it serves");
      } catch (error) {
        if (!(error instanceof SignerError) || !error.retryable) throw error;
        logger.warn("the remote signer can't be reached yet", { code: error.code });
      }
    },
  };
}

function requestOf(from: Hex, transaction: UnsignedTransaction): Readonly<Record<string, string>> {
  return {
    type: "0x2",
    from,
    to: addressHex(transaction.to),
    chainId: quantity(BigInt(transaction.chainId)),
    nonce: quantity(BigInt(safeNonceOf(transaction))),
    gas: quantity(transaction.gasLimit),
    maxFeePerGas: quantity(transaction.fees.maxFeePerGasWei),
    maxPriorityFeePerGas: quantity(transaction.fees.maxPriorityFeePerGasWei),
    value: quantity(transaction.valueWei),
    data: transaction.data,
  };
}

/** @throws SignerError MISMATCH, naming the field. */
async function verify(
  raw: TransactionSerializedEIP1559,
  asked: UnsignedTransaction,
  from: Hex,
  label: string,
): Promise<void> {
  const { signed, sender } = await decodeSigned(raw).catch(() => {
    throw mismatch(label, "what came back can't be decoded");
  });
  const fields: readonly (readonly [string, unknown, unknown])[] = [
    ["chain id", signed.chainId, asked.chainId],
    ["nonce", BigInt(signed.nonce ?? 0), asked.nonce],
    ["recipient", parseHex(signed.to), addressHex(asked.to)],
    ["data", parseHex(signed.data ?? "0x"), parseHex(asked.data)],
    ["value", signed.value ?? 0n, asked.valueWei],
    ["gas limit", signed.gas ?? 0n, asked.gasLimit],
    ["max fee", signed.maxFeePerGas ?? 0n, asked.fees.maxFeePerGasWei],
    ["priority fee", signed.maxPriorityFeePerGas ?? 0n, asked.fees.maxPriorityFeePerGasWei],
    ["access list", signed.accessList?.length ?? 0, 0],
    ["sender", sender, from],
  ];
  for (const [name, got, wanted] of fields)
    if (got !== wanted) throw mismatch(label, `it signed another ${name} than it was asked for`);
  const { r, s, yParity } = signed;
  if (r === undefined || s === undefined || yParity === undefined)
    throw mismatch(label, "what came back is not signed");
  if (BigInt(s) > S_MAX) throw mismatch(label, "its signature is not in the lower half");
  // Other bytes than these would have another hash than the network gives the transaction.
  if (serializeTransaction(signed, { r, s, yParity }) !== raw)
    throw mismatch(label, "what came back is not encoded as it must be");
}

export function mismatch(label: string, why: string): SignerError {
  return new SignerError("MISMATCH", `signer ${label} is not to be trusted: ${why}`);
}

/** What a failed call means to who wanted a signature. Anything but an RpcFailure (an abort, a bug) stays as it is. */
export function signerErrorOf(error: unknown, label: string): unknown {
  if (!(error instanceof RpcFailure)) return error;
  const failed = (code: SignerError["code"], why = error.message): SignerError =>
    new SignerError(code, `signer ${label}: ${why}`, { cause: error });
  if (error.kind === "malformed") return failed("MISMATCH");
  if (error.kind === "error") return failed("REFUSED");
  if (error.cause instanceof DeadlineError) return failed("TIMEOUT");
  if (error.httpStatus === 401 || error.httpStatus === 403)
    return failed("REFUSED", whyDenied(error));
  return failed("UNREACHABLE");
}

/** A signer's URL seldom holds a key, so its own words say more than the advice for a provider's. */
function whyDenied({ httpStatus, words }: RpcFailure): string {
  const said = words.split("\n", 1).join().slice(0, DENIAL_CHARS_MAX) || "access is denied";
  const advice = isHostRefused(words) ? " Add this host's name to its --http-host-allowlist" : "";
  return `HTTP ${httpStatus}: ${said}${advice}`;
}
