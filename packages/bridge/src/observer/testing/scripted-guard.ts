import { keccak256 } from "@quorate/core";
import type { Hex } from "@quorate/core/ports";
import { callHashOf } from "../../chain/guard/guard-calls.ts";
import { NOTICE_TOPICS, PAYMENT_TOPICS } from "../../chain/guard/guard-events.ts";
import type { Claim } from "../../deposits/rules/verdict.ts";
import {
  type RawLog,
  type ScriptedChain,
  TOPIC,
  VAULT,
  word,
} from "../../deposits/testing/entry.ts";
import { ROUTE } from "./stage.ts";

export type GuardAction =
  | {
      readonly kind: "paid" | "held" | "cancelled" | "settled";
      readonly claim: Claim;
      readonly amount?: number;
    }
  | {
      readonly kind: "approved";
      readonly by: string;
      readonly logHashes: readonly Hex[];
      readonly sent?: Hex;
    }
  /** It voids all approvals. */
  | { readonly kind: "guardiansSet" }
  /** With an account it has an event. Without one it concerns each guardian. `sent` is a transaction's hash. */
  | {
      readonly kind: "paused" | "resumed" | "rearmed" | "reverted";
      readonly by?: string;
      readonly sent?: Hex;
    }
  | { readonly kind: "announced" | "revoked"; readonly call: Hex };

const selectors = new Map<string, string>();

function selectorOf(signature: string): string {
  const selector =
    selectors.get(signature) ??
    `0x${Buffer.from(keccak256(Buffer.from(signature))).toString("hex", 0, 4)}`;
  selectors.set(signature, selector);
  return selector;
}

const [PAUSED = "0x", RESUMED = "0x", ANNOUNCED = "0x"] = NOTICE_TOPICS;
const padded = (hex: string): string => hex.slice(2).padStart(64, "0");
const addressList = (addresses: readonly string[]): string =>
  word(32) + [word(addresses.length), ...addresses].map(padded).join("");

/** A guard's events and views on a scripted chain whose `final` is its newest block. */
export class ScriptedGuard {
  readonly chain: ScriptedChain;
  deployedAtBlock = 0;
  firstSourceBlock = 0;
  delaySeconds = 86_400;
  /** Null makes it a basic guard. */
  approvalsRequired: number | null = null;
  /** In lower case. Only these accounts can approve. */
  guardians: readonly string[] = [];
  /** Accounts that are no guardians. */
  readonly strangers = new Set<string>();
  #actions: (GuardAction & { readonly block: number })[] = [];
  readonly #blocks: { readonly fork: number; readonly seconds: number }[];
  readonly #nowSeconds: () => number;
  #forks = 0;
  #transactions = 0;

  constructor(nowMs: () => number) {
    this.#nowSeconds = () => Math.floor(nowMs() / 1_000);
    this.#blocks = [{ fork: 0, seconds: this.#nowSeconds() }];
    this.chain = {
      final: 0,
      fork: 0,
      logs: [],
      others: 0,
      isSaturated: false,
      forkOf: (block) => this.#blocks[block]?.fork ?? 0,
      timeOf: (block) => this.timeOf(block),
    };
  }

  get isPaused(): boolean {
    return this.#last(this.chain.final, "paused", "resumed")?.kind === "paused";
  }

  get actions(): readonly (GuardAction & { readonly block: number })[] {
    return this.#actions;
  }

