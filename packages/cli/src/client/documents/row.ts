import { readFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import type { ProvenRow } from "@quorate/api";
import {
  findPublishedRow,
  formatValueHex,
  type ListType,
  PAYOUT_TYPES,
  PUBLISHED_PATHS,
  parseCell,
  parseRoot,
  type QuestionName,
  whyUnreadable,
} from "@quorate/core";
import { openListHost } from "@quorate/evm";
import { nodeClientFrom } from "../../shell/clients.ts";
import { argument, command, flag, toggle } from "../../shell/command.ts";
import { CliError, usageError } from "../../shell/failure.ts";
import { NODE } from "../../shell/options.ts";
import { fields } from "../../shell/table.ts";
import { PLACE, readFinalValue } from "../result.ts";
import { NAME, TYPES, withProgress } from "./calls.ts";

export const row = command({
  about: "show one row of a result's list, with its Merkle proof",
  inputs: {
    name: NAME,
    key: argument("<key>", "the row's first cell, such as an address"),
    node: NODE,
    from: flag(
      "--from <url>",
      "read the files of `documents publish` at this URL or directory, and the root from the chain",
    ),
    root: flag(
      "--root <root>",
      "with --from: verify against this root, such as a payout's rootOf, and read no chain",
      (text) => {
        const root = parseRoot(text);
        if (root.ok) return root.value;
        throw usageError(root.error);
      },
    ),
    types: TYPES,
    args: toggle(
      "--args",
      "print only the cells and the proof, as arguments for a contract's call",
    ),
    ...PLACE,
  },
  examples: [
    "quorate documents row payout-7 0x70997970c51812dc3a010c7d01b50e0d17dc79c8",
    "quorate documents row payout-7 0x7099… --from https://example.org/payout-7 --rpc https://a.example,https://b.example --contract 0x… --cluster-id my-cluster",
    "quorate documents row payout-7 0x7099… --from https://example.org/payout-7 --root 0x5d1c…",
  ],
  notes: `With --from it needs no node and no token, and finds the chain as \`quorate result\` does.
Exit code 0: the row is proven. 1: there is no final result, or no such row, or it can't be verified.`,
  run: async ({ name, key, node, from, root, types, args, ...place }, out, context) => {
    const { config: _config, ...chain } = place;
    const namesChain = Object.values(chain).some((one) => one !== undefined);
    if (from === undefined && (namesChain || (types ?? root) !== undefined))
      throw usageError("--root, --types and the flags that name a chain need --from");
    if (root !== undefined && namesChain)
      throw usageError("with --root no chain is read: leave out the flags that name one");
    if (from !== undefined && node !== undefined)
      throw usageError("give --from or --node, not both");
    const found =
      from === undefined
        ? await nodeClientFrom(node).row(name, key, withProgress(out))
        : await publishedRow(from, { name, key, types: types ?? PAYOUT_TYPES }, async () =>
            root === undefined ? await readFinalValue(name, place, context) : BigInt(root),
          );
    if (found === null)
      throw new CliError(
        from === undefined
          ? `the list of ${name} has no row with the key ${key}`
          : `the published files list no row with the key ${key}. A host can leave a row out, so if you expect one, ask another host or a trustee`,
      );
    const proof = `[${found.proof.join(",")}]`;
    const shown = fields([
      ["question", found.name],
      ["root", found.valueHex],
      ["row", found.row.join(",")],
      ["proof", proof],
    ]);
    out.answer(found, args ? [...found.row, proof].join(" ") : shown);
  },
});

async function publishedRow(
  from: string,
  { name, key, types }: { name: QuestionName; key: string; types: readonly ListType[] },
  readRoot: () => Promise<bigint>,
): Promise<ProvenRow | null> {
  const cell = parseCell(types[0] ?? "address", key);
  if (!cell.ok) throw usageError(`the key is not valid: ${cell.error}`);
  const value = await readRoot();
  const root = formatValueHex(value);
  const found = await findPublishedRow(loaderOf(from), { root, types, key });
  if (!found.ok)
    throw new CliError(`the published files do not prove a row of ${name}: ${found.error}`);
  return found.value && { name, value: value.toString(), valueHex: root, types, ...found.value };
}

function loaderOf(from: string): (path: string) => Promise<unknown> {
  if (/^https?:\/\//i.test(from)) return openListHost(from).load;
  const folder = basename(from) === PUBLISHED_PATHS.manifest ? dirname(from) : from;
  return async (path) => {
    const file = join(folder, path);
    try {
      return JSON.parse(await readFile(file, "utf8"));
    } catch (cause) {
      const why =
        cause instanceof SyntaxError ? "is not JSON" : whyUnreadable(cause, process.getuid?.());
      throw new CliError(`${file} ${why}`, { cause });
    }
  };
}
