/** A value this large is taken for a hash. It is the bound of core's `formatValue`. */
const SHOWN_AS_HEX_FROM = 2n ** 128n;

/**
 * Formats a value for a message: an amount in decimal, and a hash as `0x` and 64 digits. Text that is
 * not a number is returned unchanged.
 */
export function valueInFull(value: string): string {
  if (!/^(\d+|0x[\da-f]+)$/i.test(value)) return value;
  const number = BigInt(value);
  if (number < SHOWN_AS_HEX_FROM) return number.toString();
  return `0x${number.toString(16).padStart(64, "0")}`;
}
