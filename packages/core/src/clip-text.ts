/**
 * Shortens a text to at most `charsMax` characters. If the cut would split a word of up to 66
 * characters, the whole word is dropped, so that the text never ends in part of an address or hash.
 */
export function clipText(text: string, charsMax: number): string {
  if (text.length <= charsMax) return text;
  // Take one more character, which shows whether the last word continues.
  return text.slice(0, charsMax + 1).replace(/\b\w{1,66}$|[^]$/u, "");
}
