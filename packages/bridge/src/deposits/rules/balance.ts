/**
 * Whether a guard's balance is too low to pay the full capacity of its rate limit plus its verified
 * holds. Unverified holds are ignored: a forged hold can exceed any balance, and must not prompt an
 * operator to fund the thief.
 * @param balance null if the balance is unknown, or the guard mints its token
 */
export function isLowBalance(balance: bigint | null, capacity: bigint, verifiedHeld = 0n): boolean {
  return balance !== null && balance < capacity + verifiedHeld;
}
