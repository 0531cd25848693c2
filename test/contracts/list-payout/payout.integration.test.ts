import { readFileSync } from "node:fs";
import { StandardMerkleTree } from "@openzeppelin/merkle-tree";
import { parseQuestionName } from "@quorate/core";
import {
  concat,
  decodeErrorResult,
  encodeDeployData,
  encodeFunctionData,
  getAddress,
  type Hex,
  keccak256,
  slice,
  toFunctionSelector,
  toHex,
  zeroAddress,
  zeroHash,
} from "viem";
import { describe, expect, test } from "vitest";
import { built, CLUSTER_ID, useStage } from "./stage.ts";

const DELAY = 1_000;
const LIFETIME = 50_000;
const { abi } = built.ListPayout;
const { chain, owner, guardian, thirdParty, deploy, cluster, record } = await useStage();

let accounts = 0;
const newAccount = () => getAddress(slice(keccak256(toHex(++accounts)), 12));

async function goTo(timestamp: number | bigint): Promise<void> {
  await chain.setNextBlockTimestamp({ timestamp: BigInt(timestamp) });
  await chain.mine({ blocks: 1 });
}

/** Each of `claims` has the arguments of `claim` that follow the period. */
function listOf(...rows: [Hex, bigint][]) {
  const tree = StandardMerkleTree.of(rows, ["address", "uint256"]);
  return { root: tree.root, claims: rows.map((row, at) => [...row, tree.getProof(at)]) };
}

/** A payout of ether, or of a new token of Counterparts.sol. */
async function payoutOf(asset = "ether") {
  const token = asset === "ether" ? null : await deploy(asset);
  const settings = [token?.address ?? zeroAddress, owner, guardian, DELAY, LIFETIME];
  const payout = await deploy("ListPayout", cluster.recorder, CLUSTER_ID, ...settings);
  await token?.write("mint", owner, 1_000_000n);
  await token?.write("approve", payout.address, 1_000_000n);
  const paying = (amount: bigint) => (token === null ? payout.paying(amount) : payout);
  const fund = (period: number, amount: bigint) => paying(amount).write("fund", period, amount);
  const agree = async (period: number, root: string, attempt = 1) =>
    await record(await payout.read("nameOf", period), root, attempt);
  const budgetOf = async (period: number) => {
    const [left, claimableAt, expiresAt] = await payout.read("budgetOf", period);
    return { left, claimableAt, expiresAt };
  };
  const anyone = payout.as(thirdParty);
  return {
    payout,
    anyone,
    token,
    paying,
    fund,
    agree,
    budgetOf,
    balanceOf: (address: Hex) => token?.read("balanceOf", address) ?? chain.getBalance({ address }),
    makeClaimable: async (period: number, root: string, budget: bigint) => {
      await fund(period, budget);
      await agree(period, root);
      await anyone.write("open", period);
      await goTo((await budgetOf(period)).claimableAt);
    },
  };
}

