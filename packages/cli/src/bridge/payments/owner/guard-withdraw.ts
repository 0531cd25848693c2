import { guardCalls } from "@quorate/bridge/chain";
import { formatAmount } from "@quorate/bridge/deposits";
import { required } from "../../../shell/command.ts";
import { CliError, usageError } from "../../../shell/failure.ts";
import { requireApprovalGuard } from "../approvals.ts";
import { ASSET, address, amountFrom, amountText, assetOf } from "../words.ts";
import { announced } from "./owner-calls.ts";
import { printing } from "./print-calls.ts";

export const withdraw = printing(
  "moves funds out of the guard",
  'quorate guard withdraw native --amount "50 tokens" --to 0x…',
  {
    asset: ASSET,
    text: required(
      "--amount <amount>",
      'in the smallest unit, or in whole tokens such as "0.5 tokens" or "50000 USDC"',
      amountText,
    ),
    to: required("--to <address>", "the account that receives the funds", address),
  },
  async ({ asset, text, to }, access, out) => {
    const { history, destination } = access;
    await requireApprovalGuard(access, "cannot withdraw funds");
    if (BigInt(to) === 0n || [asset, history.guard.address].includes(to))
      throw usageError(
        "--to must not be the zero address, the token's contract or the guard itself",
      );
    const balance = await history.balanceOf(asset);
    if (balance === null)
      throw new CliError(
        `${asset} is not an ERC-20 token on chain ${destination.chainId}: check its address`,
      );
    const unit = await access.units.of(asset);
    const amount = amountFrom("--amount", text, unit, 256);
    if (amount === 0n) throw usageError("--amount must be more than zero");
    if (amount > balance)
      throw new CliError(
        `the guard has only ${formatAmount(balance, unit)}, so the call would fail. It moves only the guard's own balance: a gateway cannot withdraw from its bridge`,
      );
    if (!(await history.hasCode(to)))
      out.warn(`${to} has no code on this chain: it is a single key, or another chain's multisig`);
    const change = `sends ${formatAmount(amount, unit)} to ${to}. The guard's balance of ${assetOf(asset)} is ${formatAmount(balance, unit)}`;
    return await announced(access, guardCalls.withdraw(asset, to, amount), change);
  },
  `It needs an approval guard, and works during a pause. Leave enough for the unpaid deposits, which
\`quorate guard export\` lists. Never pay a deposit this way before \`quorate guard settle\` is final.`,
);
