import type { NodeClient } from "@quorate/api";
import { parseQuestionName, type QuestionName } from "@quorate/core";
import { argument, flag, toggle, type ValuesOf } from "../../shell/command.ts";
import { usageError } from "../../shell/failure.ts";
import { NODE, parsedBy } from "../../shell/options.ts";
import type { Output } from "../../shell/terminal.ts";
import { readPatiently } from "../voting/look-up.ts";
import { VALUE_INPUTS } from "../voting/value-inputs.ts";
import { BATCH_ROWS } from "./give-rows.ts";
import { readRows } from "./rows.ts";

const { idColumn, valueColumn, asWritten } = VALUE_INPUTS;

/** The ways to choose the questions that a command acts on. */
export const SELECTION = {
  names: argument<readonly QuestionName[]>("[names...]", "the questions' names", (text, before) => [
    ...(before ?? []),
    parsedBy(parseQuestionName)(text),
  ]),
  file: flag("-f, --file <file>", "the questions of a file that `ask --file` takes"),
  idColumn,
  valueColumn,
  asWritten,
  disputed: toggle("--disputed", "every disputed question"),
  heldBy: flag("--held-by <trustee>", "every question that this trustee's dissent holds"),
  node: NODE,
};
export type Selection = ValuesOf<typeof SELECTION>;

/** A chosen question. A file's row also has its value. */
export interface Chosen {
  readonly name: string;
  readonly value?: bigint;
  readonly line?: number | undefined;
}

/** @throws CliError unless exactly one way is used */
export function checkSelection({ names, file, disputed, heldBy, ...given }: Selection): void {
  const ways = [names[0], file, disputed, heldBy].filter((way) => way !== undefined);
  if (ways.length !== 1) throw usageError("give names, --file, --disputed or --held-by: only one");
  if (file === undefined && (given.idColumn ?? given.valueColumn ?? given.asWritten) !== undefined)
    throw usageError("--id-column, --value-column and --as-written need --file");
}

/** Yields the chosen questions in batches of one request. */
export async function* select(
  client: NodeClient,
  given: Selection,
  out: Output,
): AsyncGenerator<readonly Chosen[]> {
  const { names, file, heldBy } = given;
  if (file !== undefined) {
    const rows = await readRows({ ...given, file }, [client], out);
    for (const batch of inBatches(rows))
      yield batch.map(({ txId, value, line }) => ({ name: txId, value, line }));
  } else if (names.length > 0) yield* inBatches([...new Set(names)].map((name) => ({ name })));
  else yield* disputes(client, heldBy);
}

async function* disputes(
  client: NodeClient,
  heldBy: string | undefined,
): AsyncGenerator<readonly Chosen[]> {
  const { trustees } = await readPatiently(() => client.status());
  const nodeIds = trustees.map(({ nodeId }) => nodeId);
  // A mistyped name would otherwise look like success.
  if (heldBy !== undefined && !nodeIds.includes(heldBy))
    throw usageError(`${heldBy} is not a trustee. The trustees are ${nodeIds.join(", ")}`);
  let after: string | undefined;
  do {
    const query = { state: ["disputed" as const], after, limit: BATCH_ROWS };
    const { questions, next } = await readPatiently(() => client.questions(query));
    yield questions
      .filter(
        (one) =>
          heldBy === undefined ||
          one.trustees?.some(({ nodeId, holds }) => nodeId === heldBy && holds === true),
      )
      .map(({ name }) => ({ name }));
    after = next ?? undefined;
  } while (after !== undefined);
}

function* inBatches<T>(items: {
  readonly length: number;
  slice(from: number, to: number): readonly T[];
}): Generator<readonly T[]> {
  for (let from = 0; from < items.length; from += BATCH_ROWS)
    yield items.slice(from, from + BATCH_ROWS);
}
