import { existsSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { safeBatchFileOf } from "@quorate/bridge/chain";
import { CliError, codeOf } from "../../../shell/failure.ts";
import { jsonDocument } from "../../../shell/terminal.ts";
import type { OwnerCall } from "./owner-calls.ts";
import { ensureFile } from "@quorate/platform/files";

export interface SafeFile {
  readonly file: string;
  readonly from: string;
  readonly when: string;
}

/**
 * Writes the calls as files for a Safe's Transaction Builder. A Safe executes each file as one
 * transaction, so a delayed call can't share a file with its announcement, or with another move,
 * which takes millions of gas. For `x.json`, the announcement goes into `x.announce.json`, and a
 * second pair into `x.2.announce.json` and `x.2.json`.
 * @param now the time of the guard's block, in seconds since the Unix epoch
 */
export function writeSafeFiles(
  path: string,
  calls: readonly OwnerCall[],
  { chainId, now }: { readonly chainId: number; readonly now: number },
): SafeFile[] {
  const batches = Map.groupBy(calls, (call) => (call.kind === "immediate" ? call.from : call));
  const stem = path.replace(/\.json$/i, "");
  let number = 1;
  const files = [...batches.values()].flatMap((batch) => {
    const [first] = batch;
    if (first === undefined) return [];
    const { kind, from, when } = first;
    const parts = `${number === 1 ? "" : `.${number}`}${kind === "announcement" ? ".announce" : ""}`;
    if (kind !== "announcement") number++;
    const content = safeBatchFileOf({
      chainId,
      safe: from,
      name: batch.map(({ call }) => call).join(", "),
      description: [...batch.flatMap(({ change }) => change ?? []), `Execute ${when}`].join(". "),
      createdAtMs: now * 1_000,
      calls: batch,
    });
    return [{ file: parts === "" ? path : `${stem}${parts}.json`, from, when, content }];
  });
  for (const { file } of files)
    if (existsSync(file) && !isReplaceable(file))
      throw new CliError(
        `${file} exists, and is not a Safe transaction file: give --safe another name`,
      );
  const leftOver = [".announce", ".2.announce", `.${number}.announce`, `.${number}`]
    .map((parts) => `${stem}${parts}.json`)
    .find((name) => existsSync(name) && !files.some(({ file }) => file === name));
  if (leftOver !== undefined)
    throw new CliError(
      `${leftOver} belongs to an earlier call, and signers could mistake it for a part of this one: remove it, or give --safe another name`,
    );
  return files.map(({ content, ...written }) => {
    try {
      ensureFile(written.file, 0o666);
      writeFileSync(written.file, `${jsonDocument(content)}\n`);
    } catch (error) {
      throw new CliError(`${written.file} can't be written (${codeOf(error)})`);
    }
    return written;
  });
}

/**
 * Only an empty file or an earlier Safe file may be replaced, so that a typo can't overwrite a
 * configuration or a key.
 */
function isReplaceable(file: string): boolean {
  const stats = statSync(file);
  if (!stats.isFile()) return false;
  return stats.size === 0 || readFileSync(file, "utf8").includes('"createdFromSafeAddress"');
}
