import { FORMATS, isRecord, NewerFormatError, ok, parseJson } from "@quorate/core";
import type { AbortOptions, LedgerFiles } from "@quorate/core/ports";
import { MANIFEST } from "./documents.ts";
import { readText } from "./shard.ts";

/**
 * Returns the manifest's unverified text, or null if there is none. Its major version gives the
 * format of the entries, tiles and checkpoint, so read the manifest first.
 * @throws NewerFormatError
 */
export async function readManifest(
  files: LedgerFiles,
  options: AbortOptions = {},
): Promise<string | null> {
  const text = await readText(files, MANIFEST, options);
  const json = parseJson(text ?? "", MANIFEST, ok);
  const version = json.ok && isRecord(json.value) ? json.value["version"] : null;
  const major = typeof version === "string" ? Number.parseInt(version, 10) : 1;
  if (major > FORMATS.ledger)
    throw new NewerFormatError(`${files.name}/${MANIFEST}`, major, FORMATS.ledger);
  return text;
}
