import { keccak256, sha256, utf8 } from "../bytes.ts";
import { type Charter, quorumOf } from "../charter/charter.ts";
import type { SignedCharter } from "../charter/charter-file.ts";
import {
  type Bytes32,
  type ClusterId,
  parseBytes32,
  parseTxId,
  parseWideValue,
  type TxId,
  type Value,
} from "../ids.ts";
import { LIMITS } from "../limits.ts";
import { RecentCache } from "../recent-cache.ts";
import { err, ok, type Result } from "../result.ts";
import { checkSignatures, parseSignature, type Recover, type Signature } from "../signature.ts";
import {
  listOf,
  objectOf,
  parsedBy,
  type ReadBy,
  type Reader,
  textLike,
  wordOf,
} from "../strict-json.ts";
import {
  bytes32Of,
  hashOfWords,
  type SigningDomain,
  signingDigest,
  structHash,
  typeHash,
  wordOfHash,
  wordOfNumber,
} from "../typed-data.ts";
import { allFitValueBits, valueBitsOf } from "../vote/value.ts";

const RECORD_DOMAIN = keccak256(utf8("quorate/record/v1"));
const encoded = new Uint8Array(7 * 32 + LIMITS.clusterIdCharsMax + LIMITS.txIdCharsMax);

/** A process needs an id's key at each step of its way. No result depends on what is kept. */
let recent = { clusterId: "", keys: new RecentCache<TxId, Bytes32>() };

/** keccak256(abi.encode(DOMAIN, clusterId, txId)): the contract's once-for-ever key. Two pairs can't share an encoding. */
export function recordKeyOf(clusterId: ClusterId, txId: TxId): Bytes32 {
  if (recent.clusterId !== clusterId) recent = { clusterId, keys: new RecentCache() };
  return recent.keys.get(txId) ?? recent.keys.set(txId, bytes32Of(hashKey(clusterId, txId)));
}

/** Ids are ASCII and short, so each offset and length is one byte. */
function hashKey(clusterId: ClusterId, txId: TxId): Uint8Array {
  encoded.fill(0).set(RECORD_DOMAIN);
  let at = 3 * 32;
  for (const [field, id] of [clusterId, txId].entries()) {
    // The last byte of each word: where the text begins, and its length.
    encoded[32 * (field + 1) + 31] = at;
    encoded[at + 31] = id.length;
    for (let i = 0; i < id.length; i++) encoded[at + 32 + i] = id.charCodeAt(i);
    at += 32 + 32 * Math.ceil(id.length / 32);
  }
  return keccak256(encoded.subarray(0, at));
}

export interface ResultItem {
  readonly txId: TxId;
  readonly value: Value;
}

/** What trustees sign for together: values that t of them voted, or ids that will never have one. */
export type Batch =
  | {
      readonly kind: "results";
      /** The charter whose trustees sign, by its fingerprint. */
      readonly charter: Bytes32;
      /** 1 to LIMITS.chainBatchMax, each id once. */
      readonly items: readonly ResultItem[];
    }
  | { readonly kind: "aborts"; readonly charter: Bytes32; readonly txIds: readonly TxId[] };

/** A batch that t trustees of its charter have signed. Anybody may deliver one of results. */
export interface Certificate<B extends Batch = Batch> {
  readonly batch: B;
  /** In the order of their signers' addresses. */
  readonly signatures: readonly Signature[];
}

export type ResultBatch = Extract<Batch, { readonly kind: "results" }>;
export type ResultCertificate = Certificate<ResultBatch>;

const ABORTS_TYPE = typeHash("Aborts(bytes32 charter,bytes32[] keys)");

const ANCHOR_TYPE = typeHash("Anchor(bytes32 charter,uint64 size,bytes32 root)");

/** Names a checkpoint of the ledger for the contract: the hash of its struct by EIP-712. */
export function anchorIdOf(charter: Bytes32, size: number, root: Bytes32): Bytes32 {
  return structHash(ANCHOR_TYPE, wordOfHash(charter), wordOfNumber(size), wordOfHash(root));
}

export function txIdsOf(batch: Batch): readonly TxId[] {
  return batch.kind === "results" ? batch.items.map(({ txId }) => txId) : batch.txIds;
}

/** The EIP-712 type of a batch's values. Like a vote's encoding, it follows from the values alone. */
export function valuesTypeOf({ items }: ResultBatch): "uint64[]" | "uint256[]" {
  return allFitValueBits(items, 64) ? "uint64[]" : "uint256[]";
}

/** Names a batch: the hash of its struct by EIP-712. The same items in another order are another batch. */
export function batchIdOf(batch: Batch, clusterId: ClusterId): Bytes32 {
  const keys = hashOfWords(txIdsOf(batch).map((id) => wordOfHash(recordKeyOf(clusterId, id))));
  return batch.kind === "results"
    ? structHash(
        typeHash(`Results(bytes32 charter,bytes32[] keys,${valuesTypeOf(batch)} values)`),
        wordOfHash(batch.charter),
        keys,
        hashOfWords(batch.items.map(({ value }) => wordOfNumber(value))),
      )
    : structHash(ABORTS_TYPE, wordOfHash(batch.charter), keys);
}

/**
 * How many trustees must sign a batch: t for results, as the contract wants. So many for aborts that no result of the same id
 * can have t besides, if each signs one of the two: where t is at most half of N, t would not do.
 */
export function signaturesNeeded(
  kind: Batch["kind"],
  { threshold, trustees }: Pick<Charter, "threshold" | "trustees">,
): number {
  return kind === "results" ? threshold : Math.max(threshold, trustees.length - threshold + 1);
}

