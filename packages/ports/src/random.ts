/** The only source of randomness. A seeded one stands behind the same interface. */
export interface Random {
  /** A float in [0, 1). */
  next(): number;
}
