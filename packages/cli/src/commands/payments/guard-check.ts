import { logHashOf } from "@quorate/chain-evm";
import type { PaymentEvent } from "@quorate/chain-evm/internal";
import { Doubt, findTransaction, type FoundTransaction, routeOf } from "@quorate/deposits/internal";
import type { Hex } from "@quorate/ports";
import { command } from "../../command.ts";
import { CliError, exitCodeIf, usageError } from "../../failure.ts";
import { table } from "../../render/table.ts";
import type { Output } from "../../terminal.ts";
import { FROM_BLOCK, inTurns, openHoldsAmong, searchEvents } from "./guard-events.ts";
import { type GuardAccess, openGuard, openSource, ROUTE } from "./route-access.ts";
import { assetOf } from "./words.ts";

/**
 * - `displacing`: the source has a log with other content at that place, which can't be paid meanwhile.
 * - `invented`: the final receipt has no log at that ordinal.
 * - `replayed`: a true log from before the guard's first source block.
 * - `missing`: no endpoint has the transaction. It is invented, pending or pruned.
 * - `unverified`: its block is not final, or the endpoints differ.
 */
export type Verdict = "true" | "displacing" | "invented" | "replayed" | "missing" | "unverified";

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
  const kinds = ["paid", "unspent", "held", "moved"] as const;
  const searched = await searchEvents(access, { kinds, fromBlock }, out);
  const payments = new Map<Hex, PaymentEvent>();
  for (const event of searched.events) {
    if (event.kind === "paid") payments.set(event.key, event);
    if (event.kind === "unspent") payments.delete(event.key);
  }
  const claims = [...payments.values(), ...(await openHoldsAmong(searched.events, access))];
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
  // On another route each true payment would look forged, and a move would let it be paid again.
  const isOwnRoute =
    origin.sourceChainId === route.sourceChainId &&
    origin.source === route.source.toLowerCase() &&
    origin.sourceEvent === topic;
  if (!isOwnRoute)
    throw new CliError(
      `the guard pays for the topic ${origin.sourceEvent} of ${origin.source} on chain ${origin.sourceChainId}. The configuration names another source`,
    );
  const { signal } = new AbortController();
  const lookUp = (hash: Hex): Promise<FoundTransaction | null> =>
    findTransaction(source, hash, signal).catch((error: unknown) => {
      if (error instanceof Doubt) return null;
      throw error;
    });
  return async ({ transactionHash, ordinal, logHash }) => {
    const found = await lookUp(transactionHash);
    if (found === null || found.kind === "not final") return "unverified";
    if (found.kind === "unknown") return "missing";
    const log = found.logs[ordinal];
    if (log === undefined) return "invented";
    if (logHashOf(route, log) !== logHash) return "displacing";
    return found.block < origin.firstSourceBlock ? "replayed" : "true";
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
