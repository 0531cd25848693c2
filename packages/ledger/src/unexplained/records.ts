// How an audit judges records in the contract that have no decision in the ledger.

import type { AbortOptions, ContractEvent, ContractEvents } from "@quorate/core/ports";
import type { Fold } from "../fold.ts";
import type { Period } from "./gaps.ts";

export type RecordedEvent = Extract<ContractEvent, { readonly key: string }>;

/** What an audit knows of the ledger and the chain. */
export interface Circumstances {
  readonly fold: Fold;
  readonly certifiedMs: number;
  /**
   * The periods in which a contract record may lack a decision, because a gap in the ledger may
   * have lost it. They extend beyond the gaps themselves.
   */
  readonly excusedPeriods: () => Promise<readonly Period[]>;
  /** The gaps that the auditor accepts as the cause of missing decisions. */
  readonly acceptedGaps: readonly string[];
  readonly isCopy: boolean;
  /** The block of the newest record that the ledger lists as final. */
  readonly finalBlock: bigint;
  /** Contract records after this block need no decision in the ledger yet. */
  readonly through: bigint;
  /** The current time, taken from the chain's newest block. */
  readonly nowMs: number;
}

/**
 * The verdict on a contract record that has no decision. If the verdict is PASS, the message is
 * only a remark in the report.
 */
interface Finding {
  readonly verdict: "PASS" | "FAIL" | "UNFINISHED";
  readonly message: string;
}

interface Judgement {
  readonly finding: Finding | null;
  readonly remarks: readonly string[];
  /** The gaps that alone excuse a record, and that the auditor has not accepted. */
  readonly unacceptedGaps: readonly string[];
}

type Origin = Awaited<ReturnType<ContractEvents["originOf"]>>;
type OriginOf = (record: RecordedEvent) => Promise<Origin>;

/**
 * Maximum age of a record without a decision before the audit fails. A decision precedes its
 * record, and a healthy ledger certifies it within seconds.
 */
const DECISION_MINUTES_MAX = 15;
/**
 * Maximum records whose signers are looked up, at three requests each. Further records are listed
 * without signers.
 */
const SIGNERS_READ_MAX = 100;

/**
 * Evaluates the contract records that have no decision in the ledger. The verdict comes from the
 * oldest record that no gap in the ledger excuses (see `excusedPeriods`). The remarks list the
 * excused records, and the remaining ones unless the verdict is PASS.
 * @param records in chain order
 */
export async function judgeUnexplained(
  records: readonly RecordedEvent[],
  circumstances: Circumstances,
  chain: ContractEvents,
  options: AbortOptions,
): Promise<Judgement> {
  const { fold, finalBlock, through, acceptedGaps } = circumstances;
  const origins = new Map<RecordedEvent, Origin>();
  const originOf: OriginOf = async (record) => {
    const origin =
      origins.get(record) ?? (await chain.originOf(fold.state.shard.contract, record, options));
    origins.set(record, origin);
    return origin;
  };
  const isDue = ({ block }: RecordedEvent): boolean => block <= through || block < finalBlock;
  const due = records.filter(isDue);
  const periods = due.length === 0 ? [] : await circumstances.excusedPeriods();
  const isAccepted = ({ gap }: Period): boolean => acceptedGaps.includes(gap);
  const acceptedFirst = periods.toSorted((a, b) => Number(isAccepted(b)) - Number(isAccepted(a)));
  const excused = await madeWithin(acceptedFirst, due, originOf);
  const remarks = Array.from(
    excused,
    ([record, gap]) => `no decision explains ${nameOf(record)}: a gap may have lost it (${gap})`,
  );
  const unacceptedGaps = [...new Set(excused.values()).difference(new Set(acceptedGaps))];
  const [oldest, ...others] = records.filter((record) => !excused.has(record));
  if (oldest === undefined) return { finding: null, remarks, unacceptedGaps };
  const finding = isDue(oldest)
    ? judgeOldest(oldest, await originOf(oldest), circumstances)
    : passesAsLater(oldest);
  if (finding.verdict === "PASS") return { finding, remarks, unacceptedGaps };
  for (const [i, record] of others.entries()) {
    const signers = i < SIGNERS_READ_MAX ? `, ${signedBy(await originOf(record), fold)}` : "";
    const excuse = isDue(record) ? "" : ": it is so new that a later checkpoint may have one";
    remarks.push(`no decision explains ${nameOf(record)}${signers}${excuse}`);
  }
  return { finding, remarks, unacceptedGaps };
}

/**
 * The records that were made within any of the periods, each with the first such period's gap. Uses
 * binary search, because a gap may have lost a million decisions.
 */
async function madeWithin(
  periods: readonly Period[],
  records: readonly RecordedEvent[],
  originOf: OriginOf,
): Promise<ReadonlyMap<RecordedEvent, string>> {
  /** Counts the records made up to `timeMs`. */
  const countUpTo = async (timeMs: number): Promise<number> => {
    let low = 0;
    let high = records.length;
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      const record = records[middle];
      if (record === undefined || (await originOf(record)).timeMs > timeMs) high = middle;
      else low = middle + 1;
    }
    return low;
  };
  const within = new Map<RecordedEvent, string>();
  for (const { gap, fromMs, untilMs } of periods) {
    const first = await countUpTo(fromMs);
    for (const record of records.slice(first, await countUpTo(untilMs)))
      if (!within.has(record)) within.set(record, gap);
  }
  return within;
}

const passesAsLater = ({ block }: RecordedEvent): Finding => ({
  verdict: "PASS",
  message: `the contract has records from block ${block} on that this checkpoint lacks`,
});

function judgeOldest(
  record: RecordedEvent,
  origin: Origin,
  { fold, certifiedMs, isCopy, finalBlock, nowMs }: Circumstances,
): Finding {
  const isOvertaken = record.block < finalBlock;
  // For a saved copy of the ledger, measure the record's age at the copy's checkpoint. For a live
  // server use the current time, because an idle ledger is up to date despite its old checkpoint.
  const ageMs = (isCopy ? certifiedMs : nowMs) - origin.timeMs;
  const isOverdue = isOvertaken || ageMs > DECISION_MINUTES_MAX * 60_000;
  if (isCopy && !isOverdue) return passesAsLater(record);
  const named = `${nameOf(record)}, ${signedBy(origin, fold)}`;
  if (!isOverdue) {
    const when = `the audit fails once that record is ${DECISION_MINUTES_MAX} minutes old`;
    return {
      verdict: "UNFINISHED",
      message: `the ledger has no decision yet for ${named}: try again later; ${when}`,
    };
  }
  const mayBeBehind = !isOvertaken && certifiedMs < origin.timeMs;
  const doubt = mayBeBehind
    ? ". The checkpoint is older: ask another server, if this one is behind"
    : "";
  return { verdict: "FAIL", message: `no decision explains ${named}${doubt}` };
}

const nameOf = ({ key, txHash }: RecordedEvent): string => `the record ${key} of ${txHash}`;

function signedBy({ signers }: Origin, fold: Fold): string {
  if (signers.length === 0) return "whose signatures only a trace of that transaction shows";
  const trustees = [...fold.state.charters.values()].flatMap((charter) => charter.trustees);
  const names = signers.map((address) => {
    const owner = trustees.findLast(
      ({ evmAddress }) => evmAddress.toLowerCase() === address.toLowerCase(),
    );
    return `${owner?.nodeId ?? "a key of no known charter"} (${address})`;
  });
  return `signed by ${names.join(", ")}`;
}
