import { createPublicKey, type KeyObject, verify } from "node:crypto";
import { merkleBy, type RawVote, readProofJson, readVote } from "../../../lib/signed-bytes.ts";
import { blake3 } from "./blake3.ts";

const merkle = merkleBy(blake3);

/** A trustee's Ed25519 key for node:crypto. @param hex its 32 bytes */
export function keyOf(hex: string): KeyObject {
  const x = Buffer.from(hex, "hex").toString("base64url");
  return createPublicKey({ key: { kty: "OKP", crv: "Ed25519", x }, format: "jwk" });
}

/** What the JSON document below `/votes/{tx}/{node}` really says, or null when the key did not sign that. */
export function verifiedVote(stored: unknown, key: KeyObject): RawVote | null {
  const proof = readProofJson(stored);
  const message = merkle.messageBy(proof);
  return message && verify(null, message, key, proof.signature) ? readVote(proof.leaf) : null;
}
