import { recoverSigner } from "@quorate/chain-evm";
import type { Card } from "@quorate/core";
import { verifyEd25519 as verify } from "@quorate/crypto-sodium";
import { loadCard } from "@quorate/files";
import { must } from "../../shell/failure.ts";

/**
 * Reads a trustee's card (the file with its public keys) and checks both signatures.
 * @throws CliError
 */
export async function readCard(file: string): Promise<Card> {
  return must(loadCard(file, { verify, recover: recoverSigner }));
}