  isArmed(account: string, block = this.chain.final): boolean {
    const last = this.#actions.findLast(
      (one) =>
        one.block <= block &&
        (one.kind === "paused" || one.kind === "rearmed") &&
        (one.by ?? account) === account,
    );
    return last?.kind !== "paused" && !this.strangers.has(account);
  }

  /** Empty if the log is not held. */
  approversOf(logHash: string, block = this.chain.final): readonly string[] {
    const approvers = new Set<string>();
    let isHeld = false;
    for (const action of this.#actions) {
      if (action.block > block) break;
      if (action.kind === "guardiansSet") approvers.clear();
      if ("claim" in action && action.claim.logHash === logHash) {
        isHeld = action.kind === "held";
        approvers.clear();
      }
      if (isHeld && action.kind === "approved" && action.logHashes.includes(logHash as Hex))
        approvers.add(action.by.toLowerCase());
    }
    return this.guardians.filter((guardian) => approvers.has(guardian));
  }

  /** Makes one block with these actions. @returns its number */
  mine(...actions: readonly GuardAction[]): number {
    const block = ++this.chain.final;
    const seconds = Math.max(this.#nowSeconds(), this.timeOf(block - 1) + 1);
    this.#blocks[block] = { fork: this.#forks, seconds };
    for (const action of actions) {
      this.#actions.push({ ...action, block });
      if (action.kind === "paid" || action.kind === "held")
        this.chain.logs.push(this.eventOf(action.kind, action.claim, block, action.amount));
      else this.chain.logs.push(...this.#noticeOf(action, block));
    }
    return block;
  }

  /** Replaces the blocks from this one on by empty ones. @returns their actions */
  reorg(from: number): readonly GuardAction[] {
    const { chain } = this;
    const newest = chain.final;
    const undone = this.#actions.filter(({ block }) => block >= from);
    this.#actions = this.#actions.filter(({ block }) => block < from);
    chain.logs = chain.logs.filter(({ blockNumber }) => blockNumber < from);
    chain.final = from - 1;
    this.#forks++;
    while (chain.final < newest) this.mine();
    return undone;
  }

  eventOf(kind: "paid" | "held", claim: Claim, blockNumber: number, amount = 25): RawLog {
    const words = [word(claim.ordinal), claim.logHash, word(0), word(7), word(amount)];
    return {
      address: ROUTE.consumer,
      topics: [PAYMENT_TOPICS[kind === "paid" ? 0 : 1] ?? "0x", claim.key, claim.transactionHash],
      data: `0x${words.map((one) => one.slice(2)).join("")}`,
      blockNumber,
      transactionHash: word(++this.#transactions),
      logIndex: 0,
    };
  }

  /** Answers `eth_call` at a block. */
  readonly view = (data: string, block: number): string => {
    const argument = `0x${data.slice(10)}`;
    const resumed = this.#last(block, "resumed");
    const resumedAt = resumed ? this.timeOf(resumed.block) : 0;
    const newest = (matches: (kind: string, claim: Claim) => boolean) =>
      this.#actions.findLast(
        (one) => one.block <= block && "claim" in one && matches(one.kind, one.claim),
      );
    const views: Record<string, () => string> = {
      ...this.#approvalViews(argument, block),
      "guardians()": () => addressList(this.guardians),
      "firstSourceBlock()": () => word(this.firstSourceBlock),
      "deployedAtBlock()": () => word(this.deployedAtBlock),
      "sourceChainId()": () => word(ROUTE.sourceChainId),
      "source()": () => `0x${VAULT.slice(2).padStart(64, "0")}`,
      "sourceEvent()": () => TOPIC,
      "paused()": () => word(Number(this.#last(block, "paused", "resumed")?.kind === "paused")),
      "delaySeconds()": () => word(this.delaySeconds),
      "resumedAt()": () => word(resumedAt),
      "isArmed(address)": () => word(Number(this.isArmed(`0x${data.slice(-40)}`, block))),
      "readyAtOf(bytes32)": () => {
        const last = this.#actions.findLast(
          (one) => one.block <= block && "call" in one && callHashOf(one.call) === argument,
        );
        return word(last?.kind === "announced" ? this.timeOf(last.block) + this.delaySeconds : 0);
      },
      "paidHashOf(bytes32)": () => {
        const paid = newest((kind, { key }) => kind === "paid" && key === argument);
        return paid && "claim" in paid ? paid.claim.logHash : word(0);
      },
      "holdOf(bytes32)": () => {
        const hold = newest((_, { logHash }) => logHash === argument);
        const since = hold?.kind === "held" ? Math.max(this.timeOf(hold.block), resumedAt) : 0;
        return word(since) + word(since && since + this.delaySeconds).slice(2);
      },
    };
    const name = Object.keys(views).find((signature) => data.startsWith(selectorOf(signature)));
    return views[name ?? ""]?.() ?? "0x";
  };

  #approvalViews(argument: string, block: number): Record<string, () => string> {
    const required = this.approvalsRequired;
    if (required === null) return {};
    const claimsOf = (...kinds: readonly GuardAction["kind"][]): Claim[] =>
      this.#actions.flatMap((one) =>
        one.block <= block && "claim" in one && kinds.includes(one.kind) ? [one.claim] : [],
      );
    return {
      "approvalsRequired()": () => word(required),
      "approversOf(bytes32)": () => addressList(this.approversOf(argument, block)),
      "paidAndHeldCount()": () => word(claimsOf("paid", "held").length),
      "settledHashOf(bytes32)": () =>
        claimsOf("settled").find(({ key }) => key === argument)?.logHash ?? word(0),
    };
  }

  #noticeOf(action: GuardAction, blockNumber: number): RawLog[] {
    const logOf = (topics: Hex[], data: string, sent?: Hex): RawLog[] => {
      const transactionHash = sent ?? word(++this.#transactions);
      return [
        {
          address: ROUTE.consumer,
          topics,
          data: `0x${data}`,
          blockNumber,
          transactionHash,
          logIndex: 0,
        },
      ];
    };
    if (action.kind === "announced") {
      const bytes = action.call.slice(2);
      const head = [64, 0, bytes.length / 2].map((figure) => padded(word(figure))).join("");
      return logOf(
        [ANNOUNCED, callHashOf(action.call)],
        head + bytes.padEnd(64 * Math.ceil(bytes.length / 64), "0"),
      );
    }
    if (!("by" in action) || action.by === undefined || action.kind === "rearmed") return [];
    // The provider model knows a transaction by its logs. Nothing reads this one's topic.
    const topic = { paused: PAUSED, resumed: RESUMED, reverted: word(0), approved: word(0) }[
      action.kind
    ];
    return logOf([topic], padded(action.by), action.sent);
  }

  #last(upTo: number, ...kinds: readonly GuardAction["kind"][]) {
    return this.#actions.findLast(({ block, kind }) => block <= upTo && kinds.includes(kind));
  }

  /** In seconds since the Unix epoch. */
  timeOf(block: number): number {
    return this.#blocks[block]?.seconds ?? 0;
  }
}
