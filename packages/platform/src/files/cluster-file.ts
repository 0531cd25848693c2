import {
  type Bytes32,
  bytesToHex,
  type Charter,
  charterToJson,
  err,
  type EvmAddress,
  hexToBytes,
  isRecord,
  LIMITS,
  type NodeId,
  ok,
  parseBytes32,
  parseNodeId,
  type Result,
  sha256,
  unwrap,
  utf8,
} from "@quorate/core";
import { z } from "zod";
import { FORMAT, readClusterCharter } from "./cluster-format.ts";
import { parseMailedJson } from "./json.ts";
import { FILE_BYTES_MAX } from "./limits.ts";
import { readText } from "./read-file.ts";
import { evmAddress, hex, parsed, publicKey, readWith, time } from "./schema.ts";

/** Far above any real number of etcd members, CAs or submitters. */
const ENTRIES_MAX = 256;
/** Trustees that have left stay listed. */
const MEMBERS_MAX = 10 * LIMITS.trusteesMax;

/**
 * The content of `cluster.json`: everything that a trustee needs to join, apart from its own keys
 * and chain endpoints. The file is public.
 */
export interface ClusterFile {
  /** When this content was first written, which orders a cluster's files. Null in version 1. */
  readonly issuedAt: Date | null;
  /** The cluster's first charter. It names the chain. */
  readonly charter: Charter;
  readonly chain: ClusterChain;
  /** Null in BFT mode. */
  readonly servers: ClusterServers | null;
  /** The trustees that may join with this file, including later ones. */
  readonly members: readonly ClusterMember[];
}

/** The chain's settings. Null leaves a setting at its default. */
export interface ClusterChain {
  readonly contractAddress: EvmAddress;
  readonly factoryAddress: EvmAddress;
  readonly finality: "finalized" | "safe" | number;
  readonly quiet: boolean | null;
  readonly pollMs: number | null;
  readonly idlePollMs: number | null;
  readonly leastTipGwei: number | null;
  readonly feeCapGwei: number | null;
}

export interface ClusterServers {
  readonly etcdHosts: readonly string[];
  /** The certificates of etcd's private CAs, in DER. */
  readonly etcdAuthorities: readonly Uint8Array[];
  readonly submitterUrl: string | null;
  /** The submitters that serve the ledger. Empty if the ledger is off. */
  readonly ledgerSources: readonly string[];
  /** The private CAs of the submitters' certificate, in DER. Empty if they have none. */
  readonly submitterAuthorities: readonly Uint8Array[];
}

export interface ClusterMember {
  readonly nodeId: NodeId;
  readonly publicKey: Uint8Array;
  readonly evmAddress: EvmAddress;
  /** The multiaddr of its node, without the peer id. Null if it is not known. */
  readonly address: string | null;
  /** The date of the card that gave these keys and this address. Absent if that had none. */
  readonly asOf?: Date | undefined;
  /** Null in BFT mode, where a trustee needs no credentials. */
  readonly box: MemberBox | null;
}

/** A trustee's credentials, encrypted for its node key. */
export interface MemberBox {
  readonly sealed: Uint8Array;
  /** Lets the sender, who can't open the box, test whether it holds the current credentials. */
  readonly digest: Bytes32;
}

/** The file's text. It is ASCII in short lines, which mail programs leave intact. */
export const formatClusterFile = (file: ClusterFile): string =>
  `${JSON.stringify(toJson(file), null, 2)}\n`;

/**
 * The SHA-256 of the file's whole content, as JSON without whitespace and in the format's key
 * order. So saving the file with another layout or encoding does not change it.
 */
export const clusterFingerprint = (file: ClusterFile): Bytes32 =>
  unwrap(parseBytes32(`0x${bytesToHex(sha256(utf8(JSON.stringify(toJson(file)))))}`));

function toJson({ issuedAt, charter, chain, servers, members }: ClusterFile): object {
  const submitterAuthorities = servers?.submitterAuthorities.map(toBase64Lines) ?? [];
  const isDated = issuedAt !== null;
  return {
    format: isDated ? FORMAT.dated : FORMAT.undated,
    ...(isDated && { issuedAt: issuedAt.toISOString() }),
    charter: charterToJson({ charter, signatures: [] }),
    chain: {
      contractAddress: chain.contractAddress,
      factoryAddress: chain.factoryAddress,
      finality: chain.finality,
      quiet: chain.quiet,
      pollMs: chain.pollMs,
      idlePollMs: chain.idlePollMs,
      leastTipGwei: chain.leastTipGwei,
      feeCapGwei: chain.feeCapGwei,
    },
    servers: servers && {
      etcdHosts: servers.etcdHosts,
      etcdAuthorities: servers.etcdAuthorities.map(toBase64Lines),
      submitterUrl: servers.submitterUrl,
      ledgerSources: servers.ledgerSources,
      ...(isDated && { submitterAuthorities }),
    },
    members: members.map(({ nodeId, publicKey, evmAddress, address, asOf, box }) => ({
      nodeId,
      publicKey: bytesToHex(publicKey),
      evmAddress,
      address,
      ...(isDated && { asOf: asOf?.toISOString() ?? null }),
      box: box && { sealed: toBase64Lines(box.sealed), digest: box.digest },
    })),
  };
}

