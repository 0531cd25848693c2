import {
  type ClusterId,
  DATA_VERSIONS,
  fromBase64,
  RULES_VERSION,
  type Trustee,
  toBase64,
  utf8,
  type Verify,
} from "@quorate/core";
import type { NodeFormats, Presence, SignedFormats, VoteSigner } from "@quorate/core/ports";

/** The newest data and rules versions that this release supports. */
const OWN: NodeFormats = { data: DATA_VERSIONS.newest, rules: RULES_VERSION };

/** The versions that release 0.1.0 supports. Its nodes do not announce them. */
const UNANNOUNCED: NodeFormats = { data: 2, rules: 1 };

/**
 * Signs the format versions that a node process supports. They are signed separately from the rest
 * of its presence record, so that release 0.1.0 can still verify that record and detect a second
 * process with the same key.
 */
export function signFormats(
  clusterId: ClusterId,
  startedAtMs: number,
  signer: VoteSigner,
): SignedFormats {
  return { ...OWN, signature: toBase64(signer.sign(bytesOf(clusterId, startedAtMs, OWN))) };
}

/**
 * Returns the format versions that a trustee's node supports. Without a valid signature for this
 * run, those of release 0.1.0 are assumed.
 */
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
