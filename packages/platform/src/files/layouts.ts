import { asIs, hex, marked, type Normaliser } from "./normalise.ts";

// The key order of each signed file, and which of its values are hexadecimal or times.

export const CARD: Normaliser = marked("card", {
  nodeId: asIs,
  publicKey: hex,
  evmAddress: hex,
  address: asIs,
  nodeSignature: hex,
  evmSignature: hex,
});
