import { recoverSigner } from "@quorate/chain-evm";
import { type Card, parseCardFile } from "@quorate/core";
import { verifyEd25519 as verify } from "@quorate/crypto-sodium";
import { must } from "../failure.ts";
import { readText } from "../signed-files.ts";

/** Reads a trustee's card and checks both signatures. @throws CliError */
export async function readCard(file: string): Promise<Card> {
  return must(
    parseCardFile(await readText("card", file), file, { verify, recover: recoverSigner }),
  );
}
