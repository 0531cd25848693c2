// Simulates one deposit and its payment with eth_simulateV1, so nothing is sent. The source and the
// consumer run their real code, and mock contracts ("stand-ins") replace the tokens and the
// recorder. Each function rejects with a ChainError if too few endpoints support that method.

import { isRecord } from "@quorate/core";
import type { Hex } from "@quorate/core/ports";
import { type AgreedChain, describeRevert, malformed, parseHex, readAgreed } from "@quorate/evm";
import {
  concatHex,
  encodeAbiParameters,
  encodeFunctionData,
  getContractAddress,
  maxUint128,
  numberToHex,
  parseAbi,
  parseAbiParameters,
  toEventSelector,
  toFunctionSelector,
} from "viem";
import { interoperableAddressOf } from "../adapters/installation/gateway.ts";
import { encodeWords, type Word } from "../adapters/views.ts";
import { encodePresentation } from "../consumer/consumer-state.ts";
import { FIRST_ATTEMPT, logHashOf, type ObservedLog, type Route } from "../consumer/ids.ts";
import { guardCalls, NATIVE_ASSET } from "../guard/guard-calls.ts";
import { readPayment } from "../guard/guard-events.ts";
import {
  creatorStandInCode,
  recorderStandInCode,
  tokenStandInCode,
} from "./stand-ins.generated.ts";

/** A token, or `NATIVE_ASSET`. */
export interface TrialAsset {
  readonly address: string;
  readonly decimals: number;
}

export interface TrialPayment {
  readonly kind: "paid";
  readonly asset: string;
  readonly amount: bigint;
  /** True if the called contract was seen to pay from its own balance. */
  readonly isFromBalance: boolean;
}

/** The guard held a payment for the recipient, and did not make it after the delay either. */
export interface TrialHold {
  readonly kind: "held";
  readonly asset: string;
  readonly amount: bigint;
}

export interface TrialRevert {
  readonly kind: "reverted";
  readonly reason: string;
  /**
   * False if the call might succeed with more funds, at a later time, or with another caller,
   * recipient or amount.
   */
  readonly isPermanent: boolean;
}

/** Null if the call succeeds, but pays in an unknown way or not at all. */
export type TrialOutcome = TrialPayment | TrialRevert | null;

/** A payment that moved more of an asset than the guard has charged to its allowance. */
export interface Overpayment {
  readonly asset: string;
  /** The amount of this asset in the guard's `Paid` event. Zero if the event names another asset. */
  readonly named: bigint;
  readonly moved: bigint;
}

export interface PaymentTrialResult {
  readonly outcome: TrialOutcome | TrialHold;
  readonly overpayment: Overpayment | null;
}

export interface DeliveryTrial {
  readonly gateway: string;
  readonly bridge: string;
  readonly sourceChainId: number;
  readonly remoteBridge: string;
  /** The bridge's token. */
  readonly token: TrialAsset;
  readonly amount: bigint;
}

export interface PaymentTrial {
  readonly route: Omit<Route, "consumer">;
  /** A deployed consumer, or the data of the transaction that would deploy it. */
  readonly consumer: { readonly address: string } | { readonly creationData: Hex };
  readonly recorder: string;
  /** The consumer's function that takes a deposit's event log. */
  readonly functionName: string;
  /** The assets that the consumer may pay. */
  readonly assets: readonly TrialAsset[];
  readonly delaySeconds: number;
  /** They all approve the payment, in case a guard holds it. */
  readonly guardians: readonly string[];
}

interface Transfer {
  readonly asset: string;
  /** Both accounts are padded to 32 bytes, as in a log's topics. */
  readonly from: Hex;
  readonly to: Hex;
  readonly amount: bigint;
}

interface SimulatedLog {
  readonly address: Hex;
  readonly topics: readonly Hex[];
  readonly data: Hex;
}

interface SimulatedCall {
  readonly logs: readonly SimulatedLog[];
  /** Null unless the call has reverted. */
  readonly revertData: Hex | null;
}

/** Arbitrary accounts, whose keys are not known. */
const SENDER = "0x7e57000000000000000000000000000000000001";
const RECIPIENT = "0x7e57000000000000000000000000000000000002";
const CREATOR = "0x7e57000000000000000000000000000000000003";
const PLENTY = numberToHex(maxUint128);
const TRANSFER_TOPIC = toEventSelector("Transfer(address,address,uint256)");
/**
 * A transfer of the native coin appears as a token's log: from the first address with
 * `traceTransfers`, and from the second since the Amsterdam fork (EIP-7708).
 */
