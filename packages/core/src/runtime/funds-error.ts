/** The sending account's balance is too low. An operator must fund it. */
export class FundsError extends Error {
  override readonly name = "FundsError";
}
