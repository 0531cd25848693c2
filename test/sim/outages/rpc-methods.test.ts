import { expect, test } from "vitest";
import { type Lie, SECOND, startSubmitter, UNDER_WAY } from "./submitter-over-rpc.ts";

const BACK_MS = 60 * SECOND;

/** How far results get while a method fails: all the way, onto the chain, or nowhere. All that is ever asked for is here. */
const METHODS = {
  eth_chainId: "queued",
  eth_getCode: "queued",
  eth_syncing: "confirmed",
  eth_getBalance: "confirmed",
  eth_getTransactionCount: "confirmed",
  eth_feeHistory: "confirmed",
  eth_maxPriorityFeePerGas: "confirmed",
  eth_gasPrice: "confirmed",
  // What was not seen to be mined is found in the contract.
  eth_getTransactionReceipt: "confirmed",
  eth_getBlockByNumber: "recorded",
  eth_call: "queued",
  eth_estimateGas: "queued",
  eth_sendRawTransaction: "queued",
} as const satisfies Readonly<Record<string, "confirmed" | "recorded" | "queued">>;

/** Needed only by a submitter that starts, so it starts while they fail. */
const AT_START: readonly string[] = ["eth_chainId", "eth_getCode"];
/** Asked for only where another one fails. */
const INSTEAD_OF: Readonly<Record<string, string>> = { eth_gasPrice: "eth_maxPriorityFeePerGas" };

/** The endpoint says no, its gateway does, or nobody answers. */
const HOW: Readonly<Record<string, Lie>> = {
  refused: () => ({ error: { code: -32_603, message: "internal error" } }),
  "HTTP 503": () => new Response("", { status: 503 }),
  silence: (_method, _params, signal) =>
    new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason))),
};
/**
 * CI has the time for one way of each method, and takes the ways in turn. Its outage is shorter where
 * results still reach the chain, because each of them costs time.
 */
const CASES = Object.entries(METHODS).flatMap(([method, reaches], row) =>
  Object.entries(HOW).flatMap(([how, fail], column, ways) => {
    const full = { method, how, fail, reaches, minutes: 10, isInCi: false };
    if (column !== row % ways.length) return [full];
    if (reaches === "queued") return [{ ...full, isInCi: true }];
    return [full, { ...full, minutes: 3, isInCi: true }];
  }),
);

for (const { method, how, fail, reaches, minutes, isInCi } of CASES)
  test(`while ${method} fails (${how}) for ${minutes} minutes what does not need it goes on, and a minute later all is confirmed`, {
    tags: isInCi ? [] : ["slow"],
  }, async () => {
    const methods = new Set([method, INSTEAD_OF[method] ?? method]);
    const missed = new Set<string>();
    const failing: Lie = (...call) =>
      methods.has(call[0]) ? missed.add(call[0]) && fail(...call) : undefined;
    const world = await startSubmitter([AT_START.includes(method) ? failing : null]);
    if (world.lies[0] === null) {
      await world.passDeciding(60 * SECOND);
      expect(await world.confirmed()).toBeGreaterThanOrEqual(world.decided - 1);
    }

    world.lies.fill(failing);
    await world.passDeciding(minutes * 60 * SECOND);
    expect(missed).toEqual(methods);
    const isThrough = (count: number): boolean => count >= world.decided - UNDER_WAY;
    expect(isThrough(await world.recorded())).toBe(reaches !== "queued");
    expect(isThrough(await world.confirmed())).toBe(reaches === "confirmed");

    world.lies.fill(null);
    await world.pass(BACK_MS);
    expect(await world.confirmed()).toBe(world.decided);
    expect(await world.recorded()).toBe(world.decided);
    expect(world.chain.duplicates()).toEqual([]);
    expect(world.problems()).toEqual([]);
    // A method that nobody thought of here must get a case of its own.
    expect([...world.asked].filter((asked) => !Object.hasOwn(METHODS, asked))).toEqual([]);
  });
