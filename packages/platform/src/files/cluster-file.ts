import {
  type Bytes32,
  bytesToHex,
  type Charter,
  charterToJson,
  err,
  type EvmAddress,
  fieldsOf,
  hexToBytes,
  isRecord,
  LIMITS,
  listOf,
  newerFormatMessage,
  type NodeId,
  nullable,
  ok,
  parseBytes32,
  parsedBy,
  parseEvmAddress,
  parseNodeId,
  precharterMessage,
  type Reader,
  type Result,
  sha256,
  textLike,
  trueOrFalse,
  unwrap,
  utf8,
} from "@quorate/core";
import { parseMailedJson } from "./json.ts";
import { FILE_BYTES_MAX } from "./limits.ts";
import { asIs, hex, ordered, time } from "./normalise.ts";
import { readText } from "./read-file.ts";
import { readSavedCharter } from "./signed-files.ts";

/**
 * Version 2 adds the dates and the submitter's CA. A file of version 1 is copied as version 1, so
 * that it keeps the fingerprint that the trustees were told.
 */
const FORMAT = { undated: "quorate-cluster/1", dated: "quorate-cluster/2" } as const;
const VERSION = 2;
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
  const otherFormat = whyOtherFormat(json.value, at);
  if (otherFormat !== null) return err(otherFormat);
  const isDated = isRecord(json.value) && json.value["format"] === FORMAT.dated;
  const read = (isDated ? datedJson : undatedJson)(json.value, at);
  // A parser quotes a wrong value, which might be a pasted secret.
  if (!read.ok) return err(read.error.replace(/, but got .*$/s, ""));
  const { issuedAt, charter, chain, servers, members } = read.value;
  const keys = new Set(members.map(({ publicKey }) => bytesToHex(publicKey)));
  const names = new Set(members.map(({ nodeId }) => nodeId));
  if (Math.min(keys.size, names.size) < members.length) return err(`${at} lists a trustee twice`);
  if (members.some(({ box }) => (box === null) !== (servers === null)))
    return err(`${at} must have a box for each member in etcd mode, and none in BFT mode`);
  return ok({ issuedAt, charter, chain, servers, members });
}

function whyOtherFormat(json: unknown, at: string): string | null {
  const fields = isRecord(json) ? json : {};
  const mark = typeof fields["format"] === "string" ? fields["format"] : "";
  if (mark === FORMAT.undated || mark === FORMAT.dated) return null;
  const version = Number(/^quorate-cluster\/(\d{1,9})$/.exec(mark)?.[1]);
  if (version > VERSION) return newerFormatMessage(at, version, VERSION);
  if ("protocol" in fields && "trustees" in fields) return precharterMessage(at);
  const found = /^quorate-[a-z-]{1,30}\/\d{1,9}$/.test(mark) ? `, but has ${mark}` : "";
  return `${at} must have the format ${FORMAT.undated} or ${FORMAT.dated}${found}: ask the cluster's operator for cluster.json`;
}

/** An object with exactly these keys, in any order. An unknown key would escape the fingerprint. */
function exactly<T extends object>(fields: { readonly [K in keyof T]: Reader<T[K]> }): Reader<T> {
  const checkKeys = ordered(Object.fromEntries(Object.keys(fields).map((key) => [key, asIs])));
  return after(checkKeys, fieldsOf<T>(fields));
}

function after<From, To>(
  first: Reader<From>,
  second: (value: From, at: string) => Result<To, string>,
): Reader<To> {
  return (input, at) => {
    const value = first(input, at);
    return value.ok ? second(value.value, at) : value;
  };
}

const amount: Reader<number> = (input, at) =>
  typeof input === "number" && Number.isFinite(input) && input >= 0
    ? ok(input)
    : err(`${at} is not a number of at least 0`);

const finality: Reader<ClusterChain["finality"]> = (input, at) =>
  input === "finalized" || input === "safe" ? ok(input) : amount(input, at);

