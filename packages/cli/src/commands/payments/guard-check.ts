import { logHashOf } from "@quorate/chain-evm";
import type { PaymentEvent } from "@quorate/chain-evm/internal";
import {
  claimsAmong,
  type ClaimVerdict,
  Doubt,
  findTransaction,
  type FoundTransaction,
  mismatchesOf,
  routeOf,
  verdictOn,
} from "@quorate/deposits/internal";
import type { Hex } from "@quorate/ports";
import { command } from "../../command.ts";
import { CliError, exitCodeIf, usageError } from "../../failure.ts";
import { table } from "../../render/table.ts";
import type { Output } from "../../terminal.ts";
import { FROM_BLOCK, inTurns, openHoldsAmong, searchEvents } from "./guard-events.ts";
import { type GuardAccess, openGuard, openSource, ROUTE, warnOfStalls } from "./route-access.ts";
import { assetOf } from "./words.ts";

/**
 * - `missing`: no endpoint has the transaction. It is invented, pending or pruned.
 * - `unverified`: its block is not final, or the endpoints differ.
 */
export type Verdict = ClaimVerdict | "missing" | "unverified";

export type Finding = PaymentEvent & { readonly verdict: Verdict };

export interface Check {
  readonly fromBlock: number;
  /** How many payments and open holds were compared. */
  readonly compared: number;
  /** Those that are not true. */
  readonly findings: readonly Finding[];
}

const PROGRESS_MS = 5_000;

export const check = command({
  about: "compare the guard's payments and open holds with the source chain",
  inputs: { ...ROUTE, fromBlock: FROM_BLOCK },
  examples: ["quorate guard check --config observer.json --from-block 21000000"],
  notes: `It reads one receipt for each payment, so give --from-block on an old guard.
docs/operate/theft.md explains the verdicts. Exit code 0: all are true, 1: one is not, or can't be verified.`,
  run: async ({ fromBlock, ...given }, out) => {
    const found = await compareWithSource(
      await openGuard({ ...given, guard: undefined }),
      fromBlock,
      out,
    );
    out.answer(found, renderCheck(found, out));
    return exitCodeIf(found.findings.length === 0);
  },
});

/** Compares each payment whose KEY is still spent, and each open hold, with its final receipt. */
export async function compareWithSource(
  access: GuardAccess,
  fromBlock: number | undefined,
  out: Output,
): Promise<Check> {
  const judge = judgeOf(access);
  await warnOfStalls(access, out);
  const kinds = ["paid", "unspent", "held", "moved"] as const;
  const searched = await searchEvents(access, { kinds, fromBlock }, out);
  const { paid } = claimsAmong(searched.events);
  const claims = [...paid, ...(await openHoldsAmong(searched.events, access))];
  let compared = 0;
  let notedMs = performance.now();
  const judged = await inTurns(claims, async (claim) => {
    const verdict = await judge(claim);
    compared++;
    if (performance.now() - notedMs >= PROGRESS_MS) {
      notedMs = performance.now();
      out.note(`compared ${compared} of ${claims.length}`);
    }
    return verdict === "true" ? [] : [{ ...claim, verdict }];
  });
  return { fromBlock: searched.fromBlock, compared, findings: judged.flat() };
}

function judgeOf({ route: place, origin }: GuardAccess): (claim: PaymentEvent) => Promise<Verdict> {
  if (place === null)
    throw usageError("the comparison needs the source's endpoints: give --config");
  const { source, topic } = openSource(place);
  const route = routeOf(place);
  if (mismatchesOf(origin, route, topic).length > 0)
    throw new CliError(
      `the guard pays for the topic ${origin.sourceEvent} of ${origin.source} on chain ${origin.sourceChainId}. The configuration names another source`,
    );
  const { signal } = new AbortController();
  const lookUp = (hash: Hex): Promise<FoundTransaction | null> =>
    findTransaction(source, hash, signal).catch((error: unknown) => {
      if (error instanceof Doubt) return null;
      throw error;
    });
  return async (claim) => {
    const found = await lookUp(claim.transactionHash);
    if (found === null || found.kind === "not final") return "unverified";
    if (found.kind === "unknown") return "missing";
    const logHashes = found.logs.map((log) => logHashOf(route, log));
    return verdictOn(
      claim,
      { block: found.block, logHashes },
      origin.firstSourceBlock,
      place.source.endBlock,
    );
  };
}

export function renderCheck({ fromBlock, compared, findings }: Check, out: Output): string {
  const summary = `Of ${compared} payments and open holds since block ${fromBlock}, ${compared - findings.length} are true.`;
  if (findings.length === 0) return summary;
  const rows = findings.map(({ verdict, kind, amount, asset, to, transactionHash, ordinal }) => [
    verdict,
    kind,
    String(amount),
    assetOf(asset),
    to,
    `${transactionHash} ${ordinal}`,
  ]);
  const headings = ["VERDICT", "STATE", "AMOUNT", "ASSET", "TO", "SOURCE TRANSACTION AND ORDINAL"];
  return `${table(headings, rows, out.dataStyle.dim)}\n\n${summary}`;
}
