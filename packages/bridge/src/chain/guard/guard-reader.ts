import { contractReaderOf, malformed } from "@quorate/evm";
import {
  type ContractFunctionArgs,
  type ContractFunctionName,
  type ContractFunctionReturnType,
  decodeFunctionResult,
  encodeFunctionData,
} from "viem";
import {
  type ContractAt,
  callAt,
  type LogState,
  readLogState,
  readViews,
} from "../consumer/consumer-views.ts";
import { checkedHex, type Hex, type ObservedLog } from "../consumer/ids.ts";
import { approvalGuardAbi, guardAbi } from "./guard.generated.ts";
import type { Allowance } from "./guard-calls.ts";

/**
 * One JSON-RPC request. `GuardReader` trusts the answer, so a caller with several endpoints must
 * compare their results itself.
 */
export type GuardRequest = (method: string, params: readonly unknown[]) => Promise<unknown>;

/** Use a block number to call several view functions on the same state. */
export type GuardBlock = number | "latest" | "safe" | "finalized";

/** A guard's immutable deployment settings. */
export interface GuardOrigin {
  readonly sourceChainId: number;
  readonly source: Hex;
  /** The event's first topic. */
  readonly sourceEvent: Hex;
  readonly firstSourceBlock: number;
  readonly deployedAtBlock: number;
}

export interface GuardStatus {
  readonly recorder: Hex;
  readonly clusterId: string;
  readonly moves: number;
  /**
   * The block of the guard's last move to a recorder. No pending hold is older. Like
   * `resumedAtBlock`, it starts as the deployment's block.
   */
  readonly movedAtBlock: number;
  readonly resumedAtBlock: number;
  readonly isPaused: boolean;
  readonly delaySeconds: number;
  readonly owner: Hex;
}

/** When the delay of a hold began and ends, in seconds since the Unix epoch. */
export interface HoldTimes {
  readonly since: number;
  readonly until: number;
}

const ABI = [...guardAbi, ...approvalGuardAbi] as const;
type Abi = typeof ABI;
type ViewName = ContractFunctionName<Abi, "view">;

/** The contract stores this number in one byte. */
const APPROVALS_REQUIRED_MAX = 255;

const lower = (address: Hex): Hex => checkedHex("an address", address);

/** Reads a `QuorateGuard`. Addresses are in lower case. Each method rejects if its request does. */
export class GuardReader {
  readonly address: Hex;
  readonly #request: GuardRequest;

  constructor(address: string, request: GuardRequest) {
    this.address = checkedHex("the guard's address", address, 20);
    this.#request = request;
  }

  /** Null if the address has no contract, or its contract is not a guard. */
  async origin(block: GuardBlock = "latest"): Promise<GuardOrigin | null> {
    const guard = this.#at(block);
    const [firstSourceBlock] = await readViews(guard, ["firstSourceBlock"]);
    if (!firstSourceBlock) return null;
    const [[sourceChainId, source, sourceEvent], deployedAtBlock] = await Promise.all([
      readViews(guard, ["sourceChainId", "source", "sourceEvent"]),
      this.#view("deployedAtBlock", [], block),
    ]);
    if (!sourceChainId || !source || !sourceEvent) throw this.#noGuard();
    return {
      sourceChainId: Number(sourceChainId),
      source: checkedHex("source", source),
      sourceEvent: checkedHex("sourceEvent", sourceEvent),
      firstSourceBlock: Number(firstSourceBlock),
      deployedAtBlock: Number(deployedAtBlock),
    };
  }

  async status(block: GuardBlock = "latest"): Promise<GuardStatus> {
    const [recorder, clusterId, moves, movedAt, resumedAt, isPaused, delaySeconds, owner] =
      await Promise.all([
        this.#view("recorder", [], block),
        this.#view("clusterId", [], block),
        this.#view("moves", [], block),
        this.#view("movedAtBlock", [], block),
        this.#view("resumedAtBlock", [], block),
        this.isPaused(block),
        this.delaySeconds(block),
        this.#view("owner", [], block),
      ]);
    return {
      recorder: lower(recorder),
      clusterId,
      moves,
      movedAtBlock: Number(movedAt),
      resumedAtBlock: Number(resumedAt),
      isPaused,
      delaySeconds,
      owner: lower(owner),
    };
  }

  isPaused(block: GuardBlock = "latest"): Promise<boolean> {
    return this.#view("paused", [], block);
  }

  delaySeconds(block: GuardBlock = "latest"): Promise<number> {
    return this.#view("delaySeconds", [], block);
  }

