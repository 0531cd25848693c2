export { chaCha20Poly1305 } from "./cipher.ts";
export { verifyEd25519 } from "./ed25519.ts";
export { openBox, sealBox } from "./sealed-box.ts";
export { createVoteSigner, generateSeed } from "./vote-signer.ts";
