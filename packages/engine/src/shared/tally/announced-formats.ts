import {
  type ClusterId,
  DATA_VERSIONS,
  fromBase64,
  RULES_VERSION,
  toBase64,
  type Trustee,
  utf8,
  type Verify,
} from "@quorate/core";
import type { NodeFormats, Presence, SignedFormats, VoteSigner } from "@quorate/ports";

/** What a node of this release understands. */
const OWN: NodeFormats = { data: DATA_VERSIONS.newest, rules: RULES_VERSION };

/** What release 0.1.0 understands. It announces nothing. */
const UNANNOUNCED: NodeFormats = { data: 2, rules: 1 };

/**
 * Signs the formats that this run of a node understands. They have a signature of their own, because
 * release 0.1.0 must still verify a presence's, to find a second process with its key.
 */
export function signFormats(
  clusterId: ClusterId,
  startedAtMs: number,
  signer: VoteSigner,
): SignedFormats {
  return { ...OWN, signature: toBase64(signer.sign(bytesOf(clusterId, startedAtMs, OWN))) };
}

/** What a trustee's node understands. Formats that it has not signed for this run do not count. */
export function verifiedFormats(
  clusterId: ClusterId,
  { publicKey }: Trustee,
  { formats, startedAtMs }: Presence,
  verify: Verify,
): NodeFormats {
  if (formats === undefined) return UNANNOUNCED;
  const signature = fromBase64(formats.signature);
  const bytes = bytesOf(clusterId, startedAtMs, formats);
  return signature !== null && verify(publicKey, bytes, signature) ? formats : UNANNOUNCED;
}

function bytesOf(clusterId: ClusterId, startedAtMs: number, formats: NodeFormats): Uint8Array {
  return utf8(`quorate/formats/v1 ${clusterId} ${startedAtMs} ${formats.data} ${formats.rules}`);
}
