import { existsSync } from "node:fs";
import { join } from "node:path";
import {
  attemptIds,
  type ClusterId,
  type EvmAddress,
  formatValue,
  formatValueHex,
  hostOf,
  parseClusterId,
  parseEvmAddress,
  parseTxId,
  type QuestionName,
  recordKeyOf,
  type TxId,
  unwrap,
} from "@quorate/core";
import { lacksSecondProvider, sharedDomainAdvice } from "@quorate/core/connections";
import { ChainError, type FinalityMode } from "@quorate/core/ports";
import { type CommandReader, openCommandReader, type Reading } from "@quorate/evm";
import { toolDependencies } from "@quorate/founding";
import { chainIdAt, type Finality, finalityFrom, isDevelopmentChain } from "../shell/chains.ts";
import { command, flag, flagOr, toggle, type ValuesOf } from "../shell/command.ts";
import { CONFIG, settingsIn } from "../shell/config/process-config.ts";
import { type CommandContext } from "../shell/context.ts";
import { timeoutSeconds } from "../shell/duration-flags.ts";
import { CliError, exitCodeIf, usageError } from "../shell/failure.ts";
import { findConfigFile } from "../shell/find-tokens.ts";
import { httpUrls, parsedBy, TX_OR_QUESTION } from "../shell/options.ts";
import { OWN_ENDPOINT } from "../shell/own-endpoint.ts";
import { fields } from "../shell/table.ts";
import type { Output } from "../shell/terminal.ts";
import { AS, nameIn, twoReadings } from "./reading.ts";
import { depositHint } from "./render/deposit-hint.ts";
import { waitFor } from "./voting/wait-for.ts";

const TIMEOUT_MS = 10_000;
const POLL_MS = 1_000;
/** The finality that `cluster create` chooses for a development chain that mines on a timer. */
const DEVELOPMENT_CONFIRMATIONS = 2;
/** After this many ms without a block, suggest that the chain may mine only on demand. */
const STILL_MS = 15_000;

export const PLACE = {
  rpc: flag(
    "--rpc <urls>",
    "EVM endpoints, separated by commas; of several, two must agree",
    httpUrls,
  ),
  ownEndpoint: OWN_ENDPOINT,
  contract: flag("--contract <address>", "the cluster's recorder", parsedBy(parseEvmAddress)),
  clusterId: flag("--cluster-id <id>", "the cluster's name", parsedBy(parseClusterId)),
  finality: flag(
    "--finality <depth>",
    "finalized, safe or a number of confirmations",
    finalityFrom,
  ),
  config: CONFIG,
};

interface Place {
  readonly rpcUrls: readonly string[];
  readonly chainId: number;
  readonly contractAddress: EvmAddress;
  readonly clusterId: ClusterId;
  readonly finality: FinalityMode;
  readonly timeoutMs: number;
}

/** An id under which the result can be recorded. */
interface Candidate {
  readonly txId: TxId;
  /** Null for the given id itself. */
  readonly attempt: number | null;
}

