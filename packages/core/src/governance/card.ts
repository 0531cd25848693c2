import { bytesToHex, concatBytes, hexToBytes, keccak256, lengthPrefixed, utf8 } from "../bytes.ts";
import { peerIdOf, type Trustee } from "../charter/charter.ts";
import type { EvmAddress, NodeId } from "../ids.ts";
import { err, ok, type Result } from "../result.ts";
import type { Recover, Signature } from "../signature.ts";
import type { Verify } from "../vote/verify.ts";

/** Version 2 adds the date, which tells a trustee's later card from an earlier one. */
export const CARD_FORMAT = { undated: "quorate-card/1", dated: "quorate-card/2" } as const;
const DOMAIN = { undated: "quorate/card/v1", dated: "quorate/card/v2" } as const;

/**
 * A card is the file that a trustee gives the others so that they can add it to a charter. Both of
 * its keys sign the card, so a trustee cannot register a key or an account that it does not own.
 */
export interface CardJson {
  readonly format: string;
  readonly nodeId: NodeId;
  /** The node's Ed25519 public key, in hex. */
  readonly publicKey: string;
  readonly evmAddress: EvmAddress;
  /** The TCP multiaddr of the trustee's node, without its peer id. Null if it is not known yet. */
  readonly address: string | null;
  /** As `toISOString` writes it. Absent in version 1. */
  readonly issuedAt?: string;
  readonly nodeSignature: string;
  readonly evmSignature: Signature;
}

/** What a trustee states in its card, apart from its keys. */
export interface CardContent {
  readonly nodeId: NodeId;
  readonly address: string | null;
  /** Without it, the card has version 1. */
  readonly issuedAt?: Date | undefined;
}

/**
 * A trustee's public identity from its card file, after both of the file's signatures have been
 * verified.
 */
export interface Card {
  readonly trustee: Trustee;
  readonly address: string | null;
  /** When it was signed, by the trustee's clock. Absent in version 1. */
  readonly issuedAt?: Date;
}

/**
 * The parts of a trustee's node key and EVM key that are needed to sign its card, the file that
 * gives its public keys to the other trustees.
 */
export interface CardKeys {
  readonly node: {
    readonly publicKey: Uint8Array;
    sign(message: Uint8Array): Uint8Array;
  };
  readonly evm: {
    readonly address: EvmAddress;
    sign(digest: Uint8Array): Signature;
  };
}

export function makeCard(content: CardContent, { node, evm }: CardKeys): CardJson {
  const { message, card } = beginCard({ ...content, evmAddress: evm.address }, node);
  return { ...card, evmSignature: evm.sign(keccak256(message)) };
}

/**
 * Builds a trustee's identity file (card), except for `evmSignature`. The EVM key must then sign
 * the Keccak-256 hash of the returned `message`.
 */
export function beginCard(
  { nodeId, evmAddress, address, issuedAt }: CardContent & { readonly evmAddress: EvmAddress },
  node: CardKeys["node"],
): { readonly message: Uint8Array; readonly card: Omit<CardJson, "evmSignature"> } {
  const said = {
    nodeId,
    publicKey: bytesToHex(node.publicKey),
    evmAddress,
    address,
    ...(issuedAt && { issuedAt: issuedAt.toISOString() }),
  };
  const message = signingBytes(said);
  const nodeSignature = bytesToHex(node.sign(message));
  const format = issuedAt === undefined ? CARD_FORMAT.undated : CARD_FORMAT.dated;
  return { message, card: { format, ...said, nodeSignature } };
}

/**
 * Verifies that a card's node key and its EVM key have both signed it.
 * @param at names the file in the error
 */
export function verifyCard(
  card: CardJson,
  at: string,
  { verify, recover }: { readonly verify: Verify; readonly recover: Recover },
): Result<Card, string> {
  const { nodeId, evmAddress, address, issuedAt, nodeSignature, evmSignature } = card;
  const publicKey = hexToBytes(card.publicKey);
  const message = signingBytes(card);
  if (!verify(publicKey, message, hexToBytes(nodeSignature)))
    return err(`${at} is not signed by its own node key: ask ${nodeId} for its card again`);
  if (recover(keccak256(message), evmSignature) !== evmAddress)
    return err(`${at} is not signed by its own EVM key: ask ${nodeId} for its card again`);
  return ok({
    trustee: { nodeId, publicKey, peerId: peerIdOf(publicKey), evmAddress },
    address,
    ...(issuedAt !== undefined && { issuedAt: new Date(issuedAt) }),
  });
}

/**
 * The bytes that both keys sign. They begin with a length prefix, so they cannot be mistaken for
 * EIP-712 data, which begins with 0x19.
 */
function signingBytes(
  said: Omit<CardJson, "format" | "nodeSignature" | "evmSignature">,
): Uint8Array {
  const { nodeId, publicKey, evmAddress, address, issuedAt } = said;
  const stated = [nodeId, publicKey, evmAddress, address ?? ""];
  const texts =
    issuedAt === undefined ? [DOMAIN.undated, ...stated] : [DOMAIN.dated, ...stated, issuedAt];
  return concatBytes(...texts.map((text) => lengthPrefixed(utf8(text))));
}
