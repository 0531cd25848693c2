import { describeAbortFinality, describeAborts, type RecentAborts } from "@quorate/api/internal";
import type { Style } from "../../shell/terminal.ts";
import { table } from "../../shell/table.ts";

/**
 * The recent aborts in `quorate status`. Empty if there are none.
 * @param max how many of them to name
 */
export function renderAborts(aborts: RecentAborts, max: number, style: Style): string {
  if (aborts.count === 0) return "";
  const rows = aborts.newest.slice(0, max).map((abort) => {
    const paint = abort.final ? style.good : style.warn;
    return [abort.txId, abort.openedAt, abort.reason ?? "-", paint(describeAbortFinality(abort))];
  });
  const shown = rows.length < aborts.count ? `. The newest ${rows.length}:` : "";
  return [
    `${style.bold("Aborted ids:")} ${describeAborts(aborts)}${shown}`,
    table(["TX", "OPENED", "REASON", "FINAL"], rows, style.dim),
  ].join("\n");
}