const result = command({
  inputs: {
    text: TX_OR_QUESTION,
    as: AS,
    ...PLACE,
    wait: toggle("-w, --wait", "wait until the result is final"),
    timeout: flagOr(
      1_800,
      "-t, --timeout <duration>",
      "how long --wait waits: in seconds, or such as 2h",
      timeoutSeconds,
    ),
  },
  examples: [
    "quorate result report-1 --wait",
    "quorate result tx-1 --rpc https://a.example,https://b.example --contract 0x… --cluster-id my-cluster",
    "quorate result tx-1 --config node.json --json | jq -r .value",
  ],
  notes: `It needs no node and no token. Without --contract it reads a configuration, or that of \`dev up\`.
It reads the text as an id, and as a question's name. If both have a record, it fails unless --as chooses.
Aborts are not recorded on the chain: \`quorate tx\` says why an id has no result.
Exit code 0: the result is final, 1: there is none, it is ambiguous or not final, or the chain can't be read.`,
  run: async ({ text, as, wait, timeout, ...given }, out, context) => {
    const name = nameIn(text, as);
    const own = as === "question" ? [] : [{ txId: text, attempt: null }];
    const candidates = [...own, ...(name === null ? [] : attemptsOf(name))];
    const place = await findPlace(given, context);
    const { clusterId, chainId, contractAddress } = place;
    await using reader = openCommandReader(place, toolDependencies());
    const read = () => readResult(reader, clusterId, text, candidates);
    const hint = depositHint(text);
    if (hint !== null && wait) out.note(hint);
    const reading = wait ? untilFinal(read, explainerOf(reader), timeout * 1_000, out) : read();
    const found = await reading;
    const { txId, attempt, record, final } = found;
    const key = recordKeyOf(clusterId, txId);
    out.answer(
      {
        txId,
        attempt,
        recorded: record !== null,
        value: record?.value ?? null,
        valueHex: record && formatValueHex(record.value),
        final,
        blockNumber: record?.blockNumber ?? null,
        key,
        clusterId,
        chainId,
        contractAddress,
      },
      fields([
        ["id", `${txId} of cluster ${clusterId}`],
        ["attempt", attempt === null ? null : String(attempt)],
        ...describeReading(found),
        ["key", key],
        ["contract", `${contractAddress} on chain ${chainId}`],
      ]),
    );
    if (hint !== null && !wait && record === null) out.note(hint);
    return exitCodeIf(final === true);
  },
});

export const COMMANDS = { result };

/**
 * A question's final result, from the chain alone.
 * @throws CliError if it has none
 */
export async function readFinalValue(
  name: QuestionName,
  given: ValuesOf<typeof PLACE>,
  context: CommandContext,
): Promise<bigint> {
  const place = await findPlace(given, context);
  await using reader = openCommandReader(place, toolDependencies());
  const text = unwrap(parseTxId(name));
  const { record, final } = await readResult(reader, place.clusterId, text, attemptsOf(name));
  if (record !== null && final === true) return record.value;
  throw new CliError(`the chain has no final result of ${name}: see "quorate result ${name}"`);
}

export function describeReading(reading: Reading): readonly (readonly [string, string])[] {
  const { record } = reading;
  if (record === null)
    return [
      ["value", "none in the contract now, but it may still get one"],
      [
        "retry",
        "a plain vote under a new id only if `quorate tx` shows a final abort. It also says when one will be final. A question keeps its name",
      ],
    ];
  return [
    ["value", formatValue(record.value)],
    ["final", describeFinality(reading)],
    ["block", String(record.blockNumber)],
  ];
}

function describeFinality({ final, unsure = [] }: Reading): string {
  if (final === null)
    return `unknown to ${unsure.join(" and ")}: ask an endpoint that keeps the final block's state`;
  return final ? "yes" : "not yet: a reorg can undo it";
}

/**
 * @returns a function that explains why a recorded result is not final yet. It tracks the head
 * across calls, to detect a stalled chain.
 */
function explainerOf(reader: CommandReader): () => Promise<string> {
  let head = { number: -1n, sinceMs: 0 };
  return async () => {
    const number = await reader.head();
    if (number !== head.number) head = { number, sinceMs: performance.now() };
    if (performance.now() - head.sinceMs < STILL_MS) return "waiting until it is final…";
    return `waiting for blocks on top of it, but the chain is stalled at block ${number}. If it never has reorgs and mines only for transactions, like Hardhat and Ganache, give --finality 0, and set the cluster's chain.finality to 0`;
  };
}

/**
 * Polls until the result is final, and retries transient endpoint errors. On timeout it resolves to
 * the last reading.
 */
function untilFinal<Found extends Reading>(
  read: () => Promise<Found>,
  whyNotFinal: () => Promise<string>,
  timeoutMs: number,
  out: Output,
): Promise<Found> {
  const progressOf = async ({ record, final }: Reading): Promise<string | null> => {
    if (final !== false) return null;
    return record === null ? "waiting for a result…" : await whyNotFinal();
  };
  const mayPass = (error: unknown): boolean => error instanceof ChainError && error.retryable;
  return waitFor({ read, progressOf, mayPass, pollMs: POLL_MS, timeoutMs }, out);
}

