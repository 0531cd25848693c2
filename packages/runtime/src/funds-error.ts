/** The account can't pay. Somebody has to send money. */
export class FundsError extends Error {
  override readonly name = "FundsError";
}
