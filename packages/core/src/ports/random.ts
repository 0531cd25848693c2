/** A source of random numbers, which tests can replace with a seeded generator. */
export interface Random {
  /** A float in [0, 1). */
  next(): number;
}
