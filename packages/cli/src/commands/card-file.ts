import { recoverSigner } from "@quorate/chain-evm";
import { type Card, parseCardFile } from "@quorate/core";
import { createEd25519 } from "@quorate/crypto-sodium";
import { must, readText } from "../failure.ts";

/** Reads a trustee's card and checks both signatures. @throws CliError */
export async function readCard(file: string): Promise<Card> {
  const text = await readText("card", file);
  const ed25519 = createEd25519();
  const verify = ed25519.verify.bind(ed25519);
  return must(parseCardFile(text, file, { verify, recover: recoverSigner }));
}
