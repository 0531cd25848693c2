import type { EvmAddress } from "@quorate/core";
import type { AbortOptions, ChainReceipt, Clock, Hex } from "@quorate/core/ports";
import type { Call, CallSender, Ending, Reserve } from "@quorate/evm";
import { guardCalls } from "../../../chain/guard/guard-calls.ts";
import { inCoins } from "../../../deposits/rules/amount.ts";
import { WATCH_LIMITS } from "../../limits.ts";
import { priceCall } from "./price-call.ts";

export type ApprovalOutcome =
  /** The transaction is mined, but not final. `costWei` is an upper bound of what its gas cost. */
  | {
      readonly kind: "approved";
      readonly logHashes: readonly Hex[];
      readonly transactionHash: string;
      readonly gasUsed: bigint;
      readonly costWei: bigint;
    }
  /** The transaction is mined and has cost gas, but has approved nothing. */
  | {
      readonly kind: "reverted";
      readonly logHashes: readonly Hex[];
      readonly gasUsed: bigint;
      readonly problem: string;
    }
  /** The transaction is not mined yet, or the account is reserved for a pause. */
  | { readonly kind: "pending" }
  | ApprovalProblem;

interface ApprovalProblem {
  /** `unfunded`: the approval would spend the balance that is reserved for pausing the guard. */
  readonly kind: "unfunded" | "failed";
  readonly problem: string;
}

interface Dependencies {
  /** Must be configured with `approvalPolicy`. */
  readonly sender: CallSender;
  readonly guard: EvmAddress;
  readonly guardian: EvmAddress;
  readonly readReserve: (options: AbortOptions) => Promise<Reserve>;
  readonly clock: Clock;
}

type Prepared = { readonly kind: "ready"; readonly call: Call; readonly gasLimit: bigint };

const POLL_MS = 1_000;
/**
 * A dummy log hash for estimating an approval's gas. The call succeeds without a real hold, because
 * the guard skips unknown hashes.
 */
const SAMPLE_HASH: Hex = `0x${"ff".repeat(32)}`;

/** Sends one guard's approvals, one batch at a time. Each method may reject with a ChainError or a SignerError. */
export class ApprovalSender {
  readonly #deps: Dependencies;
  #underWay: { readonly call: Call; readonly logHashes: readonly Hex[] } | null = null;
  /** The highest max fee of the batch under way, in wei per gas. */
  #offeredWei = 0n;

  constructor(dependencies: Dependencies) {
    this.#deps = dependencies;
  }

  /**
   * Resumes the pending batch of approvals, or sends a new batch from the start of `logHashes`. It
   * polls for the receipt for at most `waitMs`.
   */
  async send(
    logHashes: readonly Hex[],
    waitMs: number,
    options: AbortOptions,
  ): Promise<ApprovalOutcome> {
    const { sender, clock } = this.#deps;
    const untilMs = clock.monotonicMs() + waitMs;
    while ((logHashes.length > 0 || this.#isBusy()) && clock.monotonicMs() < untilMs) {
      const receipt = await this.#tend(options);
      if (receipt !== null) return this.#outcomeOf(receipt);
      // Don't send while a transaction from another sender occupies the next nonce, because it may
      // be a pause.
      const isNonceFree = !this.#isBusy() && !sender.isWaitingForStranger;
      const problem =
        isNonceFree && logHashes.length > 0 ? await this.#sendBatch(logHashes, options) : null;
      if (problem !== null) return problem;
      await clock.sleep(POLL_MS, options);
    }
    const { problem } = sender;
    return problem === null ? { kind: "pending" } : { kind: "failed", problem };
  }

  /** Why the account can't send one approval. Null if it can. */
  async probe(options: AbortOptions): Promise<string | null> {
    const prepared = await this.#prepare([SAMPLE_HASH], options);
    return prepared.kind === "ready" ? null : prepared.problem;
  }

  #isBusy(): boolean {
    return this.#underWay !== null && this.#deps.sender.isUnderWay(this.#underWay.call);
  }

  async #tend(options: AbortOptions): Promise<ChainReceipt | null> {
    const { sender } = this.#deps;
    const offer = sender.oldest && sender.offerAt(sender.oldest.nonce);
    this.#offeredWei = offer?.maxFeePerGasWei ?? this.#offeredWei;
    const endings: Ending[] = [];
    await sender.tend((ending) => endings.push(ending), options);
    return endings[0]?.receipt ?? null;
  }

  #outcomeOf({ hash, status, gasUsed }: ChainReceipt): ApprovalOutcome {
    const logHashes = this.#underWay?.logHashes ?? [];
    if (status !== "success")
      return { kind: "reverted", logHashes, gasUsed, problem: `transaction ${hash} has reverted` };
    return {
      kind: "approved",
      logHashes,
      transactionHash: hash,
      gasUsed,
      costWei: gasUsed * this.#offeredWei,
    };
  }

  /**
   * Sends a batch of approvals. The batch is halved until it fits the gas limit, and its cost
   * leaves enough balance for pausing the guard.
   */
  async #sendBatch(wanted: readonly Hex[], options: AbortOptions): Promise<ApprovalProblem | null> {
    const { approvalsPerBatchMax, approvalBatchGasMax } = WATCH_LIMITS;
    for (let size = Math.min(wanted.length, approvalsPerBatchMax); ; size = Math.floor(size / 2)) {
      const logHashes = wanted.slice(0, size);
      const prepared = await this.#prepare(logHashes, options);
      const isTooLarge =
        prepared.kind === "ready"
          ? prepared.gasLimit > approvalBatchGasMax
          : prepared.kind === "unfunded";
      if (isTooLarge && size > 1) continue;
      if (prepared.kind !== "ready") return prepared;
      this.#underWay = { call: prepared.call, logHashes };
      await this.#deps.sender.send(prepared.call, prepared.gasLimit, options);
      return null;
    }
  }

  async #prepare(
    logHashes: readonly Hex[],
    options: AbortOptions,
  ): Promise<Prepared | ApprovalProblem> {
    const { sender, guard, guardian, readReserve } = this.#deps;
    const call = { to: guard, data: guardCalls.approveHolds(logHashes) };
    const [price, reserve] = await Promise.all([
      priceCall(sender, call, options),
      readReserve(options),
    ]);
    const { gasLimit, balanceWei, costWei, aboveCap } = price;
    if (aboveCap !== null) return { kind: "failed", problem: aboveCap };
    if (balanceWei >= costWei + reserve.wei) return { kind: "ready", call, gasLimit };
    const problem = `${guardian} has ${inCoins(balanceWei)}. An approval may need ${inCoins(costWei)}, and ${inCoins(reserve.wei)} is reserved for pausing. Fund it`;
    return { kind: "unfunded", problem };
  }
}
