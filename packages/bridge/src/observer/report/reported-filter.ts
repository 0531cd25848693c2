import { createHash } from "node:crypto";
import { plainText } from "./plain-text.ts";

/**
 * Formats `source.where` in at most 100 characters, ending with a hash. Trustees compare only the
 * hash, which does not depend on the arguments' names.
 */
export function reportedFilter(filter: { readonly text: string; readonly topics: object }): string {
  const hash = createHash("sha256").update(JSON.stringify(filter.topics)).digest("hex");
  return `${plainText(filter.text, 82)} #${hash.slice(0, 16)}`;
}
