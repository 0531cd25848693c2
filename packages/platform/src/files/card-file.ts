import {
  type Card,
  CARD_FORMAT,
  err,
  markedVersion,
  parseNodeId,
  parseSignature,
  type Recover,
  type Result,
  type Verify,
  verifyCard,
} from "@quorate/core";
import { z } from "zod";
import { readMailedJson } from "./json.ts";
import { evmAddress, hex, parsed, publicKey, readWith, time } from "./schema.ts";
import { whyOtherFormat } from "./signed-files.ts";

const undatedCard = z.strictObject({
  format: z.literal(CARD_FORMAT.undated, `is not ${CARD_FORMAT.undated}`),
  nodeId: parsed(parseNodeId),
  publicKey,
  evmAddress,
  address: z
    .string()
    .regex(
      /^\/(ip4|ip6|dns|dns4|dns6)\/[^/]+\/tcp\/\d+$/,
      "is not like /dns4/node.example/tcp/4001",
    )
    .nullable(),
  nodeSignature: hex.regex(/^[0-9a-f]{128}$/, "is not 128 hexadecimal digits"),
  evmSignature: hex.pipe(parsed(parseSignature)),
});

const datedCard = undatedCard.extend({ format: z.literal(CARD_FORMAT.dated), issuedAt: time });

/** Reads a trustee's public identity file (card), and verifies both of its signatures. */
export function loadCard(
  path: string,
  crypto: { readonly verify: Verify; readonly recover: Recover },
): Result<Card, string> {
  const json = readMailedJson(path);
  if (!json.ok) return err(`card ${path} ${json.error.why}`);
  const isUndated = markedVersion(json.value, "card") === 1;
  const otherFormat = isUndated ? null : whyOtherFormat(json.value, "card", path);
  if (otherFormat !== null) return err(otherFormat);
  const card = readWith(isUndated ? undatedCard : datedCard, json.value, path);
  return card.ok ? verifyCard(card.value, path, crypto) : card;
}
