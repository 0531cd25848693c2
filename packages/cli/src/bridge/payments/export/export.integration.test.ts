import { deployGuardedBridge } from "@quorate/bridge/chain";
import { askRpc } from "@quorate/dev/servers";
import { expect, test } from "vitest";
import { startBridgeChains } from "../../../testing/bridge-stage.ts";
import { failure } from "../../../testing/fixtures.ts";

const { source, destination, mine, skipDelay, stage } = await startBridgeChains();

/** A chain's time can only be set forward. */
const YEAR = new Date().getUTCFullYear() + 1;
const statesOf = ({ deposits }) => deposits.map((row) => `${row.loggedAmount} ${row.state}`);

test("exports that follow the cursor list each payment and settlement exactly once", async () => {
  const bridge = await stage(deployGuardedBridge, { approvalsRequired: 2, refillSeconds: 60 });
  let cursor = [];
  const next = async () => {
    const page = await bridge.read("guard", "export", ...cursor);
    cursor = ["--after", page.cursor];
    return page;
  };
  await bridge.recordAndPresent(await bridge.finalDeposit(90n));
  const held = await bridge.finalDeposit(95n);
  await bridge.recordAndPresent(held);
  const [late, settled] = [await bridge.finalDeposit(2n), await bridge.finalDeposit(3n)];
  await bridge.recordAndPresent(await bridge.finalDeposit(4n));
  const first = await next();
  expect(statesOf(first)).toEqual(["90 paid", "95 held", "2 unpaid", "3 unpaid", "4 paid"]);
  expect(first.nextSourceBlock).toBe(Number(first.deposits[1].sourceBlock));
  expect(first.totals).toMatchObject([
    { state: "paid", asset: "native", count: 2, amount: "94", tokens: "0.000000000000000094" },
    { state: "held", count: 1, amount: "95" },
    { state: "unpaid", asset: null, count: 2, amount: "5", symbol: "native" },
  ]);
  expect(statesOf(await next())).toEqual([]);

  await skipDelay();
  await bridge.present(held, 1);
  await bridge.recordAndPresent(late);
  await bridge.recordAndPresent(await bridge.finalDeposit(1n));
  expect(statesOf(await next())).toEqual(["1 paid", "95 paid", "2 paid"]);

  // This payment comes before its deposit is final for the export.
  await bridge.carryOut("settle", settled.transactionHash);
  await bridge.recordAndPresent(await bridge.deposit(`0x${"cd".repeat(20)}`, 6n));
  expect(await next()).toMatchObject({
    deposits: [{ loggedAmount: "3", settled: "true" }],
    totals: [{ state: "settled", amount: "3" }],
    unlistedPayments: 0,
  });
  await mine(source);
  expect(statesOf(await next())).toEqual(["6 paid"]);
  expect(statesOf(await next())).toEqual([]);
});

test("a continued export says how to list a payment whose deposit the endpoints do not know", async () => {
  const bridge = await stage();
  const { cursor } = await bridge.read("guard", "export");
  const { result: snapshot } = await askRpc(source.rpcUrl, "evm_snapshot", []);
  await bridge.recordAndPresent(await bridge.finalDeposit(5n));
  await askRpc(source.rpcUrl, "evm_revert", [snapshot]);
  const { stderr } = await bridge.ask("guard", "export", "--after", cursor);
  expect(stderr).toContain(`repeat it with --after ${cursor}`);
});

test("a cursor is refused after a reorg, at another guard, and with a wrong digit", async () => {
  const [bridge, other] = [await stage(), await stage()];
  const log = await bridge.finalDeposit(5n);
  const { result: snapshot } = await askRpc(destination.rpcUrl, "evm_snapshot", []);
  await bridge.recordAndPresent(log);
  const { cursor } = await bridge.read("guard", "export");
  const after = (one, text) => one.ask("guard", "export", "--after", text);
  expect((await after(bridge, cursor)).code).toBe(0);
  expect(await after(other, cursor)).toEqual(failure(1, "belongs to another guard"));
  expect(await after(bridge, `1${cursor}`)).toEqual(failure(1, "mistyped"));
  expect(await after(bridge, "67")).toEqual(failure(2, "the cursor that the last export"));
  await askRpc(destination.rpcUrl, "evm_revert", [snapshot]);
  expect(await after(bridge, cursor)).toEqual(failure(1, "these endpoints are only at"));
  await mine(destination, 5);
  expect(await after(bridge, cursor)).toEqual(failure(1, "a reorg has replaced"));
});

test("a date range includes both days whole, and a row has the deposit's time and sender", async () => {
  const bridge = await stage();
  const times = ["04-30T23:59:59", "05-01T00:00:00", "05-31T23:59:59", "06-01T00:00:00"];
  for (const [index, time] of times.entries()) {
    await askRpc(source.rpcUrl, "evm_setNextBlockTimestamp", [
      Date.parse(`${YEAR}-${time}Z`) / 1_000,
    ]);
    await bridge.deposit(`0x${"cd".repeat(20)}`, BigInt(index + 1) * 10n ** 17n);
  }
  await mine(source);
  const may = ["guard", "export", "--from-date", `${YEAR}-05-01`, "--to-date", `${YEAR}-05-31`];
  const sender = source.accounts[0].address.toLowerCase();
  const { deposits, cursor } = await bridge.read(...may);
  expect(deposits).toMatchObject([
    { depositTime: `${YEAR}-05-01T00:00:00Z`, sender, loggedTokens: "0.2" },
    { depositTime: `${YEAR}-05-31T23:59:59Z`, sender, loggedTokens: "0.3" },
  ]);
  const { stdout, stderr } = await bridge.ask(...may, "--numbers");
  expect(stdout).toMatch(/,"'native",0\.3$/);
  expect(stderr).toMatch(
    /^total unpaid: 2 deposits, 0.5 native\ndeposits: 2; to continue: --after/,
  );
  const june = await bridge.ask("guard", "export", "--after", cursor, "--to-date", `${YEAR}-06-30`);
  expect(june.stderr).toMatch(/more deposits may follow[^]*1 deposit, 0.4 native/);

  for (const [flags, words] of [
    ["--from-date 2030-02-30", "year-month-day"],
    ["--to-date 03/04/2030", "year-month-day"],
    ["--from-date 2030-03-02 --to-date 2030-03-01", "must not be before"],
    [`--from-date 2030-03-02 --after ${cursor}`, "give only one of"],
  ])
    expect(await bridge.ask("guard", "export", ...flags.split(" "))).toEqual(failure(2, words));
});
