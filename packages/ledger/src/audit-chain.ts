import { formatValue, recordKeyOf, type TxId, type Value } from "@quorate/core";
import type { AbortOptions, ContractEvents } from "@quorate/core/ports";
import type { AnchorEntry, AuditIndex } from "./audit-index.ts";
import type { Fold } from "./fold.ts";
import { LedgerError } from "./shard.ts";
import type { Period } from "./unexplained/gaps.ts";
import { judgeUnexplained, type RecordedEvent } from "./unexplained/records.ts";

/** The results of replaying a ledger, which are then compared with the chain. */
export interface Replayed {
  readonly fold: Fold;
  readonly index: AuditIndex;
  readonly anchors: readonly AnchorEntry[];
  readonly rootAt: (size: number) => Promise<string | null>;
  readonly certifiedMs: number;
  /**
   * The periods in which a contract record may lack a decision, because a gap in the ledger may
   * have lost it. They extend beyond the gaps themselves. Calling this may read the whole ledger
   * again.
   */
  readonly excusedPeriods: () => Promise<readonly Period[]>;
  readonly isCopy: boolean;
  readonly remark: (text: string) => void;
  /**
   * Adds a remark about a contract record to the audit's report. Unlike `remark`, it is exempt from
   * the limit on the number of remarks.
   */
  readonly nameRecord: (text: string) => void;
}

/**
 * A record on the chain has no decision in the ledger, but is recent enough that a later checkpoint
 * may contain one.
 */
export class RecentRecordError extends Error {
  override readonly name = "RecentRecordError";
  /** Contract records up to this block were due to have a decision in the ledger. */
  readonly throughBlock: bigint;

  constructor(message: string, throughBlock: bigint) {
    super(message);
    this.throughBlock = throughBlock;
  }
}

/**
 * Records on the chain have no decision, and only gaps excuse them. The writer declares a gap without
 * proof, so the audit can't tell a lost decision from a forged record.
 */
export class UnacceptedGapError extends Error {
  override readonly name = "UnacceptedGapError";
  readonly gaps: readonly string[];

  constructor(gaps: readonly string[]) {
    const flags = gaps.map((gap) => `--accept-gap ${gap}`).join(" ");
    super(
      `the contract has records without a decision. A gap in the ledger may have lost their decisions, or they may be forged. If the trustees confirm the outage and these records, give ${flags}`,
    );
    this.gaps = gaps;
  }
}

/**
 * Compares the contract's events with the ledger, in both directions. The chain advances while the
 * ledger is read, so a record that is newer than `before` needs no decision yet.
 * @param before the chain's newest block before the checkpoint was read
 * @throws LedgerError, with `isDamage` set if the only fault is an event that the endpoint did not
 * return
 */