describe.each(["ether", "PlainToken", "SilentToken"])("in %s", (asset) => {
  test("anyone opens a period and claims each row once, and the owner recovers the rest", async () => {
    const { payout, anyone, fund, agree, budgetOf, balanceOf } = await payoutOf(asset);
    const [ada, bob, treasury] = [newAccount(), newAccount(), newAccount()];
    const { root, claims } = listOf([ada, 30n], [bob, 50n]);
    const period = 7n;
    expect(await fund(7, 100n)).toEqual([{ Funded: { period, amount: 100n } }]);
    expect(await anyone.refusal("open", 7)).toBe("NotRecorded");
    await agree(7, root, 3);
    const opened = await anyone.write("open", 7);
    const claimableAt = (await chain.getBlock()).timestamp + BigInt(DELAY);
    const expiresAt = claimableAt + BigInt(LIFETIME);
    expect(opened).toEqual([{ Opened: { period, root, claimableAt, expiresAt } }]);

    await goTo(claimableAt);
    const claimed = await anyone.write("claim", 7, ...claims[0]);
    expect(claimed).toEqual([{ Claimed: { period, to: ada, amount: 30n } }]);
    expect(await anyone.refusal("claim", 7, ...claims[0])).toBe("RowAlreadySpent");
    expect(await anyone.read("isClaimed", 7, ada)).toBe(true);
    expect(await anyone.read("isClaimed", 7, bob)).toBe(false);

    await goTo(expiresAt);
    const recovered = await payout.write("recover", 7, treasury);
    expect(recovered).toEqual([{ Recovered: { period, to: treasury, amount: 70n } }]);
    expect(await payout.refusal("recover", 7, treasury)).toBe("NothingToMove");
    const balances = [ada, bob, treasury, payout.address].map(balanceOf);
    expect(await Promise.all(balances)).toEqual([30n, 0n, 70n, 0n]);
    expect((await budgetOf(7)).left).toBe(0n);
  });

  test("a row above the budget takes nothing from another period, and waits for a top-up", async () => {
    const { anyone, paying, fund, makeClaimable, balanceOf } = await payoutOf(asset);
    const ada = newAccount();
    const { root, claims } = listOf([ada, 101n], [newAccount(), 2n ** 152n]);
    await fund(1, 1_000n);
    await makeClaimable(2, root, 100n);
    for (const claim of claims)
      expect(await anyone.refusal("claim", 2, ...claim)).toBe("BudgetExceeded");
    expect(await paying(1n).refusal("topUp", 2, 1n, zeroHash)).toBe("WrongRoot");
    await paying(1n).write("topUp", 2, 1n, root);
    await anyone.write("claim", 2, ...claims[0]);
    expect(await balanceOf(ada)).toBe(101n);
  });

  test("a budget comes with exactly its ether, and is not empty", async () => {
    const { payout } = await payoutOf(asset);
    for (const wei of asset === "ether" ? [0n, 99n, 101n] : [100n])
      expect(await payout.paying(wei).refusal("fund", 1, 100n)).toBe("WrongEther");
    expect(await payout.refusal("fund", 1, 0n)).toBe("NothingToMove");
  });
});

test("each stage allows only its own calls, to the second, and a refusal names the stage", async () => {
  const { payout, anyone, fund, agree, budgetOf } = await payoutOf();
  const { root, claims } = listOf([newAccount(), 1n]);
  const expectOnly = async (period: number, allowed: string[], refusal: string) => {
    const answers = {
      fund: await payout.paying(1n).refusal("fund", period, 1n),
      topUp: await payout.paying(1n).refusal("topUp", period, 1n, root),
      open: await anyone.refusal("open", period),
      cancel: await payout.as(guardian).refusal("cancel", period),
      claim: await anyone.refusal("claim", period, ...claims[0]),
      recover: await payout.refusal("recover", period, owner),
    };
    const expected = Object.keys(answers).map((call) => [
      call,
      allowed.includes(call) ? null : refusal,
    ]);
    expect(answers).toEqual(Object.fromEntries(expected));
  };
  for (const period of [1, 2, 3, 4]) await agree(period, root);
  await expectOnly(1, ["fund"], "NotFunded");
  await fund(1, 10n);
  await expectOnly(1, ["open", "cancel"], "FundedButNotOpen");
  await anyone.write("open", 1);
  const { claimableAt, expiresAt } = await budgetOf(1);
  await goTo(claimableAt - 1);
  await expectOnly(1, ["topUp", "cancel"], "StillDelayed");
  for (const time of [claimableAt, expiresAt - 1]) {
    await goTo(time);
    await expectOnly(1, ["topUp", "claim"], "AlreadyClaimable");
  }
  await goTo(expiresAt);
  await expectOnly(1, ["recover"], "PeriodExpired");

  // Period 2 is cancelled before it is opened, 3 during its delay, and 4 is never opened.
  for (const period of [2, 3, 4]) await fund(period, 10n);
  const fundedAt = Number((await chain.getBlock()).timestamp);
  await anyone.write("open", 3);
  for (const period of [2, 3]) await payout.as(guardian).write("cancel", period);
  await goTo(fundedAt + LIFETIME - 1);
  for (const period of [2, 3]) await expectOnly(period, ["recover"], "PeriodCancelled");
  await expectOnly(4, ["open", "cancel"], "FundedButNotOpen");
  await goTo(fundedAt + LIFETIME);
  await expectOnly(4, ["recover"], "PeriodExpired");
});