const TRACED_EMITTER: Hex = `0x${"e".repeat(40)}`;
const PROTOCOL_EMITTER: Hex = `0x${"f".repeat(39)}e`;
/** Covers the time that passes between the read of the newest block and the simulation. */
const MARGIN_SECONDS = 3_600;
const NOT_SIMULATED = toFunctionSelector("NotSimulated()");
const WRONG_EVENT = toFunctionSelector("WrongEvent(bytes32)");
const PANIC = toFunctionSelector("Panic(uint256)");
/**
 * The panic for an arithmetic overflow or underflow. It is not treated as permanent, because it may
 * only mean that a fee exceeds the amount, or that a balance is too low.
 */
const ARITHMETIC_PANIC = concatHex([PANIC, encodeWords([0x11])]);
/**
 * Matches a token's revert reasons that are about a pause, a limit or the recipient, and not about
 * the right to mint.
 */
const NOT_THE_MINTER = /pause|exceed|limit|receiver|recipient/i;
const RECIPIENT_ABI = parseAbi(["function receiveMessage(bytes32, bytes, bytes)"]);

/**
 * Simulates a deposit of one whole token, and returns its event log. Null if the source contract
 * accepts none of the usual `deposit` calls.
 */
export async function simulateDeposit(
  chain: AgreedChain,
  { source, topic, asset }: { source: string; topic: Hex; asset: TrialAsset },
): Promise<ObservedLog | null> {
  if (asset.address === source) return null;
  const amount = 10n ** BigInt(asset.decimals);
  const callOf = (signature: string, ...args: readonly Word[]): object => ({
    from: SENDER,
    to: source,
    data: concatHex([toFunctionSelector(signature), encodeWords(args)]),
  });
  const candidates =
    asset.address === NATIVE_ASSET
      ? [{ ...callOf("deposit(address)", RECIPIENT), value: numberToHex(amount) }]
      : [
          callOf("deposit(address,uint256)", RECIPIENT, amount),
          callOf("deposit(uint256,address)", amount, RECIPIENT),
        ];
  const stateOverrides = { [SENDER]: { balance: PLENTY }, ...tokenOverrides([asset]) };
  for (const call of candidates) {
    const log = await simulate(chain, [{ stateOverrides, calls: [call] }], (calls) =>
      logsOf(calls).find(({ address, topics }) => address === source && topics[0] === topic),
    );
    if (log === null) continue;
    return { transactionHash: encodeWords([1]), ordinal: 0, topics: log.topics, data: log.data };
  }
  return null;
}

/**
 * Simulates submitting the event log from `simulateDeposit` to the consumer. Returns what the
 * recipient gets, and whether a guard gives away more than it counts.
 */
export async function simulatePayment(
  chain: AgreedChain,
  { route, consumer, recorder, functionName, assets, delaySeconds, guardians }: PaymentTrial,
  log: ObservedLog,
): Promise<PaymentTrialResult> {
  const isPlanned = "creationData" in consumer;
  const address = isPlanned
    ? getContractAddress({ from: CREATOR, nonce: 1n }).toLowerCase()
    : consumer.address;
  const creation = isPlanned ? [creationBlock(consumer.creationData)] : [];
  const logHash = logHashOf({ ...route, consumer: address }, log);
  const stateOverrides = {
    ...tokenOverrides(assets),
    [recorder]: standIn(recorderStandInCode, [logHash]),
    [address]: { balance: PLENTY },
  };
  const data = encodePresentation(functionName, log, FIRST_ATTEMPT);
  const presentation = { from: SENDER, to: address, data };
  // A guard may hold the payment, so the deposit is approved, and submitted again after the delay.
  const approval = { to: address, data: guardCalls.approveHolds([logHash]) };
  const approvals = guardians.map((from) => ({ ...approval, from }));
  const now = Number((await chain.head({})).timestampSeconds);
  const blockOverrides = { time: numberToHex(now + delaySeconds + MARGIN_SECONDS) };
  const blocks = [
    ...creation,
    { stateOverrides, calls: [presentation] },
    { blockOverrides, calls: [...approvals, presentation] },
  ];
  const simulated = await simulate<PaymentTrialResult>(chain, blocks, (all) => {
    const results = all.slice(creation.length);
    return {
      outcome: outcomeOf(results, address, assets.length > 0),
      overpayment: overpaymentIn(logsOf(results), address, assets),
    };
  });
  return simulated ?? { outcome: null, overpayment: null };
}

