import { readFile, writeFile } from "node:fs/promises";
import { recoverSigner } from "@quorate/chain-evm";
import {
  charterToJson,
  type EvmAddress,
  parseCharterFile,
  type Signature,
  type SignedCharter,
  type SigningDomain,
  signingDigest,
} from "@quorate/core";
import type { CharterProposal } from "@quorate/ports";
import { CliError, usageError } from "../../failure.ts";
import { jsonDocument } from "../../terminal.ts";

/** One proposal out of files that trustees have handed on, with the signatures of all of them. */
export async function joinApprovals(
  files: readonly string[],
  domain: SigningDomain,
): Promise<CharterProposal> {
  const read = await Promise.all(files.map(readApprovals));
  const charter = read[0]?.charter;
  if (charter === undefined) throw usageError("name a proposal by its hash or by a file");
  const other = read.findIndex((one) => one.charter.fingerprint !== charter.fingerprint);
  if (other !== -1) throw usageError(`${files[0]} and ${files[other]} hold different charters`);
  const digest = signingDigest(charter.fingerprint, domain);
  const signatures = new Map<EvmAddress, Signature>();
  for (const signature of read.flatMap((one) => one.signatures)) {
    const signer = recoverSigner(digest, signature);
    if (signer !== null) signatures.set(signer, signature);
  }
  return { charter, signatures };
}

async function readApprovals(file: string): Promise<SignedCharter> {
  const text = await readFile(file, "utf8").catch(() => {
    throw usageError(`${file} can't be read: name a proposal by its whole hash or by a file`);
  });
  const read = parseCharterFile(text, file);
  if (read.ok) return read.value;
  throw new CliError(`${file} holds no proposal: ${read.error}`);
}

export async function writeApprovals(file: string, signed: SignedCharter): Promise<void> {
  await writeFile(file, `${jsonDocument(charterToJson(signed))}\n`);
}
