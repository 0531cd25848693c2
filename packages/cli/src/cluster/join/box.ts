import {
  type Bytes32,
  bytesToHex,
  err,
  fieldsOf,
  nullable,
  parseBytes32,
  parsedBy,
  parseJson,
  type Result,
  sha256,
  textLike,
  unwrap,
  utf8,
} from "@quorate/core";
import { openBox, sealBox } from "@quorate/platform/crypto";
import type { MemberBox } from "@quorate/platform/files/cluster-file";

/**
 * What a trustee needs to use etcd and the submitter. A credential is null if etcd does not ask for
 * it.
 */
export interface Credentials {
  /** The first charter's fingerprint, so that another cluster's file can't reuse the box. */
  readonly charter: Bytes32;
  readonly submitterToken: string;
  readonly etcdPassword: string | null;
  /** In PEM, like its key. */
  readonly etcdCertificate: string | null;
  readonly etcdKey: string | null;
}

// The version of cluster.json covers this encoding too.
const encode = (credentials: Credentials): Uint8Array =>
  utf8(
    JSON.stringify({
      charter: credentials.charter,
      submitterToken: credentials.submitterToken,
      etcdPassword: credentials.etcdPassword,
      etcdCertificate: credentials.etcdCertificate,
      etcdKey: credentials.etcdKey,
    }),
  );

const text = textLike(/\S/, "text");
const credentialsJson = fieldsOf<Credentials>({
  charter: parsedBy(parseBytes32),
  submitterToken: text,
  etcdPassword: nullable(text),
  etcdCertificate: nullable(text),
  etcdKey: nullable(text),
});

/**
 * Seals credentials for a node key. Sealing is randomised, so an earlier box with the same content
 * is kept, and with it the file's fingerprint.
 */
export function sealCredentials(
  credentials: Credentials,
  publicKey: Uint8Array,
  earlier: MemberBox | null = null,
): MemberBox {
  const content = encode(credentials);
  // The token's 256 random bits keep this public digest from revealing a weak password.
  const digestOf = (sealed: Uint8Array): Bytes32 =>
    unwrap(parseBytes32(`0x${bytesToHex(sha256(publicKey, sealed, content))}`));
  if (earlier !== null && earlier.digest === digestOf(earlier.sealed)) return earlier;
  const sealed = sealBox(content, publicKey);
  return { sealed, digest: digestOf(sealed) };
}

/** @param seed the node key */
export function openCredentials(
  box: MemberBox,
  seed: Uint8Array,
  charter: Bytes32,
): Result<Credentials, string> {
  const content = openBox(box.sealed, seed);
  if (content === null) return err("the box was sealed for another node key, or is damaged");
  const read = parseJson(new TextDecoder().decode(content), "the box", credentialsJson);
  if (read.ok && read.value.charter !== charter) return err("the box is from another cluster");
  return read;
}