/** @param results begin with the first submission of the deposit */
function outcomeOf(
  results: readonly SimulatedCall[],
  consumer: string,
  areTokensReplaced: boolean,
): PaymentTrialResult["outcome"] {
  const logs = logsOf(results);
  const payment = paymentIn(logs, consumer);
  if (payment !== undefined) return payment;
  const event = lastGuardEventIn(logs, consumer);
  if (event?.kind === "held" && event.to === RECIPIENT)
    return { kind: "held", asset: event.asset, amount: event.amount };
  const revertData = results[0]?.revertData ?? null;
  if (revertData === null) return null;
  return revertOf(revertData, isUnreadableLog(revertData, areTokensReplaced));
}

/**
 * Compares a guard's `Paid` event with the transfers. Tokens that are not mocked are left out, because
 * they need not log what the guard receives: wrapping ether emits no `Transfer`.
 */
function overpaymentIn(
  logs: readonly SimulatedLog[],
  guard: string,
  mocked: readonly TrialAsset[],
): Overpayment | null {
  const event = lastGuardEventIn(logs, guard);
  if (event?.kind !== "paid") return null;
  const transfers = transfersIn(logs);
  const total = (asset: string, side: "from" | "to", account: string): bigint =>
    transfers
      .filter((one) => one.asset === asset && one[side] === encodeWords([account]))
      .reduce((sum, { amount }) => sum + amount, 0n);

  // A guard that mints sends nothing itself, so the recipient's gain counts too.
  const gained = total(event.asset, "to", RECIPIENT);
  if (gained > event.amount) return { asset: event.asset, named: event.amount, moved: gained };
  for (const asset of [event.asset, NATIVE_ASSET, ...mocked.map(({ address }) => address)]) {
    const named = asset === event.asset ? event.amount : 0n;
    const moved = total(asset, "from", guard) - total(asset, "to", guard);
    if (moved > named) return { asset, named, moved };
  }
  return null;
}

/**
 * Whether a revert shows that the consumer can't decode the log. Solidity reverts without data if
 * the log's data is too short. Some real tokens do the same for lack of funds, so that counts only
 * if the tokens are mocked. A consumer's custom errors prove nothing.
 */
function isUnreadableLog(revertData: Hex, areTokensReplaced: boolean): boolean {
  if (revertData === "0x") return areTokensReplaced;
  if (revertData.startsWith(PANIC)) return revertData !== ARITHMETIC_PANIC;
  return revertData.startsWith(WRONG_EVENT);
}

/**
 * Simulates the gateway delivering a transfer to its bridge contract. The real token is used, so a
 * missing right to mint shows up.
 */
export async function simulateDelivery(
  chain: AgreedChain,
  { gateway, bridge, sourceChainId, remoteBridge, token, amount }: DeliveryTrial,
): Promise<TrialOutcome> {
  const payload = encodeAbiParameters(parseAbiParameters("bytes, bytes, uint256"), [
    interoperableAddressOf(sourceChainId, SENDER),
    RECIPIENT,
    amount,
  ]);
  const data = encodeFunctionData({
    abi: RECIPIENT_ABI,
    functionName: "receiveMessage",
    args: [encodeWords([1]), interoperableAddressOf(sourceChainId, remoteBridge), payload],
  });
  const deliver = (stateOverrides: object): Promise<TrialOutcome> =>
    simulate<TrialPayment | TrialRevert>(
      chain,
      [{ stateOverrides, calls: [{ from: gateway, to: bridge, data }] }],
      (results) => {
        const revertData = results[0]?.revertData ?? null;
        if (revertData !== null) return revertOf(revertData, false);
        return paymentIn(logsOf(results), bridge);
      },
    );
  const real = await deliver({});
  if (real?.kind !== "reverted" || token.address === bridge) return real;
  // Retry with a mock token. If the bridge can mint that, it is linked correctly and needs no
  // funds, so the real token must have refused.
  const replaced = await deliver(tokenOverrides([token]));
  const mints = replaced?.kind === "paid" && !replaced.isFromBalance;
  return { ...real, isPermanent: mints && !NOT_THE_MINTER.test(real.reason) };
}

function revertOf(data: Hex, isPermanent: boolean): TrialRevert {
  const message = data === "0x" ? "no reason" : "an unknown error";
  const reason =
    data === NOT_SIMULATED
      ? "a call that the simulation's token or recorder does not offer"
      : describeRevert({ message, data });
  return { kind: "reverted", reason, isPermanent };
}

function creationBlock(data: Hex): object {
  const stateOverrides = { [CREATOR]: { code: creatorStandInCode, nonce: "0x1" } };
  return { stateOverrides, calls: [{ from: SENDER, to: CREATOR, data }] };
}

