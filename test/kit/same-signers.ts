interface Committee {
  readonly threshold: number;
  readonly signers: readonly string[];
}

/**
 * Whether the contract takes the same sets of signatures under both charters. The simulators' laws
 * use this in place of the product's own rule.
 */
export function haveSameSigners(a: Committee, b: Committee): boolean {
  return a.threshold === b.threshold && a.signers.join() === b.signers.join();
}
