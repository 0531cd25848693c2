import type { ScenarioContext } from "../scenario.ts";

/** What the command line asks for. A part has its own default for what is left out. */
export interface BenchOptions {
  readonly nodes?: number;
  readonly rate?: number;
  readonly seconds?: number;
  readonly warm?: number;
  readonly batch: number;
  readonly inFlight: number;
  readonly profile?: string;
  readonly ids?: readonly number[];
  readonly votes?: number;
  readonly beforeUpgrade?: true;
  readonly order?: "etcd" | "trustees";
  readonly rounds?: number;
  readonly alone?: boolean;
  readonly release?: string;
  readonly delay?: boolean;
  readonly unpaced?: true;
  readonly plain?: boolean;
  readonly questions?: boolean;
  readonly times?: readonly number[];
  readonly startsOnly?: boolean;
  readonly load?: string;
  readonly absent?: number;
  readonly drain?: number;
  readonly slowdown?: number;
  readonly window?: number;
}

/** The document of `--json`, without the machine. Null: that part did not run. */
export type Figures = Record<
  | "commitPath"
  | "saturation"
  | "rates"
  | "idle"
  | "trickle"
  | "idleBridge"
  | "start"
  | "growth"
  | "scaling"
  | "order"
  | "catchUp"
  | "newcomer"
  | "age"
  | "feed"
  | "questions"
  | "questionDelay"
  | "manyQuestions"
  | "waitingQuestions"
  | "lists"
  | "payout"
  | "backlog"
  | "etcdMemory"
  | "oneNode"
  | "committee"
  | "whole"
  | "overload",
  object | null
>;

/** One question, which one table answers. */
export interface Part {
  readonly name: string;
  readonly question: string;
  /** It has at most so many measurements, and as many warm-ups. Default 6. */
  readonly rowsMax?: number;
  /** After so long with its defaults it has failed. Default 10. */
  readonly minutesMax?: number;
  measure(
    context: ScenarioContext,
    options: BenchOptions,
  ): Promise<{
    readonly figures: Partial<Figures>;
    readonly lines: readonly string[];
    /** Wrong results. Slowness is none. */
    readonly problems?: readonly string[];
  }>;
}

/** More than two thirds, such as 7 of 10. */
export const thresholdOf = (nodes: number): number => Math.floor((2 * nodes) / 3) + 1;

/** A figure with three significant digits, or all before the point. */
export const rounded = (figure: number): number =>
  figure >= 100 ? Math.round(figure) : Number(figure.toPrecision(3));

/** Rows as a Markdown table. The keys are its headings. */
export function table(rows: readonly Readonly<Record<string, number | string>>[]): string[] {
  const textOf = (cell: number | string): string => {
    if (typeof cell === "string") return cell;
    return Number.isFinite(cell) ? String(rounded(cell)) : "–";
  };
  const head = Object.keys(rows[0] ?? {});
  const body = rows.map((row) => Object.values(row).map(textOf));
  const widths = head.map((_, i) => Math.max(...[head, ...body].map((row) => row[i]?.length ?? 0)));
  return [head, widths.map((width) => "-".repeat(width)), ...body].map(
    (row) => `| ${row.map((cell, i) => cell.padStart(widths[i] ?? 0)).join(" | ")} |`,
  );
}