function paymentIn(logs: readonly SimulatedLog[], consumer: string): TrialPayment | undefined {
  const transfer = transfersIn(logs).find(({ to }) => to === encodeWords([RECIPIENT]));
  if (transfer === undefined) return undefined;
  const { asset, amount, from } = transfer;
  return { kind: "paid", asset, amount, isFromBalance: from === encodeWords([consumer]) };
}

function transfersIn(logs: readonly SimulatedLog[]): readonly Transfer[] {
  return logs.flatMap(({ address, topics: [topic, from, to], data }) => {
    const isTransfer = topic === TRANSFER_TOPIC && data.length === 66;
    if (!isTransfer || from === undefined || to === undefined) return [];
    const asset = address === TRACED_EMITTER ? NATIVE_ASSET : address;
    return [{ asset, from, to, amount: BigInt(data) }];
  });
}

/** The guard's last `Paid` or `Held` event. */
function lastGuardEventIn(
  logs: readonly SimulatedLog[],
  guard: string,
): ReturnType<typeof readPayment> {
  const own = logs.filter(({ address }) => address === guard);
  return own.map(readPayment).findLast((event) => event !== null) ?? null;
}

function tokenOverrides(assets: readonly TrialAsset[]): object {
  const tokens = assets.filter(({ address }) => address !== NATIVE_ASSET);
  return Object.fromEntries(
    tokens.map(({ address, decimals }) => [address, standIn(tokenStandInCode, [decimals, PLENTY])]),
  );
}

/**
 * The state override that replaces a contract with a mock.
 * @param variables the values of the mock's first storage slots
 */
function standIn(code: Hex, variables: readonly Word[]): object {
  const slots = variables.map((value, slot) => [encodeWords([slot]), encodeWords([value])]);
  return { code, stateDiff: Object.fromEntries(slots) };
}

/** The endpoints must agree only on what `select` takes from the calls, because their heads may differ. */
function simulate<T>(
  { pool }: AgreedChain,
  blockStateCalls: readonly object[],
  select: (calls: readonly SimulatedCall[]) => T | undefined,
): Promise<T | null> {
  const request = { blockStateCalls, traceTransfers: true, validation: false };
  return readAgreed(pool, "simulation", async (call) => {
    const blocks = await call("eth_simulateV1", [request, "latest"]);
    if (!Array.isArray(blocks)) throw malformed("is not a list of simulated blocks");
    return select(blocks.flatMap((block) => recordsIn(block, "calls")).map(resultOf)) ?? null;
  });
}

const logsOf = (calls: readonly SimulatedCall[]): readonly SimulatedLog[] =>
  calls.flatMap(({ logs }) => logs);

function resultOf(call: Readonly<Record<string, unknown>>): SimulatedCall {
  const { status, error, returnData } = call;
  if (status === "0x1")
    return { logs: withUniformTransfers(recordsIn(call, "logs").map(logOf)), revertData: null };
  // Geth puts the revert data in the error, and Anvil in `returnData`.
  const failure: Readonly<Record<string, unknown>> = isRecord(error) ? error : {};
  if (/out ?of ?gas/i.test(String(failure["message"]))) return { logs: [], revertData: null };
  return { logs: [], revertData: parseHex(failure["data"]) ?? parseHex(returnData) ?? "0x" };
}

/**
 * Gives each transfer of the native coin one log, from `TRACED_EMITTER`. After the Amsterdam fork,
 * some clients report every transfer in both forms.
 */
function withUniformTransfers(logs: readonly SimulatedLog[]): readonly SimulatedLog[] {
  if (logs.some(({ address }) => address === TRACED_EMITTER))
    return logs.filter(({ address }) => address !== PROTOCOL_EMITTER);
  return logs.map((log) =>
    log.address === PROTOCOL_EMITTER ? { ...log, address: TRACED_EMITTER } : log,
  );
}

function recordsIn(json: unknown, key: string): readonly Readonly<Record<string, unknown>>[] {
  const list = isRecord(json) ? json[key] : undefined;
  return Array.isArray(list) ? list.filter(isRecord) : [];
}

function logOf({ address, topics, data }: Readonly<Record<string, unknown>>): SimulatedLog {
  const hexOf = (json: unknown): Hex => {
    const hex = parseHex(json);
    if (hex === null) throw malformed("has a log that is not hexadecimal");
    return hex;
  };
  return {
    address: hexOf(address),
    topics: Array.isArray(topics) ? topics.map(hexOf) : [],
    data: hexOf(data),
  };
}
