// A command for one guard runs for each route of an observer's configuration, unless --route names one.

import type { ValuesOf } from "../../shell/command.ts";
import { exitCodeIf, messageOf } from "../../shell/failure.ts";
import type { Output } from "../../shell/terminal.ts";
import { type GUARD, severalRoutesOf } from "./route-access.ts";

/**
 * Runs a command for all routes concurrently. A failure of one route does not stop the others. With
 * several routes, the JSON document has a list `routes`, whose entries have the name in `route`,
 * and any error in `problem`.
 * @param run calls `out.answer` once, and resolves to whether it succeeded
 * @returns the exit code
 */
export async function forEachRoute<Given extends ValuesOf<typeof GUARD>>(
  given: Given,
  out: Output,
  run: (given: Given, out: Output) => Promise<boolean>,
): Promise<number> {
  const names = severalRoutesOf(given);
  if (names === null) return exitCodeIf(await run(given, out));
  const outcomes = names.map(async (route) => {
    const document = { route };
    const keep = (fields: unknown, text: string | null): void => {
      Object.assign(document, fields);
      if (!out.json) out.data(`${out.dataStyle.bold(`route ${route}`)}\n${text}\n`);
    };
    const own: Output = {
      ...out,
      answer: keep,
      note: (text) => out.note(`${route}: ${text}`),
      warn: (text) => out.warn(`${route}: ${text}`),
    };
    const isOk = await run({ ...given, route }, own).catch((error: unknown) => {
      keep({ problem: messageOf(error) }, out.dataStyle.bad(messageOf(error)));
      return false;
    });
    return { document, isOk };
  });
  const all = await Promise.all(outcomes);
  out.answer({ routes: all.map(({ document }) => document) }, null);
  const failed = all.filter(({ isOk }) => !isOk).map(({ document }) => document.route);
  if (failed.length > 0) out.warn(`these routes need your attention: ${failed.join(", ")}`);
  return exitCodeIf(failed.length === 0);
}
