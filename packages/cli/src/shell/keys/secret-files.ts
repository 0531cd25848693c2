import type { SignerSource } from "@quorate/evm";

/** The secret files of a signing key. Anyone who can read them can sign with the key. */
export function secretFilesOf(source: SignerSource): readonly string[] {
  if (source.kind === "keyFile") return [source.file];
  if (source.kind === "keystore") return [source.file, source.passwordFile];
  return [source.authorizationFile, source.certKeyFile].filter((file) => file !== undefined);
}
