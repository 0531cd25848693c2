import type { Card } from "@quorate/core";
import { recoverSigner } from "@quorate/evm";
import { verifyEd25519 as verify } from "@quorate/platform/crypto";
import { loadCard } from "@quorate/platform/files/card-file";
import { must } from "../../shell/failure.ts";

/**
 * Reads a trustee's card (the file with its public keys) and checks both signatures.
 * @throws CliError
 */
export async function readCard(file: string): Promise<Card> {
  return must(loadCard(file, { verify, recover: recoverSigner }));
}
