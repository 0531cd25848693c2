import type { IKeyValue, IRangeRequest, IRangeResponse, IRequestOp } from "etcd3";
import { REPLY_BYTES_MAX } from "./endpoint.ts";
import type { CallOptions, EtcdHosts, EtcdOperation } from "./etcd-hosts.ts";
import { chunksOf, keyAfter, rangeOf, textOf } from "./ops.ts";
import { hasCode, isTooLarge } from "./store-error.ts";

// Values larger than this are treated as forged. A batch of results has 30 kB, and evidence of a
// minority vote among 100 trustees has 100 kB.
const VALUE_BYTES_MAX = 400_000;
const KEY_BYTES_MAX = 1_000;
const PAGE = 1_000;
// The page size for a range that is too large for one reply. etcd accepts 1.5 MiB per request, so
// this many values total at most 30 MiB.
const PAGE_OF_LARGE = 20;
const NAMED_MAX = 10;
const READS_PER_TXN = 100;
const PLAIN_IN_FLIGHT_MAX = 8;

/**
 * Reads ranges at one revision, even if etcd is full. Any trustee can write to them, and so make
 * them too large for one reply. They are then read in pages, and oversized values are returned
 * empty, which every reader treats as unreadable.
 */
export async function readRanges(
  hosts: EtcdHosts,
  operation: EtcdOperation,
  reads: readonly IRequestOp[],
  options?: CallOptions,
): Promise<{ readonly ranges: readonly IRangeResponse[]; readonly revision: string }> {
  try {
    return await readWhole(hosts, operation, reads, options);
  } catch (error) {
    if (!isTooLarge(error)) throw error;
  }
  const emptied: string[] = [];
  const ranges: IRangeResponse[] = [];
  let revision: string | undefined;
  const ask = async (range: IRangeRequest): Promise<IRangeResponse> => {
    const request = revision === undefined ? range : { revision, ...range };
    const page = await hosts.range(operation, request, options);
    revision ??= page.header.revision;
    return page;
  };
  for (const { request_range: range = {} } of reads)
    ranges.push(await inParts(ask, range, emptied));
  hosts.logger.warn("etcd holds more than can be read at once: large values are ignored", {
    operation,
    count: emptied.length,
    keys: emptied.slice(0, NAMED_MAX),
  });
  return { ranges, revision: revision ?? "0" };
}

/** Like `readRanges`, for a single range. */
export async function readRange(
  hosts: EtcdHosts,
  operation: EtcdOperation,
  read: IRequestOp,
  options?: CallOptions,
) {
  const { ranges, revision } = await readRanges(hosts, operation, [read], options);
  return { kvs: ranges[0]?.kvs ?? [], more: ranges[0]?.more ?? false, revision };
}

/** Runs any number of reads, in as many Txns as needed, and returns each read's keys. */
export async function readEach(...[hosts, what, reads, options]: Parameters<typeof readRanges>) {
  const found: IKeyValue[][] = [];
  for (const part of chunksOf(reads, READS_PER_TXN))
    for (const { kvs } of (await readRanges(hosts, what, part, options)).ranges) found.push(kvs);
  return found;
}

async function readWhole(...[hosts, operation, reads, options]: Parameters<typeof readRanges>) {
  try {
    const { header, responses } = await hosts.txn(operation, { success: [...reads] }, options);
    return { ranges: responses.map(rangeOf), revision: header.revision };
  } catch (error) {
    if (!hasCode(error, "NO_SPACE")) throw error;
    return await readPlainly(hosts, operation, reads, options);
  }
}

/**
 * Reads ranges at one revision without a Txn, because an etcd beyond its quota refuses even
 * read-only Txns. The first read sets the revision for the others.
 */
async function readPlainly(...[hosts, operation, reads, options]: Parameters<typeof readRanges>) {
  const ranges: IRangeResponse[] = [];
  let revision: string | undefined;
  const ask = async ({ request_range: range = {} }: IRequestOp): Promise<IRangeResponse> => {
    const request = revision === undefined ? range : { revision, ...range };
    const response = await hosts.range(operation, request, options);
    revision ??= response.header.revision;
    return response;
  };
  for (const part of [reads.slice(0, 1), ...chunksOf(reads.slice(1), PLAIN_IN_FLIGHT_MAX)])
    ranges.push(...(await Promise.all(part.map(ask))));
  return { ranges, revision: revision ?? "0" };
}

async function inParts(
  ask: (range: IRangeRequest) => Promise<IRangeResponse>,
  range: IRangeRequest,
  emptied: string[],
): Promise<IRangeResponse> {
  const limit = Number(range.limit ?? 0);
  const kvs: IKeyValue[] = [];
  let roomBytes = REPLY_BYTES_MAX;
  let part: IRangeRequest = {
    ...range,
    sort_target: "Key",
    sort_order: "None",
    min_create_revision: 0,
    limit: PAGE,
  };
  for (;;) {
    let page: IRangeResponse;
    try {
      page = await ask(part);
    } catch (error) {
      if (!isTooLarge(error) || part.limit === PAGE_OF_LARGE) throw error;
      part = { ...part, limit: PAGE_OF_LARGE };
      continue;
    }
    for (const kv of page.kvs) {
      const isFit = kv.value.length <= VALUE_BYTES_MAX && kv.key.length <= KEY_BYTES_MAX;
      if (!isFit) emptied.push(textOf(kv.key.subarray(0, KEY_BYTES_MAX)));
      if (kv.key.length > KEY_BYTES_MAX) continue;
      kvs.push(isFit ? kv : { ...kv, value: Buffer.alloc(0) });
      roomBytes -= kv.key.length + (isFit ? kv.value.length : 0);
    }
    const last = page.kvs.at(-1);
    const isEnough = range.sort_target === undefined && limit > 0 && kvs.length > limit;
    if (!page.more || last === undefined || isEnough || roomBytes <= 0)
      return { ...page, ...asAsked(kvs, range) };
    part = { ...part, key: keyAfter(last.key) };
  }
}

/** Applies the original request's filter, sort order and limit to keys that were read in pages. */
function asAsked(
  kvs: readonly IKeyValue[],
  { min_create_revision = 0, sort_target, sort_order, limit = 0 }: IRangeRequest,
): Pick<IRangeResponse, "kvs" | "more"> {
  const found = kvs.filter((kv) => BigInt(kv.create_revision) >= BigInt(min_create_revision));
  if (sort_target === "Create" || sort_target === "Mod") {
    const of = (kv: IKeyValue): number =>
      Number(sort_target === "Mod" ? kv.mod_revision : kv.create_revision);
    found.sort((a, b) => (sort_order === "Descend" ? of(b) - of(a) : of(a) - of(b)));
  }
  const most = Number(limit) || found.length;
  return { kvs: found.slice(0, most), more: found.length > most };
}