test("only the owner moves budgets, and only the guardian cancels", async () => {
  const { payout, fund } = await payoutOf();
  await fund(1, 10n);
  for (const account of [owner, thirdParty])
    expect(await payout.as(account).refusal("cancel", 1)).toBe("OnlyFor");
  await payout.as(guardian).write("cancel", 1);
  for (const account of [guardian, thirdParty]) {
    const caller = payout.as(account);
    expect(await caller.paying(1n).refusal("fund", 2, 1n)).toBe("OnlyFor");
    expect(await caller.paying(1n).refusal("topUp", 1, 1n, zeroHash)).toBe("OnlyFor");
    expect(await caller.refusal("recover", 1, account)).toBe("OnlyFor");
  }
});

test("a deployment with a setting that would lock funds or drop the guard is refused", async () => {
  const settings = [cluster.recorder, CLUSTER_ID, zeroAddress, owner, guardian, DELAY, LIFETIME];
  const notARecorder = (await deploy("PlainToken")).address;
  for (const [at, value, error] of [
    [0, thirdParty, "NotA256BitRecorder(address)"],
    [0, notARecorder, "NotA256BitRecorder(address)"],
    [1, "", "MissingSetting(string)"],
    [2, thirdParty, "NotAToken(address)"],
    [3, zeroAddress, "MissingSetting(string)"],
    [4, zeroAddress, "MissingSetting(string)"],
    [5, 0, "MissingSetting(string)"],
    [6, 0, "MissingSetting(string)"],
  ]) {
    const data = encodeDeployData({ ...built.ListPayout, args: settings.with(at, value) });
    await expect(chain.call({ account: owner, data })).rejects.toThrow(toFunctionSelector(error));
  }
});

