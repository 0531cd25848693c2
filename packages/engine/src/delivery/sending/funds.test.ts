import { expect, test } from "vitest";
import { ADDRESS } from "../../testing/fixtures.ts";
import { checkFunds, FundsError } from "./funds.ts";

const DOWN = new Error("it is down");
const { signal } = new AbortController();

// The pending transactions cost 6 wei, and the next one 4.
test.each([
  { one: 10n, agreed: 0n, isEnough: true },
  { one: 9n, agreed: 9n, isEnough: false },
  { one: 9n, agreed: 10n, isEnough: true },
  { one: 9n, agreed: DOWN, isEnough: false },
  { one: DOWN, agreed: 0n, isEnough: true },
  { one: 0n, agreed: 0n, read: 10n, isEnough: true },
  { one: 0n, agreed: 0n, read: null, isEnough: true },
])("with $one from one endpoint, $agreed agreed and $read read before: $isEnough", async (row) => {
  const balanceWei = async (_, { agreed }) => {
    const answer = agreed ? row.agreed : row.one;
    if (answer === DOWN) throw answer;
    return answer;
  };
  const cost = { newWei: 4n, inFlightWei: 6n };
  const checked = checkFunds({ balanceWei }, ADDRESS, cost, { signal }, row.read);
  expect(await checked.catch((error) => error)).toEqual(
    row.isEnough ? undefined : expect.any(FundsError),
  );
});
