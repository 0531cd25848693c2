// How `deposit` and `guard` reach a route's chains. They need no node and no token.

import { existsSync } from "node:fs";
import {
  AgreedChain,
  ConsumerHistory,
  type GuardOrigin,
  type GuardStatus,
  HeadReader,
  outlastingLag,
} from "@quorate/chain-evm/internal";
import { type EvmAddress, isRecord, parseEvmAddress } from "@quorate/core";
import { composeSource, Health, type SourceConnection } from "@quorate/deposits/internal";
import type { FinalityMode } from "@quorate/ports";
import { toolDependencies } from "@quorate/provision";
import { describeProblems, loadSettings, type ObserverSettings } from "@quorate/settings";
import { loadRoutes, relaySchema, type WatchSettings } from "@quorate/settings/internal";
import { flag, type ValuesOf } from "../../command.ts";
import { CliError, usageError } from "../../failure.ts";
import { peekConfig } from "../../find-tokens.ts";
import { httpUrls, parsedBy } from "../../options.ts";
import type { Output } from "../../terminal.ts";
import { chainIdAt } from "../cluster/chain-id.ts";

export const ROUTE = {
  config: flag(
    "-c, --config <file>",
    "a relay's or an observer's configuration; else relay.json or observer.json here",
  ),
  route: flag("--route <name>", "one of an observer's several routes"),
  rpc: flag(
    "--rpc <urls>",
    "endpoints of the consumer's chain, separated by commas; of several, two must agree",
    httpUrls,
  ),
};

export const GUARD = {
  ...ROUTE,
  guard: flag(
    "--guard <address>",
    "the guard, with --rpc in place of a configuration",
    parsedBy(parseEvmAddress),
  ),
};

export interface Destination {
  readonly rpcUrls: readonly string[];
  readonly chainId: number;
  readonly consumer: EvmAddress;
  readonly finality: FinalityMode;
  readonly timeoutMs: number;
  readonly quiet?: boolean | undefined;
  readonly leastTipGwei?: number | undefined;
  /** These two are known from a relay's configuration. */
  readonly function?: string | undefined;
  readonly gasMax?: bigint;
}

export interface RoutePlace {
  readonly source: ObserverSettings["source"];
  readonly destination: Destination;
  readonly watch: WatchSettings | null;
}

/** A guard at the newest block. */
export interface GuardAccess {
  readonly destination: Destination;
  /** Null if flags have named the guard. */
  readonly route: RoutePlace | null;
  readonly history: ConsumerHistory;
  readonly block: number;
  /** The block's time, in seconds since the Unix epoch. */
  readonly now: number;
  readonly origin: GuardOrigin;
  readonly status: GuardStatus;
}

const USUAL = { finality: { kind: "finalized" }, timeoutMs: 10_000 } as const;

/** @throws CliError */
export function loadRoute({ config, route, rpc }: ValuesOf<typeof ROUTE>): RoutePlace {
  const { env } = process;
  const file = config ?? env["QUORATE_CONFIG"] ?? ["relay.json", "observer.json"].find(existsSync);
  const tree = file === undefined ? {} : peekConfig(file);
  if (tree !== null && ("nodeId" in tree || "postgres" in tree))
    throw usageError(
      `${file} is a node's or the submitter's, and has no route: give --config with a relay's or an observer's configuration. With compose, use the observer's container`,
    );
  if (file === undefined)
    throw usageError(
      "name the route: give --config with a relay's or an observer's configuration. docs/build/relay.md shows one, and its key may be left out",
    );
  if (isRelays(tree ?? {})) {
    if (route !== undefined) throw usageError("a relay has one route: leave out --route");
    const loaded = loadSettings({ schema: relaySchema, file, env });
    if (!loaded.ok) throw usageError(describeProblems(loaded.error));
    const { source, destination, sender } = loaded.value;
    const rpcUrls = rpc ?? destination.rpcUrls;
    const sending = { leastTipGwei: sender.leastTipGwei, gasMax: BigInt(sender.paymentGasMax) };
    return { source, destination: { ...destination, ...sending, rpcUrls }, watch: null };
  }
  const loaded = loadRoutes({ file, env });
  if (!loaded.ok) throw usageError(describeProblems(loaded.error));
  const [chosen, another] = loaded.value.filter(
    ({ name }) => route === undefined || name === route,
  );
  if (chosen === undefined || another !== undefined) {
    const names = loaded.value.map(({ name }) => name).join(", ") || "none";
    throw usageError(`--route must name one of the routes of ${file}. They are: ${names}`);
  }
  const { source, destination, watch = null } = chosen.settings;
  const rpcUrls = rpc ?? watch?.rpcUrls;
  if (rpcUrls === undefined)
    throw usageError(`${file} names no endpoint of chain ${destination.chainId}: give --rpc`);
  const { leastTipGwei, quiet } = watch ?? {};
  return { source, destination: { ...USUAL, ...destination, rpcUrls, leastTipGwei, quiet }, watch };
}

function isRelays(tree: object): boolean {
  const destination = "destination" in tree ? tree.destination : null;
  if (isRecord(destination) && "rpcUrls" in destination) return true;
  return process.env["QUORATE_DESTINATION_RPC_URLS"] !== undefined;
}

export function openSource({ source }: RoutePlace): SourceConnection {
  const tools = outlastingLag(toolDependencies());
  const counters = { endpointFaults: { inc: (): void => {} } };
  return composeSource(source, { ...tools, health: new Health(tools), counters });
}

/** @param rank a pause waits out no rate limit @throws CliError, ChainError */
export async function openGuard(
  given: ValuesOf<typeof GUARD>,
  rank?: "pause",
): Promise<GuardAccess> {
  const { route, destination } = await placeOfGuard(given);
  const chain = new AgreedChain({ ...destination, rank }, outlastingLag(toolDependencies()));
  const head = await chain.head({});
  const block = Number(head.number);
  const history = new ConsumerHistory(chain, destination.consumer, block, {});
  const origin = await history.guard.origin(block);
  if (origin === null)
    throw new CliError(
      `chain ${destination.chainId} has no QuorateGuard at ${destination.consumer}: check the address and the endpoints. A QuorateLogConsumer has no limit and no pause`,
    );
  const status = await history.guard.status(block);
  return { destination, route, history, block, now: Number(head.timestampSeconds), origin, status };
}

/** Stalled endpoints show a guard as it was, without a later theft or pause. */
export async function warnOfStalls(
  { destination, route }: GuardAccess,
  out: Output,
): Promise<void> {
  const section = route?.watch ? "watch" : "destination";
  const { clock } = toolDependencies();
  const problem = await new HeadReader(section, destination, { clock }).lookOnce({});
  if (problem !== null) out.warn(problem);
}

async function placeOfGuard(
  given: ValuesOf<typeof GUARD>,
): Promise<Pick<GuardAccess, "route" | "destination">> {
  const { guard: consumer, rpc: rpcUrls } = given;
  if (consumer === undefined) {
    const route = loadRoute(given);
    return { route, destination: route.destination };
  }
  if (given.config !== undefined)
    throw usageError("--config names the guard already: leave out --guard");
  if (rpcUrls === undefined) throw usageError("--guard needs --rpc");
  const chainId = await chainIdAt(rpcUrls);
  return { route: null, destination: { ...USUAL, rpcUrls, chainId, consumer } };
}
