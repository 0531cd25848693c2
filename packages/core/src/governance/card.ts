import { bytesToHex, concatBytes, hexToBytes, keccak256, lengthPrefixed, utf8 } from "../bytes.ts";
import { peerIdOf, type Trustee } from "../charter/charter.ts";
import { markedVersion } from "../format-mark.ts";
import { type EvmAddress, type NodeId, parseEvmAddress, parseNodeId } from "../ids.ts";
import { err, ok, type Result } from "../result.ts";
import { parseSignature, type Recover, type Signature } from "../signature.ts";
import {
  nullable,
  objectOf,
  parsedBy,
  parseJson,
  publicKeyHex,
  type ReadBy,
  type Reader,
  textLike,
  wordOf,
} from "../strict-json.ts";
import type { Verify } from "../vote/verify.ts";

/** Version 2 adds the date, which tells a trustee's later card from an earlier one. */
const UNDATED = { format: "quorate-card/1", domain: "quorate/card/v1" } as const;
const DATED = { format: "quorate-card/2", domain: "quorate/card/v2" } as const;

/**
 * A card is the file that a trustee gives the others so that they can add it to a charter. Both of
 * its keys sign the card, so a trustee cannot register a key or an account that it does not own.
 */
export type CardJson = Omit<ReadBy<typeof undatedJson>, "format"> & {
  readonly format: string;
  readonly issuedAt?: string;
};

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
  const { format } = issuedAt === undefined ? UNDATED : DATED;
  return { message, card: { format, ...said, nodeSignature } };
}

const STATED_FIELDS = {
  nodeId: parsedBy(parseNodeId),
  publicKey: publicKeyHex,
  evmAddress: parsedBy(parseEvmAddress),
  /** The TCP multiaddr of the trustee's node, without its peer id. Null if it is not known yet. */
  address: nullable(
    textLike(/^\/(ip4|ip6|dns|dns4|dns6)\/[^/]+\/tcp\/\d+$/, "like /dns4/node.example/tcp/4001"),
  ),
};

const SIGNATURE_FIELDS = {
  nodeSignature: textLike(/^[0-9a-f]{128}$/, "128 hexadecimal digits"),
  evmSignature: parsedBy(parseSignature),
};

const time: Reader<string> = (input, at) =>
  typeof input === "string" && new Date(input).toJSON() === input
    ? ok(input)
    : err(`${at} is not a time like 2030-01-31T12:00:00.000Z`);

const undatedJson = objectOf({
  format: wordOf([UNDATED.format]),
  ...STATED_FIELDS,
  ...SIGNATURE_FIELDS,
});

const datedJson = objectOf({
  format: wordOf([DATED.format]),
  ...STATED_FIELDS,
  issuedAt: time,
  ...SIGNATURE_FIELDS,
});

const cardJson: Reader<CardJson> = (input, at) =>
  markedVersion(input, "card") === 1 ? undatedJson(input, at) : datedJson(input, at);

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
  const { nodeId, evmAddress, address, issuedAt, nodeSignature, evmSignature } = card.value;
  const publicKey = hexToBytes(card.value.publicKey);
  const message = signingBytes(card.value);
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
    issuedAt === undefined ? [UNDATED.domain, ...stated] : [DATED.domain, ...stated, issuedAt];
  return concatBytes(...texts.map((text) => lengthPrefixed(utf8(text))));
}