/**
 * Reads the one record among the ids that a text can mean.
 * @throws CliError if several have a record, final or not
 */
async function readResult(
  reader: CommandReader,
  clusterId: ClusterId,
  text: TxId,
  candidates: readonly Candidate[],
): Promise<Candidate & Reading> {
  const readings = await reader.read(candidates.map(({ txId }) => recordKeyOf(clusterId, txId)));
  const recorded = candidates.flatMap((candidate, at) => {
    const { record, ...finality } = readings[at] ?? { record: null, final: false };
    return record === null ? [] : { ...candidate, record, ...finality };
  });
  const [first, second] = recorded;
  if (first === undefined) return { txId: text, attempt: null, record: null, final: false };
  if (second === undefined) return first;
  const attempts = recorded.filter(({ attempt }) => attempt !== null);
  if (attempts.length === 1)
    throw twoReadings(
      text,
      `has the value ${formatValue(first.record.value)}`,
      `has the value ${formatValue(second.record.value)} under ${second.txId}`,
    );
  throw new CliError(
    `${text} has no single result, because ${recorded.map(({ txId }) => txId).join(" and ")} each have a record. If they are plain ids, name one of them, with --as id. If ${text} is a question, too many trustees are faulty: do not act on it, and tell the operator`,
  );
}

function attemptsOf(name: QuestionName): Candidate[] {
  return attemptIds(name).map((txId, at) => ({ txId, attempt: at + 1 }));
}

async function findPlace(given: ValuesOf<typeof PLACE>, context: CommandContext): Promise<Place> {
  const { rpc, contract, clusterId, finality, ownEndpoint } = given;
  if (contract === undefined && clusterId === undefined) {
    const { chain, ...settings } = settingsIn(given.config ?? (await findConfig(context)));
    // A configuration's trust in its own endpoint does not pass to those of --rpc.
    const isTrusted = ownEndpoint ?? (rpc === undefined && chain.quorum === 1);
    if (!isTrusted) requireSecondProvider(rpc ?? chain.rpcUrls);
    return {
      ...chain,
      clusterId: settings.clusterId,
      rpcUrls: rpc ?? chain.rpcUrls,
      finality: finality === undefined ? chain.finality : modeOf(finality),
    };
  }
  if (given.config !== undefined)
    throw usageError("--config names the cluster already: leave out --contract and --cluster-id");
  if (rpc === undefined || contract === undefined || clusterId === undefined)
    throw usageError("give all of --rpc, --contract and --cluster-id");
  if (!ownEndpoint) requireSecondProvider(rpc);
  const chainId = await chainIdAt(rpc);
  const usual = (await isDevelopmentChain(chainId, rpc)) ? DEVELOPMENT_CONFIRMATIONS : "finalized";
  return {
    rpcUrls: rpc,
    chainId,
    contractAddress: contract,
    clusterId,
    finality: modeOf(finality ?? usual),
    timeoutMs: TIMEOUT_MS,
  };
}

/** Scripts pay on this command's exit code, so one provider must not decide it. */
function requireSecondProvider(rpcUrls: readonly string[]): void {
  if (!lacksSecondProvider(rpcUrls)) return;
  throw usageError(
    `${hostOf(rpcUrls[0] ?? "")} is the only provider of chain endpoints, so it could invent a result. Give --rpc the URLs of two or more providers. If it is a chain node that you run, add --own-endpoint${sharedDomainAdvice(rpcUrls)}`,
  );
}

async function findConfig({ findDevCluster }: CommandContext): Promise<string> {
  const own = findConfigFile(undefined, ["node.json", "submitter.json"]);
  if (own !== null) return own;
  const directory = process.env["QUORATE_CLUSTER_DIR"] ?? (await findDevCluster()) ?? ".";
  const files = ["trustee-1/node.json", "submitter/submitter.json"];
  const found = files.map((file) => join(directory, file)).find(existsSync);
  if (found !== undefined) return found;
  throw usageError("name the cluster: give --rpc, --contract and --cluster-id, or --config");
}

function modeOf(depth: Finality): FinalityMode {
  return typeof depth === "number" ? { kind: "confirmations", blocks: depth } : { kind: depth };
}
