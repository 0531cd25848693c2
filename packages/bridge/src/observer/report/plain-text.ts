import { clipText } from "@quorate/core";

/**
 * Fits a text into a report, which takes only printable ASCII that JSON does not escape. Nodes
 * compare these texts between trustees, so every release must cut them at the same place.
 */
export function plainText(text: string, charsMax: number): string {
  const plain = text.replaceAll(/[^ !#-[\]-~]/gu, "?");
  return plain.length <= charsMax ? plain : `${plain.slice(0, charsMax - 3)}...`;
}

/** Like `plainText`, for a text that is only displayed. It never ends in part of an address. */
export function plainMessage(text: string, charsMax: number): string {
  const fitted = text.length <= charsMax ? text : `${clipText(text, charsMax - 3)}...`;
  return plainText(fitted, charsMax);
}
