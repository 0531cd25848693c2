import {
  blocksDeposit,
  type CheckVerdict,
  type Comparison,
  compareWithSource,
  type Finding,
  formatAmount,
  isClean,
} from "@quorate/bridge/deposits";
import { command } from "../../shell/command.ts";
import { table } from "../../shell/table.ts";
import type { Output } from "../../shell/terminal.ts";
import { forEachRoute } from "./each-route.ts";
import { FROM_BLOCK, reporterOf } from "./guard-events.ts";
import {
  GUARD,
  type GuardAccess,
  openGuard,
  openSourceOf,
  refuseSoleProviders,
  SOURCE,
  TRUST,
  warnOfStalls,
} from "./route-access.ts";
import { assetOf, timeOf } from "./words.ts";

export const check = command({
  about: "compare the guard's payments and open holds with the source chain",
  inputs: { ...GUARD, ...SOURCE, ...TRUST, fromBlock: FROM_BLOCK },
  examples: [
    "quorate guard check --config observer.json --from-block 21000000",
    "quorate guard check --guard 0x… --rpc URL,URL --source-rpc URL,URL",
  ],
  notes: `It reads one receipt for each payment, so give --from-block on an old guard.
docs/bridge/theft.md explains the verdicts. Those of a theft that is over are listed apart: in JSON "isOld".
Exit code 0: all are true or old, 1: one is not, can't be verified, still displaces a deposit,
or may be hidden by the endpoints.`,
  run: ({ fromBlock, ...given }, out) =>
    forEachRoute(given, out, async (one, own) => {
      const access = await openGuard(one);
      refuseSoleProviders(access, "hide a theft", one);
      const found = await runComparison(access, { fromBlock }, own);
      own.answer(jsonOf(found), renderCheck(found, own));
      return isClean(found);
    }),
});

/** Compares the guard with its source, and prints the progress and each warning. */
export async function runComparison(
  access: GuardAccess,
  scope: { readonly fromBlock: number | undefined; readonly isOfPresentCluster?: boolean },
  out: Output,
): Promise<Comparison> {
  const source = openSourceOf(access, "all");
  const stall = await warnOfStalls(access, out);
  const found = await compareWithSource(access, source, { ...scope, stall }, reporterOf(out));
  if (found.unreadMoveBlock !== null)
    out.note(
      `The endpoints lack the state before the move of block ${found.unreadMoveBlock}. Everything before the move is treated as old, which is wrong if the recorder was ${access.status.recorder} then too.`,
    );
  return found;
}

interface CheckJson extends Pick<Comparison, "fromBlock" | "compared" | "incomplete"> {
  readonly findings: readonly (Omit<Finding, "timeSeconds"> & { readonly time: string | null })[];
}

const jsonOf = ({ fromBlock, compared, findings, incomplete }: Comparison): CheckJson => ({
  fromBlock,
  compared,
  findings: findings.map(({ timeSeconds, ...finding }) => ({
    ...finding,
    time: timeSeconds === null ? null : timeOf(timeSeconds),
  })),
  incomplete,
});

export function renderCheck(checked: Comparison, out: Output): string {
  const text = renderFindings(checked, out);
  if (checked.incomplete === null) return text;
  return `${text}\n${out.dataStyle.bad("This does not rule out a theft:")} ${checked.incomplete}`;
}

function renderFindings({ fromBlock, compared, findings }: Comparison, out: Output): string {
  const old = findings.filter(({ isOld }) => isOld);
  const recent = findings.filter(({ isOld }) => !isOld);
  const headings = [
    "VERDICT",
    "STATE",
    "TIME",
    "AMOUNT",
    "ASSET",
    "TO",
    "SOURCE TRANSACTION AND ORDINAL",
  ];
  const tableOf = (some: readonly Finding[]): string =>
    table(headings, some.map(rowOf), out.dataStyle.dim);
  const summary = `Of ${compared} payments and open holds since block ${fromBlock}, ${compared - findings.length} are true.`;
  const verdicts = new Set(recent.map(({ verdict }) => verdict));
  const legend = [...verdicts].map((verdict) => `${verdict}: ${MEANINGS[verdict]}`).join("\n");
  const explained = `${tableOf(recent)}\n\n${legend}`;
  if (old.length === 0) return recent.length === 0 ? summary : `${explained}\n\n${summary}`;
  const isDisplacing = old.some(blocksDeposit);
  return [
    `Old, from before the owner moved or resumed the guard:\n${tableOf(old)}`,
    ...(isDisplacing
      ? ["A deposit is still displaced: move the guard again to the same cluster."]
      : []),
    ...(recent.length === 0 ? [] : [`${out.dataStyle.bad("New:")}\n${explained}`]),
    `${summary} Of the others, ${old.length} are old and ${recent.length} are new.`,
  ].join("\n\n");
}

const MEANINGS: Readonly<Record<CheckVerdict, string>> = {
  true: "the source has this log",
  invented: "a forgery. The transaction has no such log",
  displacing: "a forgery. The true log has other content",
  replayed: "a true log from before the guard's first source block, which it must not pay",
  late: "a true log after source.endBlock, which the guard must not pay",
  missing:
    "no endpoint has the transaction. It is a forgery, unless they have pruned it: ask an archive node with --source-rpc",
  unverified: "its block is not final, or the endpoints differ. Repeat the check",
};

const rowOf = (finding: Finding): readonly string[] => [
  finding.verdict,
  finding.kind,
  finding.timeSeconds === null ? `block ${finding.at.block}` : timeOf(finding.timeSeconds),
  formatAmount(finding.amount, finding),
  assetOf(finding.asset),
  finding.to,
  `${finding.transactionHash} ${finding.ordinal}`,
];
