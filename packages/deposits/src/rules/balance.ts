/**
 * Whether a guard needs funds: it can't pay one full allowance and its verified holds. No other hold
 * counts, because a forged one can exceed any balance, and must not make an operator fund the thief.
 * @param balance null if it is unknown, or the guard mints
 */
export function isLowBalance(balance: bigint | null, capacity: bigint, verifiedHeld = 0n): boolean {
  return balance !== null && balance < capacity + verifiedHeld;
}
