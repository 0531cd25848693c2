import { randomBytes } from "node:crypto";
import {
  beginCard,
  bytesToHex,
  type CardContent,
  type EvmAddress,
  makeCard,
  type NodeId,
  peerIdOf,
  type Signature,
  type Trustee,
} from "@quorate/core";
import { createCertificateSigner, createLocalSigner } from "@quorate/evm";
import { createVoteSigner, generateSeed } from "@quorate/platform/crypto";
import { jsonFile, type PlannedFile, secretFile, tokenFiles } from "./planned-file.ts";

/**
 * A trustee and its initial files: its two keys, its API tokens, and the public identity file
 * (card) that it gives to the other trustees.
 */
export interface Member {
  readonly trustee: Trustee;
  readonly files: readonly PlannedFile[];
}

/**
 * Generates a trustee's keys, tokens and card (its public-key file), in memory.
 * @param address where others reach its node, for its card
 * @param seed an existing node key to keep. Default: a new one
 * @param issuedAt the card's date. A founder's first card needs none
 */
export function makeMember(
  nodeId: NodeId,
  address: string | null = null,
  {
    seed = generateSeed(),
    issuedAt,
  }: { readonly seed?: Uint8Array; readonly issuedAt?: Date } = {},
): Member {
  const node = createVoteSigner(seed);
  const { key, address: evmAddress } = makeEvmKey();
  const evm = createCertificateSigner({ privateKey: key });
  const { publicKey } = node;
  return {
    trustee: { nodeId, peerId: peerIdOf(publicKey), publicKey, evmAddress },
    files: [
      secretFile("node.key", bytesToHex(seed)),
      secretFile("evm.key", key),
      ...tokenFiles("vote"),
      jsonFile("card.json", makeCard({ nodeId, address, issuedAt }, { node, evm })),
    ],
  };
}

/**
 * Like `makeMember`, but the EVM key is in a remote signer, and gets no file.
 * @param evm `signMessage` signs the Keccak-256 hash of its argument
 */
export async function makeRemoteMember(
  content: CardContent,
  evm: { readonly address: EvmAddress; signMessage(message: Uint8Array): Promise<Signature> },
): Promise<Member> {
  const seed = generateSeed();
  const node = createVoteSigner(seed);
  const { publicKey } = node;
  const evmAddress = evm.address;
  const { message, card } = beginCard({ ...content, evmAddress }, node);
  return {
    trustee: { nodeId: content.nodeId, peerId: peerIdOf(publicKey), publicKey, evmAddress },
    files: [
      secretFile("node.key", bytesToHex(seed)),
      ...tokenFiles("vote"),
      jsonFile("card.json", { ...card, evmSignature: await evm.signMessage(message) }),
    ],
  };
}

export function makeEvmKey(): { readonly key: string; readonly address: EvmAddress } {
  // About one random key in 2^128 is outside the curve's order. That case is not handled here, and
  // makes the signer throw.
  const key = `0x${bytesToHex(randomBytes(32))}`;
  return { key, address: createLocalSigner({ privateKey: key }).address };
}