const base64Lines: Reader<Uint8Array> = after(
  listOf(textLike(/^[A-Za-z0-9+/=]+$/, "base64"), Number.POSITIVE_INFINITY),
  (lines, at) => {
    const bytes = Buffer.from(lines.join(""), "base64");
    const isExact = bytes.toString("base64") === lines.join("");
    return isExact ? ok(new Uint8Array(bytes)) : err(`${at} is not base64`);
  },
);

const evmAddress: Reader<EvmAddress> = after(hex, parsedBy(parseEvmAddress));
const url = textLike(/^https?:\/\/[\w.:[\]-]+(?:\/[\w.~%/-]*)?$/, "an HTTP URL without a password");
const multiaddr = textLike(
  /^\/(?:ip4|ip6|dns|dns4|dns6)\/[^\p{C}\s/]+\/tcp\/\d+$/u,
  "like /dns4/node.example/tcp/4001",
);

const firstCharter: Reader<Charter> = after(readSavedCharter, (signed, at) =>
  signed.charter.epoch === 1 && signed.signatures.length === 0
    ? ok(signed.charter)
    : err(`${at} is not a first charter`),
);

const MEMBER_FIELDS = {
  nodeId: parsedBy(parseNodeId),
  publicKey: after(textLike(/^[0-9a-f]{64}$/i, "64 hexadecimal digits"), (digits) =>
    ok(hexToBytes(digits.toLowerCase())),
  ),
  evmAddress,
  address: nullable(multiaddr),
  box: nullable(
    exactly<MemberBox>({ sealed: base64Lines, digest: after(hex, parsedBy(parseBytes32)) }),
  ),
};

const SERVER_FIELDS = {
  etcdHosts: listOf(url, ENTRIES_MAX),
  etcdAuthorities: listOf(base64Lines, ENTRIES_MAX),
  submitterUrl: nullable(url),
  ledgerSources: listOf(url, ENTRIES_MAX),
};

const serversWithoutCa: Reader<ClusterServers> = after(
  exactly<Omit<ClusterServers, "submitterAuthorities">>(SERVER_FIELDS),
  (servers) => ok({ ...servers, submitterAuthorities: [] }),
);

const serversWithCa: Reader<ClusterServers> = exactly<ClusterServers>({
  ...SERVER_FIELDS,
  submitterAuthorities: listOf(base64Lines, ENTRIES_MAX),
});

const date: Reader<Date> = after(time, (text, at) => {
  const parsed = new Date(String(text));
  return parsed.toJSON() === text && text !== null
    ? ok(parsed)
    : err(`${at} is not a time like 2030-01-31T12:00:00.000Z`);
});

const undatedMember: Reader<ClusterMember> = exactly<Omit<ClusterMember, "asOf">>(MEMBER_FIELDS);

const datedMember: Reader<ClusterMember> = after(
  exactly<Omit<ClusterMember, "asOf"> & { readonly asOf: Date | null }>({
    ...MEMBER_FIELDS,
    asOf: nullable(date),
  }),
  ({ asOf, ...member }) => ok({ ...member, ...(asOf && { asOf }) }),
);

const SHARED_FIELDS = {
  format: asIs,
  charter: firstCharter,
  chain: exactly<ClusterChain>({
    contractAddress: evmAddress,
    factoryAddress: evmAddress,
    finality,
    quiet: nullable(trueOrFalse),
    pollMs: nullable(amount),
    idlePollMs: nullable(amount),
    leastTipGwei: nullable(amount),
    feeCapGwei: nullable(amount),
  }),
};

type Marked<T> = T & { readonly format: unknown };

const datedJson: Reader<ClusterFile> = exactly<Marked<ClusterFile>>({
  ...SHARED_FIELDS,
  issuedAt: date,
  servers: nullable(serversWithCa),
  members: listOf(datedMember, MEMBERS_MAX),
});

const undatedJson: Reader<ClusterFile> = after(
  exactly<Marked<Omit<ClusterFile, "issuedAt">>>({
    ...SHARED_FIELDS,
    servers: nullable(serversWithoutCa),
    members: listOf(undatedMember, MEMBERS_MAX),
  }),
  (file) => ok({ ...file, issuedAt: null }),
);