describe("against forgeries", () => {
  test("a lower attempt that is recorded after the pin changes nothing", async () => {
    const { anyone, fund, agree, budgetOf } = await payoutOf();
    const honest = listOf([newAccount(), 10n]);
    const forged = listOf([thirdParty, 10n]);
    await fund(1, 10n);
    await agree(1, honest.root, 2);
    await anyone.write("open", 1);
    await agree(1, forged.root, 1);
    expect(await anyone.refusal("open", 1)).toBe("StillDelayed");
    await goTo((await budgetOf(1)).claimableAt);
    expect(await anyone.read("rootOf", 1)).toBe(honest.root);
    expect(await anyone.refusal("claim", 1, ...forged.claims[0])).toBe("NotInList");
    await anyone.write("claim", 1, ...honest.claims[0]);
  });

  test("a period is funded only if its name can be asked", async () => {
    const { payout } = await payoutOf();
    const last = 10n ** 75n - 1n;
    const isAskable = async (period) => parseQuestionName(await payout.read("nameOf", period)).ok;
    expect([await isAskable(last), await isAskable(last + 1n)]).toEqual([true, false]);
    expect(await payout.paying(1n).refusal("fund", last, 1n)).toBeNull();
    expect(await payout.paying(1n).refusal("fund", last + 1n, 1n)).toBe("PeriodTooLarge");
  });

  test("an answer pays only its own contract and period", async () => {
    const [one, other] = [await payoutOf(), await payoutOf()];
    const { root, claims } = listOf([newAccount(), 10n]);
    const name = `payout-${one.payout.address.toLowerCase()}-17`;
    expect(await one.anyone.read("nameOf", 17)).toBe(name);
    await one.makeClaimable(17, root, 10n);
    await other.fund(17, 10n);
    expect(await other.anyone.refusal("open", 17)).toBe("NotRecorded");
    await one.makeClaimable(18, listOf([newAccount(), 10n]).root, 10n);
    expect(await one.anyone.refusal("claim", 18, ...claims[0])).toBe("NotInList");
  });

  test("a proof pays only its own recipient and amount", async () => {
    const { anyone, makeClaimable } = await payoutOf();
    const { root, claims } = listOf([newAccount(), 10n], [newAccount(), 20n]);
    await makeClaimable(1, root, 100n);
    for (const claim of [
      claims[0].with(0, thirdParty),
      claims[0].with(1, 20n),
      claims[0].with(2, []),
    ])
      expect(await anyone.refusal("claim", 1, ...claim)).toBe("NotInList");
  });

  test("a list that repeats a key pays it once, and a later period pays it again", async () => {
    const { anyone, makeClaimable } = await payoutOf();
    const ada = newAccount();
    const { root, claims } = listOf([ada, 10n], [ada, 20n]);
    for (const period of [1, 2]) {
      await makeClaimable(period, root, 100n);
      await anyone.write("claim", period, ...claims[0]);
      expect(await anyone.refusal("claim", period, ...claims[1])).toBe("RowAlreadySpent");
    }
  });

  test("no inner node passes as a row, although its proof leads to the root", async () => {
    const probe = await deploy("ListProbe");
    const rows = [1, 2, 3, 4].map((at) => [toHex(at, { size: 32 }), zeroHash]);
    const tree = StandardMerkleTree.of(rows, ["bytes32", "bytes32"]);
    const [root, inner, sibling, ...leaves] = tree.dump().tree;
    const pairOf = (a: Hex, b: Hex) => concat(a < b ? [a, b] : [b, a]);
    const children = pairOf(leaves[0], leaves[1]);
    expect(keccak256(children)).toBe(inner);
    await record("inner", root);
    await probe.write("pin", cluster.recorder, "inner");
    for (const [row, proof] of [
      [children, [sibling]],
      [inner, [sibling]],
      [pairOf(inner, sibling), []],
      [root, []],
      [tree.leafHash(rows[0]), tree.getProof(0)],
      [keccak256(concat(rows[0])), tree.getProof(0)],
    ])
      expect(await probe.refusal("spendRow", "inner", row, proof)).toBe("NotInList");
    expect(await probe.refusal("spendRow", "inner", concat(rows[0]), tree.getProof(0))).toBeNull();
  });

  test("the library spends only whole rows of a pinned list, and pins a name once", async () => {
    const probe = await deploy("ListProbe");
    const pin = (name: string) => probe.refusal("pin", cluster.recorder, name);
    const row = toHex(1, { size: 32 });
    await record("zero", "0");
    expect([await pin("unasked"), await pin("zero")]).toEqual(["NotRecorded", "NotAList"]);
    await record("single", keccak256(keccak256(row)), 2);
    expect(await probe.refusal("spendRow", "single", row, [])).toBe("NotPinned");
    await probe.write("pin", cluster.recorder, "single");
    await record("single", "1", 1);
    expect(await pin("single")).toBe("AlreadyPinned");
    for (const malformed of ["0x", slice(row, 1), concat([row, "0x00"])])
      expect(await probe.refusal("spendRow", "single", malformed, [])).toBe("MalformedRow");
    await probe.write("spendRow", "single", row, []);
    expect(await probe.read("isSpent", "single", row)).toBe(true);
  });
});

