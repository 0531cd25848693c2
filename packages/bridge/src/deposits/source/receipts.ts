// Verifies transactions by their receipts. Each endpoint gives a verdict from its own block header
// and receipts, and a verdict is accepted when a quorum of endpoints agrees on it.

import { isDeepStrictEqual } from "node:util";
import type { Hex } from "@quorate/core/ports";
import { type ArgumentFilter, isKept } from "../../chain/source/argument-filter.ts";
import type { LogEndpoint } from "../../chain/source/log-endpoint.ts";
import type { SourceHeader, SourceLog, SourceReceipt } from "../../chain/source/source-shapes.ts";
import { Doubt, messageOf } from "../errors.ts";
import { digestOf, type Lead } from "./lead.ts";
import type { Answer, Panel } from "./panel.ts";

export type Verdict =
  /** The block holds the transaction, with these logs of the event. There may be none. */
  | { readonly kind: "included"; readonly blockHash: Hex; readonly logs: readonly SourceLog[] }
  /**
   * The block does not contain the transaction. `movedTo` is set if its receipt names another
   * block.
   */
  | { readonly kind: "absent"; readonly blockHash: Hex; readonly movedTo: number | null }
  /**
   * Inconclusive. `isDenied` is true if a quorum says that the block lacks the transaction, but
   * another endpoint has a receipt.
   */
  | { readonly kind: "doubt"; readonly problem: string; readonly isDenied?: boolean };

export interface Ruling {
  readonly lead: Lead;
  readonly verdict: Verdict;
}

interface Question {
  readonly block: number;
  readonly leads: readonly Lead[];
  /** The log filter that the endpoints used when they listed the candidates. */
  readonly filter: ArgumentFilter | undefined;
}

type Testimony = ReadonlyMap<Hex, Verdict>;

const doubt = (problem: string): Verdict => ({ kind: "doubt", problem });

/**
 * Verifies the candidate transactions of one block, and any other transaction with a matching log
 * that the block's receipts reveal. An endpoint is reported as faulty only after a conclusive
 * verdict.
 */
export async function verifyBlock(
  panel: Panel,
  endpoints: readonly LogEndpoint[],
  { block, leads, filter }: Question,
  signal: AbortSignal,
): Promise<readonly Ruling[]> {
  const hashes = leads.map(({ transactionHash }) => transactionHash);
  let answers: readonly Answer<Testimony>[];
  try {
    answers = await panel.ask<Testimony>(
      endpoints,
      {
        put: (endpoint, options) => testify(endpoint, block, hashes, options),
        isEnough: (sofar) =>
          hashes.every((hash) => decide(panel, about(hash, sofar)).kind !== "doubt"),
      },
      signal,
    );
  } catch (error) {
    if (!(error instanceof Doubt)) throw error;
    return leads.map((lead) => ({ lead, verdict: doubt(error.message) }));
  }
  const keptOf = (verdict: Verdict): readonly SourceLog[] =>
    logsOf(verdict).filter((log) => isKept(log, filter));
  const all = new Map(leads.map((lead) => [lead.transactionHash, lead]));
  for (const [transactionHash, said] of answers.flatMap(({ value }) => [...value]))
    if (keptOf(said).length > 0 && !all.has(transactionHash)) {
      const finders = about(transactionHash, answers)
        .filter(({ value }) => keptOf(value).length > 0)
        .map(({ endpoint }) => panel.nameOf(endpoint));
      all.set(transactionHash, { block, transactionHash, listings: {}, finders });
    }
  return Array.from(all.values(), (lead) => {
    const said = about(lead.transactionHash, answers);
    const verdict = decide(panel, said);
    if (verdict.kind !== "doubt")
      blameDissent(panel, { lead, verdict }, said, digestOf(keptOf(verdict)));
    return { lead, verdict };
  });
}

export const logsOf = (verdict: Verdict): readonly SourceLog[] =>
  verdict.kind === "included" ? verdict.logs : [];

