export const min = (a: bigint, b: bigint): bigint => (a < b ? a : b);

export const max = (a: bigint, b: bigint): bigint => (a > b ? a : b);

export const ascending = (figures: readonly bigint[]): bigint[] =>
  figures.toSorted((a, b) => Number(a - b));
