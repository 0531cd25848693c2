import { Doubt } from "@quorate/deposits/internal";
import { isRetryable } from "@quorate/ports";
import { argument, command, flagOr, toggle } from "../../command.ts";
import { timeoutSeconds } from "../../duration-flags.ts";
import { CliError, exitCodeIf } from "../../failure.ts";
import { wholeNumber } from "../../options.ts";
import { fields } from "../../render/table.ts";
import { interruptible } from "../../signals.ts";
import { waitFor } from "../wait-for.ts";
import {
  type Deposit,
  DepositLookUp,
  type LogStanding,
  type Stage,
  UnknownTransaction,
} from "./look-up-deposit.ts";
import { loadRoute, ROUTE } from "./route-access.ts";
import { hashOf } from "./words.ts";

const POLL_MS = 2_000;

const NEXT: Readonly<Record<Stage, string | null>> = {
  "not final": "the observers vote once its block is final",
  excluded:
    "it is older than the guard's first source block, or after source.endBlock, so this consumer never pays it",
  unrecorded: "`quorate tx` with this id shows the votes. Without any, check the observers",
  recorded: "a relay presents it, or you do: `quorate relay` with the same hash",
  held: "it exceeds the guard's allowance. A relay presents it again after that time",
  matured: "a relay presents it again, or you do: `quorate relay` with the same hash",
  paused: "it waits until the guard's owner resumes: see `quorate guard status`",
  displaced: "tell the guard's owner. A move makes it payable again: see docs/operate/theft.md",
  paid: null,
};

const NEXT_IF_REFUSED = "it can't be paid while that lasts. A relay tries again every few minutes";

const deposit = command({
  inputs: {
    hash: argument(
      "<txhash>",
      "the hash of a transaction on the source chain",
      hashOf("transaction's hash"),
    ),
    ...ROUTE,
    attemptsMax: flagOr(
      1_000,
      "--attempts-max <count>",
      "how many attempts of each log are searched",
      wholeNumber(1, 999_999),
    ),
    wait: toggle("-w, --wait", "wait until each log is paid"),
    timeout: flagOr(
      1_800,
      "-t, --timeout <duration>",
      "how long --wait waits: in seconds, or such as 2h",
      timeoutSeconds,
    ),
  },
  examples: [
    "quorate deposit 0x5e1f… --config relay.json",
    "quorate deposit 0x5e1f… --config observer.json --rpc https://… --wait",
    "quorate deposit 0x5e1f… --json | jq -r '.logs[].stage'",
  ],
  notes: `It reads only the two chains, and needs no node, token or key.
A log's stage is: not final, unrecorded, recorded, held, matured, paused, paid, displaced or excluded.
A payable log is simulated: if that fails, the line "refused" says why, and in JSON "refusal".
Exit code 0: each log is paid, 1: one is not, or the chains can't be read.`,
  run: async ({ hash, attemptsMax, wait, timeout, ...given }, out) => {
    const lookUp = new DepositLookUp(loadRoute(given), attemptsMax);
    const found = await interruptible(
      (name) => new CliError(`stopped by ${name}`),
      (signal) => {
        const read = (): Promise<Deposit> => lookUp.find(hash, signal);
        if (!wait) return read();
        const timeoutMs = timeout * 1_000;
        return waitFor({ read, progressOf, mayPass, pollMs: POLL_MS, timeoutMs }, out);
      },
    );
    out.answer(found, render(found));
    return exitCodeIf(found.logs.every(({ stage }) => stage === "paid"));
  },
});

export const COMMANDS = { deposit };

function progressOf({ logs }: Deposit): string | null {
  const open = logs.find(({ stage }) => stage !== "paid" && stage !== "excluded");
  return open === undefined
    ? null
    : `log ${open.ordinal}: ${describeStage(open)}${open.refusal === null ? "" : `, but ${open.refusal}`}…`;
}

/** The source may yet mine the transaction, and endpoints may fail or differ for a while. */
function mayPass(error: unknown): boolean {
  return error instanceof UnknownTransaction || error instanceof Doubt || isRetryable(error);
}

function render(found: Deposit): string {
  return fields([
    ["deposit", `${found.transactionHash} in block ${found.block} of chain ${found.sourceChainId}`],
    ["consumer", `${found.consumer} on chain ${found.destinationChainId}`],
    ...found.logs.flatMap((log) => [
      [`log ${log.ordinal}`, describeStage(log)] as const,
      ["  id", log.id] as const,
      ["  refused", log.refusal] as const,
      ["  next", log.refusal === null ? NEXT[log.stage] : NEXT_IF_REFUSED] as const,
    ]),
  ]);
}

function describeStage({ stage, heldUntil, attempt, payment }: LogStanding): string {
  const where =
    payment === null
      ? "in a transaction that these endpoints can't find: ask an archive node"
      : `in ${payment.transactionHash}, block ${payment.block}${payment.final ? "" : " (not final yet)"}`;
  if (stage === "paid") return `paid ${where}`;
  if (stage === "displaced") return `displaced: a forged log with its KEY was paid ${where}`;
  if (stage === "held") return `held until ${heldUntil}`;
  if (stage === "matured") return `matured: its hold ended at ${heldUntil}`;
  if (stage === "paused") return `paused, and ${attempt === null ? "not " : ""}recorded`;
  return stage;
}
