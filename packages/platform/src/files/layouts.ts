import { markedVersion } from "@quorate/core";
import { asIs, hex, marked, type Normaliser, ordered, time } from "./normalise.ts";

// The key order of each signed file, and which of its values are hexadecimal or times.

const CARD_CONTENT = { nodeId: asIs, publicKey: hex, evmAddress: hex, address: asIs };
const CARD_SIGNATURES = { nodeSignature: hex, evmSignature: hex };
const UNDATED_CARD = ordered({ format: asIs, ...CARD_CONTENT, ...CARD_SIGNATURES });
const DATED_CARD = marked("card", { ...CARD_CONTENT, issuedAt: time, ...CARD_SIGNATURES });

export const CARD: Normaliser = (input, at) =>
  markedVersion(input, "card") === 1 ? UNDATED_CARD(input, at) : DATED_CARD(input, at);