export async function auditChain(
  {
    fold,
    index,
    anchors,
    rootAt,
    certifiedMs,
    excusedPeriods,
    isCopy,
    remark,
    nameRecord,
  }: Replayed,
  chain: ContractEvents,
  before: { readonly chainId: number; readonly block: bigint; readonly timeMs: number },
  options: AbortOptions & {
    readonly recordsThrough?: bigint | undefined;
    readonly acceptedGaps?: readonly string[] | undefined;
  },
): Promise<void> {
  const { shard, charters, charterSeqs } = fold.state;
  if (before.chainId !== shard.chainId)
    throw new Error(
      `the endpoint serves chain ${before.chainId}, but the ledger is for chain ${shard.chainId}`,
    );
  const end = { year: shard.year, entry: fold.size };
  const wrong = (message: string, at: LedgerError["at"]) =>
    new LedgerError({ invariant: "S1", message }, at);
  const { outcomes, votes, keys, delivered } = index;
  keys.clear();
  delivered.clear();
  for (const table of [outcomes, votes])
    for (const [txId] of table) keys.set(recordKeyOf(shard.clusterId, txId), txId);
  const isVoted = (txId: TxId, value: Value): boolean => {
    const same = votes.get(txId)?.filter((vote) => vote.value === value) ?? [];
    const byEpoch = [...Map.groupBy(same, ({ epoch }) => epoch)];
    return byEpoch.some(([epoch, all]) => all.length >= (charters.get(epoch)?.threshold ?? NaN));
  };
  const seen = new Set<string>();
  const unexplained: RecordedEvent[] = [];
  let [finalBlock, anchoredSize] = [-1n, 0];
  let [laterAnchor, laterCharter]: (string | undefined)[] = [];
  const newest = await chain.look(options);
  for await (const event of chain.read(shard.contract, newest.block, options)) {
    if (event.kind === "advanced") {
      seen.add(`charter ${event.fingerprint}`);
      if (event.epoch > charters.size && event.block <= before.block)
        laterCharter = `the ledger lacks charter ${event.epoch}: it is behind, or former trustees have signed it`;
    } else if (event.kind === "anchored") {
      const root = await rootAt(event.size);
      anchoredSize = event.size;
      if (root === null && event.block <= before.block)
        laterAnchor = `the contract has anchored ${event.size} entries: the audited checkpoint is older`;
      if (root !== null && root !== event.root)
        throw wrong(`the contract has anchored another history of ${event.size} entries`, null);
    } else {
      const txId = keys.get(event.key);
      const outcome = txId && outcomes.get(txId);
      if (txId === undefined || outcome === undefined || outcome.value === null) {
        // Accept a contract record without a decision entry if the ledger has enough votes for it.
        // A trustee can keep that entry out of the ledger, by deleting votes that are too old for
        // the writer to remember.
        if (txId && isVoted(txId, event.value)) delivered.set(txId, false);
        else unexplained.push(event);
        continue;
      }
      if (outcome.value !== event.value)
        throw wrong(`the contract holds ${formatValue(event.value)} for ${txId}`, outcome);
      if (outcome.status !== "CONFIRMED") continue;
      if (event.kind === "recorded") finalBlock = event.block;
      const isNamed = (outcome.submission ?? event.txHash) === event.txHash;
      delivered.set(txId, isNamed || delivered.get(txId) === true);
    }
  }
  if (!seen.has(`charter ${shard.charter}`))
    throw new Error(
      `the endpoint shows no deployment of ${shard.contract}: it lacks old events, or the first block to read is too late`,
    );
  if (laterAnchor && !isCopy) throw wrong(laterAnchor, end);
  for (const later of [laterAnchor, laterCharter]) if (later) remark(later);
  const through = options.recordsThrough ?? before.block;
  const { acceptedGaps = [] } = options;
  const { finding, remarks, unacceptedGaps } = await judgeUnexplained(
    unexplained,
    {
      fold,
      certifiedMs,
      excusedPeriods,
      acceptedGaps,
      isCopy,
      finalBlock,
      through,
      nowMs: before.timeMs,
    },
    chain,
    options,
  );
  for (const text of remarks) nameRecord(text);
  if (finding?.verdict === "FAIL") throw wrong(finding.message, end);
  if (finding?.verdict === "PASS") remark(finding.message);
  const lacks = (message: string, at: LedgerError["at"]): Error =>
    newest.timeMs < certifiedMs
      ? new Error(`${message}, but its newest block is older than the checkpoint: try again`)
      : new LedgerError({ invariant: "S1", message }, at, true);
  for (const [i, { fingerprint }] of [...charters.values()].entries())
    if (!seen.has(`charter ${fingerprint}`))
      throw lacks("the chain has no such charter", { ...end, entry: charterSeqs[i] ?? 0 });
  for (const [txId, outcome] of outcomes)
    if (outcome.status === "CONFIRMED" && delivered.get(txId) === undefined)
      throw lacks(`the chain has no such delivery of ${txId}`, outcome);
    else if (outcome.status === "CONFIRMED" && delivered.get(txId) === false)
      remark(
        `entry ${outcome.entry} of shard ${outcome.year} names a wrong transaction for ${txId}`,
      );
  // Every checkpoint that the ledger lists as anchored must be on the chain. A later on-chain
  // checkpoint is enough, because it covers the earlier entries.
  for (const anchor of anchors)
    if (anchor.size > anchoredSize) throw lacks("the chain has no such anchor", anchor);
  if (laterCharter && !isCopy) throw new Error(laterCharter);
  if (finding?.verdict === "UNFINISHED") throw new RecentRecordError(finding.message, through);
  if (unacceptedGaps.length > 0) throw new UnacceptedGapError(unacceptedGaps);
  for (const [txId] of votes) {
    if (delivered.get(txId) === undefined) continue;
    const has = outcomes.get(txId) ? "an abort" : "no decision";
    remark(`the contract holds a value of ${txId} that has t votes, and the ledger has ${has}`);
  }
}
