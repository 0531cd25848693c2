const WEI_PER_GWEI = 1e9;

/** Converts gwei, which may be fractional, to whole wei. */
export function weiOfGwei(gwei: number): bigint {
  return BigInt(Math.round(gwei * WEI_PER_GWEI));
}
