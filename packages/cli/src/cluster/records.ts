import { existsSync } from "node:fs";
import { formatValue } from "@quorate/core";
import type { ReviewFile } from "@quorate/core/ports";
import { createReviewFile, reviewPathOf } from "@quorate/platform/journals";
import { command, flag, group, required } from "../shell/command.ts";
import { configFileOf, settingsIn } from "../shell/config/process-config.ts";
import { CliError, usageError } from "../shell/failure.ts";
import { table } from "../shell/table.ts";

const CONFIG = flag(
  "-c, --config <file>",
  "the node's configuration (default: node.json in this directory)",
);
const STATES = ["unexplained", "unjudged", "acknowledged"] as const;
/** Maximum number of records listed for each state. A thief could create any number of them. */
const LISTED_MAX = 1_000;

const list = command({
  about: "show the final records for which this node has found no decision",
  inputs: { config: CONFIG },
  examples: ["quorate records list --config node.json"],
  notes: `Run it where the node's files are. An unexplained record raises UnexplainedRecord. An unjudged
one waits for a verdict: \`quorate status\` says why. It shows the oldest ${LISTED_MAX} of each state.`,
  run: async ({ config }, out) => {
    const { floor, throughBlock, counts, records } = withReview(config, (file) => ({
      ...file.progress(),
      counts: STATES.map((state) => [state, file.summary(state).count] as const),
      records: STATES.flatMap((state) =>
        file.list(state, LISTED_MAX).map(({ key, value, block, txHash }) => {
          return { state, block: String(block), key, value: String(value), txHash };
        }),
      ),
    }));
    const rows = records.map(({ state, block, key, value, txHash }) => {
      return [state, block, key, formatValue(value), txHash ?? "-"];
    });
    const read =
      throughBlock === null
        ? "the node has read no final block yet"
        : `the node checks records after block ${floor}, and has read through block ${throughBlock}`;
    const totals = counts.map(([state, count]) => `${count} ${state}`).join(", ");
    const head = ["STATE", "BLOCK", "KEY", "VALUE", "TRANSACTION"];
    const listed = rows.length === 0 ? [] : [table(head, rows, out.dataStyle.dim)];
    out.answer(
      {
        floor: String(floor),
        throughBlock: throughBlock?.toString() ?? null,
        counts: Object.fromEntries(counts),
        records,
      },
      [...listed, `${read}: ${totals}`].join("\n\n"),
    );
  },
});

const acknowledge = command({
  about: "clear this node's alert for the records up to a block",
  inputs: {
    config: CONFIG,
    through: required("--through <block>", "the last block whose records you have investigated"),
  },
  examples: ["quorate records acknowledge --through 21000000"],
  notes: `It covers the unexplained and unjudged records that the node has found so far, and keeps them in
the list. A later record raises the alert again. The node may be running.`,
  run: async ({ config, through }, out) => {
    if (!/^\d{1,18}$/.test(through))
      throw usageError('--through must be a block number: "quorate records list" shows them');
    const { acknowledged, left } = withReview(config, (file) => {
      const open = ["unjudged", "unexplained"] as const;
      const sum = (count: (state: (typeof open)[number]) => number): number =>
        open.reduce((total, state) => total + count(state), 0);
      return {
        acknowledged: sum((state) => file.move(state, "acknowledged", BigInt(through))),
        left: sum((state) => file.summary(state).count),
      };
    });
    out.answer({ acknowledged, left }, `records acknowledged: ${acknowledged}, left: ${left}`);
  },
});

export const COMMANDS = { records: group({ list, acknowledge }) };

function withReview<T>(config: string | undefined, task: (file: ReviewFile) => T): T {
  const settings = settingsIn(configFileOf(config));
  if (!("journalFile" in settings))
    throw usageError("only nodes review records: name a node's configuration with --config");
  const path = reviewPathOf(settings.journalFile);
  if (!existsSync(path))
    throw new CliError(
      `there is no ${path}: run this command on the node's machine, after the node has started once`,
    );
  const file = createReviewFile(path, { cluster: settings.charter }, "guest");
  file.open();
  try {
    return task(file);
  } finally {
    file.close();
  }
}
