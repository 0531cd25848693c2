import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type PeerId, peerIdOf } from "@quorate/core";
import { createVoteSigner } from "@quorate/platform/crypto";
import type { Signer } from "../../../kit/envelope.ts";
import { messageOf, writeFrame, writeVote } from "../../../kit/signed-bytes.ts";

/** A key, and the name that goes with it. */
export interface Identity extends Signer {
  readonly name: string;
  readonly seed: Uint8Array;
  readonly peerId: PeerId;
}

/** @param seed default that of a key that no charter has */
export function identityOf(name: string, seed: Uint8Array = randomBytes(32)): Identity {
  const signer = createVoteSigner(seed);
  return { ...signer, name, seed, peerId: peerIdOf(signer.publicKey) };
}

/** A trustee's own key, out of its directory. */
export function stolenIdentity(cluster: { readonly directory: string }, nodeId: string): Identity {
  const text = readFileSync(join(cluster.directory, nodeId, "node.key"), "utf8");
  return identityOf(nodeId, Buffer.from(text.trim(), "hex"));
}

export interface VoteFields {
  readonly txId: string;
  readonly value: string;
  /** The fingerprint of the charter under which it is cast. */
  readonly charter: string;
  readonly epoch: number;
  /** Default the signer's name. */
  readonly nodeId?: string;
  readonly issuedAtMs?: number;
}

/** Votes under one signature, as the bytes that gossip carries. */
export function frameBytes(signer: Identity, votes: readonly VoteFields[]): Uint8Array {
  const leaves = votes.map(({ epoch, value, issuedAtMs = Date.now(), ...names }) => {
    const numbers = { epoch: BigInt(epoch), value: BigInt(value), issuedAtMs: BigInt(issuedAtMs) };
    return writeVote({ nodeId: signer.name, ...names, ...numbers });
  });
  return writeFrame({ signature: signer.sign(messageOf(leaves)), leaves });
}

/** The same bytes with one bit of the signature turned over. Byte 0 is the version; the signature follows. */
export const spoilSignature = (frame: Uint8Array): Uint8Array =>
  Uint8Array.from(frame).with(1, frame[1]! ^ 1);
