import { type Command, CommanderError, InvalidArgumentError } from "commander";

/** The exit code of wrong usage. It is never the 1 that means "something was found". */
export const USAGE_ERROR = 2;

/** Runs a program's command line. */
export async function runCommandLine(program: Command): Promise<void> {
  try {
    await program.exitOverride().parseAsync();
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    // Commander has said what is wrong, or printed the help that was asked for.
    process.exitCode = error.exitCode === 0 ? 0 : USAGE_ERROR;
  }
}

/** A parser for an option's value. */
export const wholeNumberFrom =
  (least: number) =>
  (text: string): number => {
    if (/^\d+$/.test(text) && Number.isSafeInteger(Number(text)) && Number(text) >= least)
      return Number(text);
    throw new InvalidArgumentError(`It must be a whole number from ${least} up.`);
  };

/** Progress goes to standard error, so that standard output holds only the report. */
export const say = (line: string): void => void process.stderr.write(`${line}\n`);

/** Prints a report as one JSON document, or else its lines. */
export function printReport(
  { json }: { readonly json?: boolean },
  report: object,
  lines: readonly string[],
): void {
  process.stdout.write(`${json === true ? JSON.stringify(report, null, 2) : lines.join("\n")}\n`);
}

/** "a 1, b 2" */
export const listCounts = (counts: Readonly<Record<string, number>>): string =>
  Object.entries(counts)
    .map(([name, count]) => `${name} ${count}`)
    .join(", ");
