import { writeFileSync } from "node:fs";
import { memoryLogger, scratchFile, SimClock } from "@quorate/testkit";
import { expect, test } from "vitest";
import { obstacleToPause, openGuardian } from "./guardian.ts";

const GWEI = 1e9;
const hex = (number) => `0x${number.toString(16)}`;
const word = (number) => `0x${number.toString(16).padStart(64, "0")}`;
const USUAL = { isArmed: true, balance: 1e15, baseFee: GWEI, tip: 1, dataFee: 0, gas: 50_000 };

test.each([
  ["a funded account", {}, /^null$/],
  ["a guardian that has paused", { isArmed: false }, /not re-armed/],
  ["gas above the cap", { baseFee: 3_000 * GWEI }, /watch.feeCapGwei/],
  ["a small balance", { balance: 1e14 }, /Fund it/],
  ["an empty account without a base fee", { balance: 0, baseFee: 0 }, /Fund it/],
  ["an empty account where gas is free", { balance: 0, baseFee: 0, tip: 0 }, /^null$/],
  ["a least tip", { leastTipGwei: 25 }, /Fund it/],
  ["a rollup's data fee", { dataFee: 1e15 }, /Fund it/],
  ["a rollup's data gas", { gas: 500_000 }, /Fund it/],
])("the check of a pause knows %s", async (_, changes, obstacle) => {
  const { isArmed, balance, baseFee, tip, dataFee, gas, leastTipGwei } = { ...USUAL, ...changes };
  const answers = {
    eth_chainId: "0x1",
    eth_getBlockByNumber: { number: "0x1", hash: word(1), timestamp: "0x1", baseFeePerGas: "0x0" },
    eth_feeHistory: { baseFeePerGas: [hex(baseFee)], gasUsedRatio: [1], reward: [[hex(tip)]] },
    eth_estimateGas: hex(gas),
    eth_getBalance: hex(balance),
    eth_getTransactionCount: "0x0",
    eth_call: word(dataFee),
  };
  const post = async (_url, { body }) => {
    const { id, method } = JSON.parse(body);
    const text = JSON.stringify({ id, result: answers[method] ?? null });
    return { status: 200, location: null, body: [Buffer.from(text)] };
  };
  const keyFile = scratchFile("guardian.key");
  writeFileSync(keyFile, word(7), { mode: 0o600 });
  const settings = {
    rpcUrls: ["http://127.0.0.1:1"],
    signer: { kind: "keyFile" },
    keyFile,
    timeoutMs: 1_000,
    feeCapGwei: 2_000,
    leastTipGwei,
  };
  const place = { chainId: 1, consumer: `0x${"c0".repeat(20)}` };
  const guardian = openGuardian(settings, place, {
    clock: new SimClock(),
    logger: memoryLogger(),
    post,
  });
  const { signal } = new AbortController();
  expect(String(await obstacleToPause(guardian, { isArmed }, signal))).toMatch(obstacle);
});