async function testify(
  endpoint: LogEndpoint,
  block: number,
  hashes: readonly Hex[],
  options: { readonly signal: AbortSignal },
): Promise<Testimony> {
  const header = await endpoint.header(block, options);
  const testimony = new Map<Hex, Verdict>();
  const readWholeBlock = async (): Promise<void> => {
    for (const receipt of await endpoint.blockReceipts(block, options))
      if (receipt.blockHash === header.hash)
        testimony.set(receipt.transactionHash, judge(header, receipt.transactionHash, receipt));
  };
  const readOne = async (hash: Hex): Promise<void> => {
    const said = await endpoint.receipt(hash, { ...options, header }).then(
      (receipt) => judge(header, hash, receipt),
      (error: unknown) => doubt(messageOf(error)),
    );
    testimony.set(hash, said);
  };
  if (hashes.length > 1) await readWholeBlock();
  await Promise.all(hashes.filter((hash) => !testimony.has(hash)).map(readOne));
  // The block's receipts may be the only way to find a transaction: geth drops old transactions
  // from its index, and Bor has omitted system transactions from both the index and the header.
  if (hashes.length === 1 && !testimony.values().every(hasReceipt)) await readWholeBlock();
  // Another chain lacks every transaction, and a candidate that is absent is discarded.
  const isAnyAbsent = testimony.values().some(({ kind }) => kind === "absent");
  if (isAnyAbsent && (await endpoint.confirmedHeader(block, options)).hash !== header.hash)
    throw new Error(`it has shown two hashes for block ${block}`);
  options.signal.throwIfAborted();
  return testimony;
}

/**
 * One endpoint's verdict on a transaction. A missing receipt alone proves nothing, because the
 * endpoint may have pruned it.
 */
function judge(header: SourceHeader, hash: Hex, receipt: SourceReceipt | null): Verdict {
  const blockHash = header.hash;
  if (receipt?.blockHash === blockHash && receipt.block === header.block)
    return { kind: "included", blockHash, logs: receipt.logs };
  if (header.transactions === null || header.transactions.includes(hash))
    return doubt(receipt === null ? "it has no receipt" : "its receipt is of a replaced block");
  const hasMoved = receipt !== null && receipt.block !== header.block;
  return { kind: "absent", blockHash, movedTo: hasMoved ? receipt.block : null };
}

function about(hash: Hex, answers: readonly Answer<Testimony>[]): readonly Answer<Verdict>[] {
  return answers.flatMap(({ endpoint, value }) => {
    const said = value.get(hash);
    return said === undefined ? [] : [{ endpoint, value: said }];
  });
}

function decide(panel: Panel, said: readonly Answer<Verdict>[]): Verdict {
  const agreed = panel.agreeing(said.filter(({ value }) => value.kind !== "doubt"))[0]?.value;
  // A quorum of endpoints without a receipt can't overrule an endpoint that has one.
  if (agreed !== undefined && (hasReceipt(agreed) || !said.some(({ value }) => hasReceipt(value))))
    return agreed;
  const told = said.map(({ endpoint, value }) => `${panel.nameOf(endpoint)}: ${summaryOf(value)}`);
  return { kind: "doubt", problem: told.toSorted().join("; "), isDenied: agreed !== undefined };
}

const hasReceipt = (verdict: Verdict): boolean =>
  verdict.kind === "included" || (verdict.kind === "absent" && verdict.movedTo !== null);

/**
 * Reports each endpoint whose listing or receipt differs from the agreed verdict.
 * @param digest the digest of the transaction's logs in a correct listing
 */
function blameDissent(
  panel: Panel,
  { lead, verdict }: Ruling,
  said: readonly Answer<Verdict>[],
  digest: string,
): void {
  const where = `transaction ${lead.transactionHash} in block ${lead.block}`;
  for (const endpoint of panel.endpoints) {
    const listed = lead.listings[panel.nameOf(endpoint)] ?? digest;
    const own = said.find((answer) => answer.endpoint === endpoint)?.value ?? verdict;
    if (listed !== digest)
      panel.blame(endpoint, "contradicted", `its eth_getLogs contradicts the receipts on ${where}`);
    else if (own.kind === "doubt") panel.blame(endpoint, "failed", `${where}: ${own.problem}`);
    else if (!isDeepStrictEqual(own, verdict))
      panel.blame(endpoint, "contradicted", `its receipt contradicts the others on ${where}`);
  }
}

function summaryOf(verdict: Verdict): string {
  if (verdict.kind === "doubt") return verdict.problem;
  if (verdict.kind === "included")
    return `its receipt has ${verdict.logs.length} logs with the digest ${digestOf(verdict.logs).slice(0, 8)}, in block hash ${verdict.blockHash.slice(0, 10)}`;
  return verdict.movedTo === null
    ? "its block lacks the transaction"
    : `its receipt is of block ${verdict.movedTo}`;
}
