import { composeRelay, type LogReport, relayTransaction, runRelay } from "@quorate/bridge/relay";
import type { Hex, Logger } from "@quorate/core/ports";
import {
  describeProblems,
  loadSettings,
  type RelaySettings,
  relaySchema,
} from "@quorate/platform/settings";
import { createLogger, createMetrics, systemClock } from "@quorate/platform/telemetry";
import { InvalidArgumentError } from "commander";
import { argument, command, flag, flagOr, repeated, toggle } from "../shell/command.ts";
import { CliError, EXIT, exitCodeIf, usageError } from "../shell/failure.ts";
import { findProcessFile } from "../shell/find-tokens.ts";
import { blockNumber } from "../shell/options.ts";
import { useRpcHeaders } from "../shell/rpc-headers/use-headers.ts";
import { closeLog, interruptible } from "../shell/signals.ts";
import type { Output } from "../shell/terminal.ts";
import { hashOf } from "./payments/words.ts";

/**
 * The default number of an event log's voting attempts to search. After repeated aborts, observers
 * retry up to an hour apart, so this covers an outage of weeks.
 */
const ATTEMPTS_DEFAULT = 1_000;

/** The text for each stage. Each begins with the stage's name. */
const WORDS: Readonly<Record<LogReport["stage"], string>> = {
  new: "new: not checked yet",
  unrecorded: "unrecorded: the trustees' observers must vote on it first",
  recorded: "recorded",
  sent: "sent, waiting for a block",
  held: "held",
  paused: "paused: it waits until the guard's owner resumes",
  refused: "refused",
  parked: "parked",
  displaced:
    "displaced: the consumer has spent its KEY on a log with other content. Tell its owner",
  paid: "paid",
  excluded: "excluded",
};

const relay = command({
  inputs: {
    transactionHash: argument<string | undefined>(
      "[txhash]",
      "the hash of a transaction on the source chain, whose logs are to be paid",
    ),
    follows: toggle("--follow", "pay every recorded log, until stopped"),
    repeats: toggle("--again", "with a hash: have a QuorateRepeatableDvn verify its packets again"),
    config: flag(
      "-c, --config <file>",
      "the relay's configuration (default: relay.json in this directory) [QUORATE_CONFIG]",
    ),
    set: repeated("--set <path=value>", "any setting by its path; repeatable"),
    liftEnd: flag(
      "--lift-end <block>",
      "with --follow: let the settings widen this source.endBlock, which the cursor has passed",
      blockNumber,
    ),
    attemptsMax: flagOr(
      ATTEMPTS_DEFAULT,
      "--attempts-max <count>",
      "with a hash: how many attempts of each log are searched",
      attemptCount,
    ),
  },
  json: "with a hash, print one JSON document; otherwise log JSON despite log.pretty",
  examples: [
    "quorate relay --config relay.json --follow",
    `quorate relay --config relay.json 0x${"5e".repeat(32)}`,
  ],
  notes: `Anyone may run a relay, and several may run at once. It needs no token. A configuration:
  {
    "source": {
      "rpcUrls": ["https://a.example", "https://b.example", "https://c.example"],
      "chainId": 1, "address": "0x…", "startBlock": 21000000,
      "event": "Deposit(address indexed to, uint256 amount)"
    },
    "destination": {
      "rpcUrls": ["https://x.example", "https://y.example", "https://z.example"],
      "chainId": 100, "consumer": "0x…"
    },
    "payerKeyFile": "relay.key"
  }
For a consumer that is not a guard, name its function in destination.function.
docs/bridge/relay.md explains it. With a hash it exits with 0 if each log is paid, by any relay.
At an adapter, paid means attested: quorate deposit says whether the bridge has delivered it.`,
  run: async ({ transactionHash, follows, repeats, config, set, liftEnd, attemptsMax }, out) => {
    if ((transactionHash === undefined) === (follows === undefined))
      throw usageError("give either a source transaction's hash or --follow");
    if (repeats && follows) throw usageError("--again needs a transaction's hash, not --follow");
    const hash =
      transactionHash === undefined ? null : hashOf("transaction's hash")(transactionHash);
    const file = findProcessFile({ config, set }, "relay.json");
    const loaded = loadSettings({ schema: relaySchema, file, env: process.env, set });
    if (!loaded.ok) throw usageError(describeProblems(loaded.error));
    const settings = loaded.value;
    if (hash !== null) useRpcHeaders(settings);
    const logger = createLogger({
      level: hash !== null && settings.log.level === "info" ? "warn" : settings.log.level,
      pretty: !out.json && (hash !== null || settings.log.pretty),
      destination: "stderr",
    });
    return await interruptible(
      (name) => new CliError(`stopped by ${name}. A transaction that was sent may still be mined`),
      async (signal) => {
        if (hash !== null)
          return await payOne(settings, { hash, attemptsMax, repeats, logger, signal }, out);
        await runRelay(settings, { liftEnd, logger, signal });
        return EXIT.ok;
      },
    ).finally(() => closeLog(logger));
  },
});

export const COMMANDS = { relay };

function attemptCount(text: string): number {
  if (/^[1-9]\d{0,5}$/.test(text)) return Number(text);
  throw new InvalidArgumentError("It must be a whole number from 1 to 999999.");
}

async function payOne(
  settings: RelaySettings,
  given: {
    hash: Hex;
    attemptsMax: number;
    repeats: boolean | undefined;
    logger: Logger;
    signal: AbortSignal;
  },
  out: Output,
): Promise<number> {
  const { hash: transactionHash, attemptsMax, repeats, logger, signal } = given;
  const environment = { clock: systemClock(), logger, metrics: createMetrics() };
  const onProgress = (report: LogReport): void => {
    if (report.stage === "sent") out.note(lineOf(report));
  };
  const request = { transactionHash, attemptsMax, repeats, onProgress, signal };
  const logs = await relayTransaction(settings, composeRelay(settings, environment), request);
  out.answer({ transactionHash, logs }, logs.map(lineOf).join("\n"));
  return exitCodeIf(logs.every(({ stage }) => stage === "paid"));
}

function lineOf({ ordinal, stage, detail, presentedIn }: LogReport): string {
  const own = presentedIn === null ? "" : ` in transaction ${presentedIn}`;
  const words = stage === "paid" && own === "" ? "paid already" : WORDS[stage];
  return `log ${ordinal}: ${words}${stage === "parked" ? "" : own}${detail === null ? "" : `: ${detail}`}`;
}