  /** When the last pause ended, in seconds since the Unix epoch. Zero before the first. */
  async resumedAt(block: GuardBlock = "latest"): Promise<number> {
    return Number(await this.#view("resumedAt", [], block));
  }

  async stateOf(log: ObservedLog, block: GuardBlock = "latest"): Promise<LogState> {
    const state = await readLogState(this.#at(block), log);
    if (state === null) throw this.#noGuard();
    return state;
  }

  /**
   * When a deposit's hold began and ends. Null if the deposit was never held, or its hold was paid,
   * cancelled, or dropped by a move to another recorder.
   */
  async holdOf(logHash: Hex, block: GuardBlock = "latest"): Promise<HoldTimes | null> {
    const [since, until] = await this.#view("holdOf", [logHash], block);
    return until === 0n ? null : { since: Number(since), until: Number(until) };
  }

  /**
   * The hash of the deposit that the guard paid under a key. Null if nothing is paid under that
   * key.
   */
  async paidHashOf(key: Hex, block: GuardBlock = "latest"): Promise<Hex | null> {
    const hash = await this.#view("paidHashOf", [key], block);
    return BigInt(hash) === 0n ? null : hash;
  }

  isArmed(account: string, block: GuardBlock = "latest"): Promise<boolean> {
    return this.#view("isArmed", [checkedHex("account", account, 20)], block);
  }

  async guardianAddresses(block: GuardBlock = "latest"): Promise<Hex[]> {
    return (await this.#view("guardians", [], block)).map(lower);
  }

  async guardians(block: GuardBlock = "latest"): Promise<{ address: Hex; isArmed: boolean }[]> {
    const addresses = await this.guardianAddresses(block);
    return await Promise.all(
      addresses.map(async (address) => ({ address, isArmed: await this.isArmed(address, block) })),
    );
  }

  async allowances(block: GuardBlock = "latest"): Promise<(Allowance & { available: bigint })[]> {
    const assets = (await this.#view("assets", [], block)).map(lower);
    return await Promise.all(
      assets.map(async (asset) => {
        const [capacity, refillSeconds, available] = await this.#view(
          "allowanceOf",
          [asset],
          block,
        );
        return { asset, capacity, refillSeconds, available };
      }),
    );
  }

  /**
   * The Unix time from which an announced call may be executed. Null if it was executed or revoked,
   * or has expired.
   */
  async readyAtOf(callHash: Hex, block: GuardBlock = "latest"): Promise<number | null> {
    const readyAt = await this.#view("readyAtOf", [callHash], block);
    return readyAt === 0n ? null : Number(readyAt);
  }

  /**
   * How many guardians must approve a hold. Null for a basic guard, which lacks this view function.
   *
   * An endpoint that has lost its state also returns nothing. So before returning null, this checks
   * that a function common to all guards succeeds, and that a second approval function is missing
   * too.
   */
  async approvalsRequired(block: GuardBlock = "latest"): Promise<number | null> {
    const required = await this.#optionalView("approvalsRequired", [], block);
    if (required !== null) {
      if (required >= 1 && required <= APPROVALS_REQUIRED_MAX) return required;
      throw malformed(`has the impossible result ${required} for approvalsRequired()`);
    }
    await this.delaySeconds(block);
    if ((await this.#optionalView("paidAndHeldCount", [], block)) === null) return null;
    throw malformed(
      "has no result for approvalsRequired(), although the contract is an approval guard",
    );
  }

  /**
   * The guardians that have approved a hold of an approval guard. Empty if the deposit is not held.
   */
  async approversOf(logHash: Hex, block: GuardBlock = "latest"): Promise<Hex[]> {
    return (await this.#view("approversOf", [logHash], block)).map(lower);
  }

  /** The number of `Paid` and `Held` events that an approval guard has emitted. */
  async paidAndHeldCount(block: GuardBlock = "latest"): Promise<number> {
    return Number(await this.#view("paidAndHeldCount", [], block));
  }

  /** The deposit's hash with which the guard's owner called `settle` for this key, or null. */
  async settledHashOf(key: Hex, block: GuardBlock = "latest"): Promise<Hex | null> {
    const hash = await this.#view("settledHashOf", [key], block);
    return BigInt(hash) === 0n ? null : hash;
  }

  async #view<Name extends ViewName>(
    functionName: Name,
    args: ContractFunctionArgs<Abi, "view", Name>,
    block: GuardBlock,
  ): Promise<ContractFunctionReturnType<Abi, "view", Name>> {
    const result = await this.#optionalView(functionName, args, block);
    if (result === null) throw this.#noGuard();
    return result;
  }

  /** Null if the call reverts or returns nothing. */
  async #optionalView<Name extends ViewName>(
    functionName: Name,
    args: ContractFunctionArgs<Abi, "view", Name>,
    block: GuardBlock,
  ): Promise<ContractFunctionReturnType<Abi, "view", Name> | null> {
    // viem's types can't follow a function's name through a type parameter.
    const call = { abi: ABI, functionName, args };
    const data = await callAt(this.#at(block), encodeFunctionData(call as never));
    if (data === "0x") return null;
    try {
      return decodeFunctionResult({ ...call, data } as never) as never;
    } catch (error) {
      throw malformed(`has a bad result of ${functionName}`, error);
    }
  }

  #at(block: GuardBlock): ContractAt {
    return { read: contractReaderOf(this.#request), address: this.address, block };
  }

  #noGuard(): Error {
    return malformed(`shows no guard at ${this.address}`);
  }
}
