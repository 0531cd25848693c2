/** Fits a text into a report, which takes only printable ASCII that JSON does not escape. */
export function plainText(text: string, charsMax: number): string {
  const plain = text.replaceAll(/[^ !#-[\]-~]/gu, "?");
  return plain.length <= charsMax ? plain : `${plain.slice(0, charsMax - 3)}...`;
}