/** Whether enough trustees of the charter have signed this batch for this contract. */
export function checkCertificate(
  { batch, signatures }: Certificate,
  charter: Charter,
  domain: SigningDomain,
  recover: Recover,
): Result<unknown, string> {
  if (batch.charter !== charter.fingerprint)
    return err(`it is signed under charter ${batch.charter}, not under ${charter.fingerprint}`);
  if (batch.kind === "results" && !allFitValueBits(batch.items, valueBitsOf(charter)))
    return err("it has a value that is wider than the cluster's 64 bits");
  const digest = signingDigest(batchIdOf(batch, charter.clusterId), domain);
  const needed = signaturesNeeded(batch.kind, charter);
  return checkSignatures(digest, signatures, { signers: charter.signers, needed }, recover);
}

/** Whether `next` is made to follow `current`, whoever signs it. */
export function checkFollows(current: Charter, next: Charter): Result<unknown, string> {
  const named = `charter ${next.epoch} (${next.fingerprint})`;
  if (next.epoch !== current.epoch + 1 || next.previous !== current.fingerprint)
    return err(`${named} does not follow charter ${current.epoch} (${current.fingerprint})`);
  if (valueBitsOf(next) !== valueBitsOf(current))
    return err(`${named} has valueBits ${valueBitsOf(next)}, but a cluster's width never changes`);
  if (next.rules.version < current.rules.version)
    return err(`${named} has rules version ${next.rules.version}, but a version is never lowered`);
  if (JSON.stringify(next.precharter) !== JSON.stringify(current.precharter))
    return err(`${named} changes the old ids or bans of a migration, which stay for ever`);
  return next.clusterId === current.clusterId && next.chainId === current.chainId
    ? ok(undefined)
    : err(`${named} is of another cluster or chain, which never change`);
}

/**
 * Whether a store that holds these charters takes `next`: it follows one of them and is none of them. What it held in this
 * place was never in force, for the contract has one successor only.
 */
export function isNextOf(held: readonly SignedCharter[], next: Charter): boolean {
  return (
    held.some(({ charter }) => checkFollows(charter, next).ok) &&
    !held.some(({ charter }) => charter.fingerprint === next.fingerprint)
  );
}

/**
 * Whether `next` may follow: it is the next one of the same cluster and chain, and `quorumOf` trustees of `current` have
 * signed it. The contract must hold it too before anybody goes by it: of several such it takes one.
 */
export function checkSuccessor(
  current: Charter,
  { charter: next, signatures }: SignedCharter,
  domain: SigningDomain,
  recover: Recover,
): Result<unknown, string> {
  const follows = checkFollows(current, next);
  if (!follows.ok) return follows;
  const checked = checkSignatures(
    signingDigest(next.fingerprint, domain),
    signatures,
    { signers: current.signers, needed: quorumOf(current) },
    recover,
  );
  return checked.ok
    ? checked
    : err(`charter ${next.epoch} (${next.fingerprint}): ${checked.error}`);
}

const FORMAT = "quorate-certificate/1";

/** A batch with its signatures as JSON: in files, in etcd and in PostgreSQL. */
export type CertificateJson = ReadBy<typeof certificateJson>;

export function certificateToJson({ batch, signatures }: Certificate): CertificateJson {
  return {
    format: FORMAT,
    kind: batch.kind,
    charter: batch.charter,
    items:
      batch.kind === "results"
        ? batch.items.map(({ txId, value }) => [txId, value.toString()])
        : batch.txIds.map((txId) => [txId]),
    signatures,
  };
}

/** As it is stored: always the same text of the same certificate. */
export function certificateText(certificate: Certificate): string {
  return JSON.stringify(certificateToJson(certificate));
}

/**
 * Names a certificate in the submitter's store: the SHA-256 of its text, so that nothing else can stand in its place. A batch
 * that others have signed is another one.
 */
export function certificateIdOf(certificate: Certificate): Bytes32 {
  return bytes32Of(sha256(utf8(certificateText(certificate))));
}

const certificateJson = objectOf({
  format: wordOf([FORMAT]),
  kind: wordOf(["results", "aborts"]),
  charter: parsedBy(parseBytes32),
  /** `[id, value in decimal digits]`, or `[id]` in a batch of aborts. */
  items: listOf(listOf(textLike(/^/, "text"), 2), LIMITS.chainBatchMax),
  signatures: listOf(parsedBy(parseSignature), LIMITS.trusteesMax),
});

/** Reads a batch with its signatures, which are not checked yet. Total. @param at names it in the error */
export const readCertificate: Reader<Certificate> = (input, at) => {
  const json = certificateJson(input, at);
  if (!json.ok) return json;
  const { kind, charter, items, signatures } = json.value;
  if (items.length === 0) return err(`${at}.items is empty`);
  const results: ResultItem[] = [];
  const txIds = new Set<TxId>();
  for (const [i, [id, digits, ...rest]] of items.entries()) {
    const txId = parsedBy(parseTxId)(id, `${at}.items.${i}`);
    if (!txId.ok) return txId;
    if (txIds.has(txId.value)) return err(`${at} has ${txId.value} twice`);
    txIds.add(txId.value);
    if (rest.length > 0 || (digits === undefined) !== (kind === "aborts"))
      return err(`${at}.items.${i} is not as long as an item of ${kind}`);
    if (digits === undefined) continue;
    const value = parsedBy(parseWideValue)(digits, `${at}.items.${i}`);
    if (!value.ok) return value;
    results.push({ txId: txId.value, value: value.value });
  }
  const batch: Batch =
    kind === "results" ? { kind, charter, items: results } : { kind, charter, txIds: [...txIds] };
  return { ok: true, value: { batch, signatures } };
};
