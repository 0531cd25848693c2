import { concatBytes, hexToBytes, keccak256, utf8 } from "./bytes.ts";
import { type Bytes32, type EvmAddress, parseBytes32 } from "./ids.ts";
import { assert, unwrap } from "./result.ts";

// EIP-712, as far as charters, results and aborts need it. https://eips.ethereum.org/EIPS/eip-712

/** The chain and contract for which a signature is made. It is invalid for any other. */
export interface SigningDomain {
  readonly chainId: number;
  readonly contract: EvmAddress;
}

const WORD_BYTES = 32;

const DOMAIN_TYPE = keccak256(
  utf8("EIP712Domain(string name,string version,uint256 chainId,address verifyingContract)"),
);
const DOMAIN_NAME = keccak256(utf8("Quorate"));
const DOMAIN_VERSION = keccak256(utf8("1"));

/** The hash of a type's definition, which begins each struct's encoding. */
export function typeHash(definition: string): Uint8Array {
  return keccak256(utf8(definition));
}

/** Encodes an unsigned number as a 32-byte EVM word. */
export function wordOfNumber(value: bigint | number): Uint8Array {
  const number = BigInt(value);
  assert(number >= 0n && number < 2n ** 256n, "a word holds 0 to 2^256 - 1");
  const word = new Uint8Array(WORD_BYTES);
  for (let [at, rest] = [WORD_BYTES, number]; rest > 0n; rest >>= 8n)
    word[--at] = Number(rest & 255n);
  return word;
}

/** Encodes an address as a 32-byte EVM word. */
export function wordOfAddress(address: EvmAddress): Uint8Array {
  return hexToBytes(address.slice(2).padStart(2 * WORD_BYTES, "0"));
}

export function wordOfHash(hash: Bytes32): Uint8Array {
  return hexToBytes(hash.slice(2));
}

/** Encodes an array member of an EIP-712 struct: the hash of its concatenated 32-byte words. */
export function hashOfWords(words: readonly Uint8Array[]): Uint8Array {
  return keccak256(concatBytes(...words));
}

/**
 * An EIP-712 struct hash. It identifies a document independently of the contract for which it is
 * signed.
 */
export function structHash(type: Uint8Array, ...words: readonly Uint8Array[]): Bytes32 {
  return bytes32Of(keccak256(type, ...words));
}

/** The 32-byte EIP-712 digest that a key signs for a document. */
export function signingDigest(document: Bytes32, { chainId, contract }: SigningDomain): Uint8Array {
  const domain = keccak256(
    DOMAIN_TYPE,
    DOMAIN_NAME,
    DOMAIN_VERSION,
    wordOfNumber(chainId),
    wordOfAddress(contract),
  );
  return keccak256(concatBytes(Uint8Array.of(0x19, 0x01), domain, wordOfHash(document)));
}

export function bytes32Of(bytes: Uint8Array): Bytes32 {
  return unwrap(parseBytes32(`0x${bytes.toHex()}`));
}
