import type { DocumentComparison, DocumentDiff, NodeClient, ProgressOptions } from "@quorate/api";
import { nodeClientFrom } from "../../shell/clients.ts";
import { command, flag, flagOr, toggle } from "../../shell/command.ts";
import { CliError, exitCodeIf, usageError } from "../../shell/failure.ts";
import { NODE, wholeNumber } from "../../shell/options.ts";
import type { Output } from "../../shell/terminal.ts";
import { NAME, withProgress } from "./calls.ts";
import { describeDocument, describeOther, renderDifference } from "./render.ts";
import { WholeUnits } from "./whole-units.ts";

/** The largest page of the route. */
const PAGE_MAX = 10_000;

const diff = command({
  inputs: {
    name: NAME,
    limit: flagOr(
      100,
      "--limit <number>",
      "how many rows or lines to show for each other value",
      wholeNumber(1, PAGE_MAX),
    ),
    all: toggle("--all", "show every row or line that differs"),
    decimals: flag(
      "--decimals <numbers>",
      "show a list's amounts as `ask --decimals` reads them, such as 1.5, and not in base units",
      (text) => text.split(",").map(wholeNumber(0, 77)),
    ),
    node: NODE,
  },
  examples: [
    "quorate diff payout-7 --decimals 18",
    "quorate diff payout-7 --all --json | jq '.others[].difference'",
  ],
  notes: `The node fetches the file behind each other trustee's value, and verifies it against that value.
"here" is this trustee's file, and "there" the other. Each needs \`ask\` with --document or --list.
Exit code 0: no other value is known. 1: one differs, or the files can't be compared.`,
  run: async ({ name, limit, all, decimals, node }, out) => {
    if (decimals !== undefined && out.json)
      throw usageError("--json has the amounts in base units: leave out --decimals");
    const client = nodeClientFrom(node);
    const options = withProgress(out);
    const first = await client.diff(name, { limit: all ? PAGE_MAX : limit }, options);
    const pages = (other: DocumentComparison) => laterPages(client, name, other, options);
    if (!out.json)
      await print(first, all ? pages : null, new WholeUnits(first.here, decimals), out);
    else if (!all) out.answer(first, null);
    else {
      const others: DocumentComparison[] = [];
      for (const other of first.others)
        others.push((await Array.fromAsync(pages(other))).reduce(joined, other));
      out.answer({ ...first, others }, null);
    }
    return exitCodeIf(first.others.length === 0);
  },
});

export const COMMANDS = { diff };

async function print(
  { here, others }: DocumentDiff,
  pagesAfter: ((other: DocumentComparison) => AsyncIterable<DocumentComparison>) | null,
  units: WholeUnits,
  out: Output,
): Promise<void> {
  const style = out.dataStyle;
  out.data(`${style.bold("here")}: ${here.valueHex}, ${describeDocument(units.ofDocument(here))}`);
  if (others.length === 0) out.data("no trustee is known to have another value");
  for (const other of others.map((one) => units.ofComparison(one))) {
    out.data(`\n${style.bold(describeOther(other))}\n${renderDifference(other, true, style)}`);
    if (pagesAfter === null && other.next !== null) out.data("and more: --all shows them");
    for await (const page of pagesAfter?.(other) ?? []) {
      out.data(renderDifference(units.ofComparison(page), false, style));
      await out.flush?.();
      if (out.isClosed?.()) return;
    }
  }
}

/** @throws if a later page can't be compared, so that a part is never taken for the whole */
async function* laterPages(
  client: NodeClient,
  name: string,
  { value, next }: DocumentComparison,
  options: ProgressOptions,
): AsyncGenerator<DocumentComparison> {
  for (let after = next; after !== null;) {
    const [page] = (await client.diff(name, { value, after, limit: PAGE_MAX }, options)).others;
    if (page?.failure !== null)
      throw new CliError(
        `the comparison is incomplete: ${page?.failure ?? "the value has changed"}`,
      );
    yield page;
    after = page.next;
  }
}

function joined(all: DocumentComparison, page: DocumentComparison): DocumentComparison {
  const [before, added] = [all.difference, page.difference];
  const { next } = page;
  if (before?.kind === "list" && added?.kind === "list")
    return { ...all, next, difference: { ...before, rows: before.rows.concat(added.rows) } };
  if (before?.kind === "text" && added?.kind === "text")
    return { ...all, next, difference: { ...before, lines: before.lines.concat(added.lines) } };
  return all;
}
