import { randomBytes } from "node:crypto";
import { createCertificateSigner, createLocalSigner } from "@quorate/chain-evm";
import {
  bytesToHex,
  type EvmAddress,
  makeCard,
  type NodeId,
  peerIdOf,
  type Trustee,
} from "@quorate/core";
import { createVoteSigner, generateSeed } from "@quorate/crypto-sodium";
import { jsonFile, type PlannedFile, secretFile, tokenFiles } from "./planned-file.ts";

/** A trustee, with all that its directory holds at first: its two keys, its tokens, and the card that the others need of it. */
export interface Member {
  readonly trustee: Trustee;
  readonly files: readonly PlannedFile[];
}

/**
 * Makes a trustee's keys, in memory: other ones at each call.
 * @param address where others reach its node, for its card
 * @param seed of a node key that it keeps
 */
export function makeMember(
  nodeId: NodeId,
  address: string | null = null,
  seed: Uint8Array = generateSeed(),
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
      jsonFile("card.json", makeCard({ nodeId, address }, { node, evm })),
    ],
  };
}

export function makeEvmKey(): { readonly key: string; readonly address: EvmAddress } {
  // One in 2^128 draws lies outside the curve's order; the signer would then refuse it aloud.
  const key = `0x${bytesToHex(randomBytes(32))}`;
  return { key, address: createLocalSigner({ privateKey: key }).address };
}