const toBase64Lines = (bytes: Uint8Array): readonly string[] =>
  Buffer.from(bytes)
    .toString("base64")
    .match(/.{1,64}/g) ?? [];

/** Reads `cluster.json`. The caller must compare its fingerprint before it trusts the content. */
export function loadClusterFile(path: string): Result<ClusterFile, string> {
  const text = readText(path, { bytesMax: FILE_BYTES_MAX.document });
  return text.ok ? parseClusterFile(text.value, path) : err(`${path} ${text.error.why}`);
}

/** @param at names the file in the error */
export function parseClusterFile(text: string, at: string): Result<ClusterFile, string> {
  const json = parseMailedJson(text);
  if (!json.ok) return err(`${at} ${json.error}`);
  const charter = readClusterCharter(json.value, at);
  if (!charter.ok) return charter;
  const isDated = isRecord(json.value) && json.value["format"] === FORMAT.dated;
  const read = readWith(isDated ? datedFile : undatedFile, json.value, at);
  if (!read.ok) return read;
  const { issuedAt, chain, servers, members } = read.value;
  const keys = new Set(members.map(({ publicKey }) => bytesToHex(publicKey)));
  const names = new Set(members.map(({ nodeId }) => nodeId));
  if (Math.min(keys.size, names.size) < members.length) return err(`${at} lists a trustee twice`);
  if (members.some(({ box }) => (box === null) !== (servers === null)))
    return err(`${at} must have a box for each member in etcd mode, and none in BFT mode`);
  return ok({ issuedAt, charter: charter.value, chain, servers, members });
}

const listOf = <Item extends z.ZodType>(item: Item, countMax = ENTRIES_MAX) =>
  z.array(item).max(countMax, `has more than ${countMax} entries`);

const amount = z.number().min(0, "is not a number of at least 0");
const date = time.transform((text) => new Date(text));

const url = z
  .string()
  .regex(/^https?:\/\/[\w.:[\]-]+(?:\/[\w.~%/-]*)?$/, "is not an HTTP URL without a password");

const multiaddr = z
  .string()
  .regex(
    /^\/(?:ip4|ip6|dns|dns4|dns6)\/[^\p{C}\s/]+\/tcp\/\d+$/u,
    "is not like /dns4/node.example/tcp/4001",
  );

const base64Lines = z
  .array(z.string().regex(/^[A-Za-z0-9+/=]+$/, "is not base64"))
  .transform((lines) => lines.join(""))
  .refine((text) => Buffer.from(text, "base64").toString("base64") === text, "is not base64")
  .transform((text) => new Uint8Array(Buffer.from(text, "base64")));

// Every object is strict, because an unknown key would escape the fingerprint.

const undatedMember = z.strictObject({
  nodeId: parsed(parseNodeId),
  publicKey: publicKey.transform((digits) => hexToBytes(digits)),
  evmAddress,
  address: multiaddr.nullable(),
  box: z.strictObject({ sealed: base64Lines, digest: hex.pipe(parsed(parseBytes32)) }).nullable(),
});

const datedMember = undatedMember
  .extend({ asOf: date.nullable() })
  .transform(({ asOf, ...member }) => ({ ...member, ...(asOf && { asOf }) }));

const serversWithoutCa = z.strictObject({
  etcdHosts: listOf(url),
  etcdAuthorities: listOf(base64Lines),
  submitterUrl: url.nullable(),
  ledgerSources: listOf(url),
});

const SHARED_FIELDS = {
  // `readClusterCharter` reads these two.
  format: z.unknown(),
  charter: z.unknown(),
  chain: z.strictObject({
    contractAddress: evmAddress,
    factoryAddress: evmAddress,
    finality: z.union(
      [z.enum(["finalized", "safe"]), amount],
      "is not finalized, safe or a number of at least 0",
    ),
    quiet: z.boolean().nullable(),
    pollMs: amount.nullable(),
    idlePollMs: amount.nullable(),
    leastTipGwei: amount.nullable(),
    feeCapGwei: amount.nullable(),
  }),
};

const datedFile = z.strictObject({
  ...SHARED_FIELDS,
  issuedAt: date,
  servers: serversWithoutCa.extend({ submitterAuthorities: listOf(base64Lines) }).nullable(),
  members: listOf(datedMember, MEMBERS_MAX),
});

const undatedFile = z
  .strictObject({
    ...SHARED_FIELDS,
    servers: serversWithoutCa
      .transform((servers) => ({ ...servers, submitterAuthorities: [] }))
      .nullable(),
    members: listOf(undatedMember, MEMBERS_MAX),
  })
  .transform((file) => ({ ...file, issuedAt: null }));
