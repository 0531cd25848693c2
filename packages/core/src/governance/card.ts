import { bytesToHex, concatBytes, hexToBytes, keccak256, lengthPrefixed, utf8 } from "../bytes.ts";
import { peerIdOf, type Trustee } from "../charter/charter.ts";
import { type EvmAddress, parseEvmAddress, parseNodeId } from "../ids.ts";
import { err, ok, type Result } from "../result.ts";
import { parseSignature, type Recover, type Signature } from "../signature.ts";
import {
  nullable,
  objectOf,
  parsedBy,
  parseJson,
  publicKeyHex,
  type ReadBy,
  textLike,
  wordOf,
} from "../strict-json.ts";
import type { Verify } from "../vote/verify.ts";

const FORMAT = "quorate-card/1";
const DOMAIN = "quorate/card/v1";

/**
 * A card is the file that a trustee gives the others so that they can add it to a charter. Both of
 * its keys sign the card, so a trustee cannot register a key or an account that it does not own.
 */
export type CardJson = ReadBy<typeof cardJson>;

/**
 * A trustee's public identity from its card file, after both of the file's signatures have been
 * verified.
 */
export interface Card {
  readonly trustee: Trustee;
  readonly address: string | null;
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

export function makeCard(
  { nodeId, address }: Pick<CardJson, "nodeId" | "address">,
  { node, evm }: CardKeys,
): CardJson {
  const { message, card } = beginCard({ nodeId, evmAddress: evm.address, address }, node);
  return { ...card, evmSignature: evm.sign(keccak256(message)) };
}

/**
 * Builds a trustee's identity file (card), except for `evmSignature`. The EVM key must then sign
 * the Keccak-256 hash of the returned `message`.
 */
export function beginCard(
  { nodeId, evmAddress, address }: Pick<CardJson, "nodeId" | "evmAddress" | "address">,
  node: CardKeys["node"],
): { readonly message: Uint8Array; readonly card: Omit<CardJson, "evmSignature"> } {
  const said = { nodeId, publicKey: bytesToHex(node.publicKey), evmAddress, address };
  const message = signingBytes(said);
  const nodeSignature = bytesToHex(node.sign(message));
  return { message, card: { format: FORMAT, ...said, nodeSignature } };
}

const cardJson = objectOf({
  format: wordOf([FORMAT]),
  nodeId: parsedBy(parseNodeId),
  publicKey: publicKeyHex,
  evmAddress: parsedBy(parseEvmAddress),
  /** The TCP multiaddr of the trustee's node, without its peer id. Null if it is not known yet. */
  address: nullable(
    textLike(/^\/(ip4|ip6|dns|dns4|dns6)\/[^/]+\/tcp\/\d+$/, "like /dns4/node.example/tcp/4001"),
  ),
  nodeSignature: textLike(/^[0-9a-f]{128}$/, "128 hexadecimal digits"),
  evmSignature: parsedBy(parseSignature),
});

/**
 * Parses a trustee's identity file (card), and verifies that its node key and its EVM key have both
 * signed it.
 * @param at names the file in the error
 */
export function parseCardFile(
  text: string,
  at: string,
  { verify, recover }: { readonly verify: Verify; readonly recover: Recover },
): Result<Card, string> {
  const card = parseJson(text, at, cardJson);
  if (!card.ok) return card;
  const { nodeId, evmAddress, address, nodeSignature, evmSignature } = card.value;
  const publicKey = hexToBytes(card.value.publicKey);
  const message = signingBytes(card.value);
  if (!verify(publicKey, message, hexToBytes(nodeSignature)))
    return err(`${at} is not signed by its own node key: ask ${nodeId} for its card again`);
  if (recover(keccak256(message), evmSignature) !== evmAddress)
    return err(`${at} is not signed by its own EVM key: ask ${nodeId} for its card again`);
  return ok({
    trustee: { nodeId, publicKey, peerId: peerIdOf(publicKey), evmAddress },
    address,
  });
}

/**
 * The bytes that both keys sign. They begin with a length prefix, so they cannot be mistaken for
 * EIP-712 data, which begins with 0x19.
 */
function signingBytes(
  said: Omit<CardJson, "format" | "nodeSignature" | "evmSignature">,
): Uint8Array {
  const { nodeId, publicKey, evmAddress, address } = said;
  return concatBytes(
    ...[DOMAIN, nodeId, publicKey, evmAddress, address ?? ""].map((text) =>
      lengthPrefixed(utf8(text)),
    ),
  );
}