describe("against hostile recipients and tokens", () => {
  const errorOf = async (caller) =>
    decodeErrorResult({ abi, data: await caller.read("answer") }).errorName;
  const claimData = (claim) =>
    encodeFunctionData({ abi, functionName: "claim", args: [1, ...claim] });

  test.each(["ether", "CallingToken"])(
    "a call back during a payment in %s fails",
    async (asset) => {
      const { anyone, token, makeClaimable, balanceOf } = await payoutOf(asset);
      const recipient = await deploy("Recipient");
      const { root, claims } = listOf([recipient.address, 10n]);
      await makeClaimable(1, root, 100n);
      const caller = token ?? recipient;
      await caller.write("prepare", claimData(claims[0]));
      await anyone.write("claim", 1, ...claims[0]);
      expect(await errorOf(caller)).toBe("ReentrancyGuardReentrantCall");
      expect(await balanceOf(recipient.address)).toBe(10n);
    },
  );

  test("a claim from within a token's transfer can't falsify what a budget received", async () => {
    const { token, fund, makeClaimable, budgetOf } = await payoutOf("CallingToken");
    const { root, claims } = listOf([newAccount(), 10n]);
    await makeClaimable(1, root, 10n);
    await token.write("prepare", claimData(claims[0]));
    await fund(2, 100n);
    expect(await errorOf(token)).toBe("ReentrancyGuardReentrantCall");
    expect((await budgetOf(2)).left).toBe(100n);
  });

  test.each([
    ["ether", "TransferFailed"],
    ["BlockingToken", "SafeERC20FailedOperation"],
  ])("a failed transfer of %s stops no other row, and can be repeated", async (asset, error) => {
    const { anyone, token, makeClaimable, balanceOf } = await payoutOf(asset);
    const recipient = await deploy("Recipient");
    const setFails = (fails: boolean) =>
      token?.write("setBlocked", recipient.address, fails) ?? recipient.write("setRefuses", fails);
    const { root, claims } = listOf([recipient.address, 10n], [newAccount(), 20n]);
    await makeClaimable(1, root, 30n);
    await setFails(true);
    expect(await anyone.refusal("claim", 1, ...claims[0])).toBe(error);
    await anyone.write("claim", 1, ...claims[1]);
    await setFails(false);
    await anyone.write("claim", 1, ...claims[0]);
    expect(await balanceOf(recipient.address)).toBe(10n);
  });

  test("a token that refuses the owner's transfer funds nothing", async () => {
    const { payout, token } = await payoutOf("BlockingToken");
    await token.write("setBlocked", owner, true);
    expect(await payout.refusal("fund", 1, 10n)).toBe("SafeERC20FailedOperation");
  });

  test("a token's fee lowers the budget, and then what the recipient gets", async () => {
    const { payout, anyone, makeClaimable, budgetOf, balanceOf } = await payoutOf("FeeToken");
    const ada = newAccount();
    const { root, claims } = listOf([ada, 900n], [newAccount(), 901n]);
    await makeClaimable(1, root, 1_000n);
    expect((await budgetOf(1)).left).toBe(900n);
    expect(await anyone.refusal("claim", 1, ...claims[1])).toBe("BudgetExceeded");
    await anyone.write("claim", 1, ...claims[0]);
    expect([await balanceOf(ada), await balanceOf(payout.address)]).toEqual([810n, 0n]);
  });

  test("nothing is sent where it would be lost", async () => {
    const { payout, anyone, makeClaimable, budgetOf } = await payoutOf();
    const { root, claims } = listOf([zeroAddress, 1n], [payout.address, 1n]);
    await makeClaimable(1, root, 10n);
    for (const claim of claims)
      expect(await anyone.refusal("claim", 1, ...claim)).toBe("InvalidRecipient");
    await goTo((await budgetOf(1)).expiresAt);
    for (const [to] of claims)
      expect(await payout.refusal("recover", 1, to)).toBe("InvalidRecipient");
  });
});

test("the manual's ballot counts each member's weight once", async () => {
  const ballot = await deploy("Ballot", cluster.recorder);
  const { root, claims } = listOf([owner, 3n], [guardian, 4n]);
  const [, weight, proof] = claims[0];
  await record(await ballot.read("name"), root);
  await ballot.write("open");
  expect(await ballot.as(thirdParty).refusal("vote", 1, weight, proof)).toBe("NotInList");
  await ballot.write("vote", 1, weight, proof);
  expect(await ballot.refusal("vote", 2, weight, proof)).toBe("RowAlreadySpent");
  expect(await ballot.read("weightOf", 1)).toBe(3n);
});

test.each(["QuorateLists.sol", "QuorateQuestions.sol", "examples/ListPayout.sol"])(
  "each event and error of %s has a sentence",
  (file) => {
    const source = readFileSync(new URL(`../../../contracts/${file}`, import.meta.url), "utf8");
    expect(source.match(/(?<!\/\/\/ .*\.\n)^ +(event|error) \w+/gm)).toBeNull();
  },
);
