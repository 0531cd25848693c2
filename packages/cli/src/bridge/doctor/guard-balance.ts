import { ConsumerHistory, readAssetBalance } from "@quorate/bridge/chain";
import { formatAmount, isLowBalance } from "@quorate/bridge/deposits";
import type { AgreedChain } from "@quorate/evm";
import { type DoctorCheck, probe, verdicts } from "../../doctor/check.ts";

/**
 * Checks the guard's balance of each asset that has an allowance. Empty if the consumer is not a
 * guard.
 */
export async function checkGuardBalance(
  chain: AgreedChain,
  guard: string,
): Promise<readonly DoctorCheck[]> {
  const { ok, warn, skip } = verdicts("guard balance");
  const found = await probe(async (signal) => {
    const block = Number((await chain.head({ signal })).number);
    const reader = new ConsumerHistory(chain, guard, block, { signal }).guard;
    if ((await reader.origin(block)) === null) return [];
    const assets = (await reader.allowances(block)).map(async ({ asset, capacity }) => ({
      asset,
      capacity,
      ...(await readAssetBalance(chain, { asset, holder: guard, block }, { signal })),
    }));
    return await Promise.all(assets);
  });
  if (!found.ok) return [skip(found.problem)];
  return found.value.map(({ asset, capacity, balance, unit }) => {
    if (balance === null)
      return warn(`${asset} reports no balance`, "check that this asset is a token on this chain");
    const detail = `it has ${formatAmount(balance, unit)}, and its allowance is ${formatAmount(capacity, unit)}`;
    return isLowBalance(balance, capacity)
      ? warn(
          detail,
          `unless it mints, rule out a theft with \`quorate guard check\`, and fund ${guard}`,
        )
      : ok(detail);
  });
}
