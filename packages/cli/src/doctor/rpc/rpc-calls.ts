import type { ApiAddress } from "../../shell/find-tokens.ts";
import { type DoctorCheck, probe, verdicts } from "../check.ts";
import { fetchOwn } from "../own-api.ts";

const MONTH_SECONDS = 30 * 86_400;
/**
 * Minimum uptime for a reliable estimate. Before that, the calls made during start-up distort the
 * rate.
 */
const SETTLED_SECONDS = 600;
const SERIES = /^chain_rpc_calls_total\{(.*)\} (\S+)$/gm;

// The number of calls is information for the operator, and never a fault.
const { ok } = verdicts("rpc calls");

/**
 * Estimates a month's RPC calls from the running process's counters. Returns no check if the
 * process is not running here, because the settings alone do not determine the number of calls.
 */
export async function askRpcCalls(api: ApiAddress, nowMs: number): Promise<DoctorCheck[]> {
  if (api.port === 0) return [];
  const metrics = await probe(async (signal) =>
    (await fetchOwn(api, "/metrics", { signal })).text(),
  );
  return metrics.ok ? estimateRpcCalls(metrics.value, nowMs) : [];
}

/**
 * Extrapolates the RPC call counters to a month.
 * @param metrics a process's `/metrics` text
 */
export function estimateRpcCalls(metrics: string, nowMs: number): DoctorCheck[] {
  const callsByEndpoint = new Map<string, number>();
  for (const [, labels = "", count] of metrics.matchAll(SERIES)) {
    const endpoint = endpointOf(labels);
    callsByEndpoint.set(endpoint, (callsByEndpoint.get(endpoint) ?? 0) + Number(count));
  }
  const [busiest] = [...callsByEndpoint].toSorted(([, a], [, b]) => b - a);
  const startSeconds = Number(/^process_start_time_seconds (\S+)$/m.exec(metrics)?.[1]);
  if (busiest === undefined || Number.isNaN(startSeconds)) return [];
  const seconds = Math.max(1, nowMs / 1_000 - startSeconds);
  const calls = callsByEndpoint.values().reduce((sum, count) => sum + count, 0);
  const monthly = (count: number): string => roughly((count * MONTH_SECONDS) / seconds);
  const [endpoint, endpointCalls] = busiest;
  const caveat =
    seconds < SETTLED_SECONDS ? ". The start makes that too high: repeat this in 10 minutes" : "";
  return [
    ok(
      `about ${monthly(calls)} in 30 days, with ${monthly(endpointCalls)} at the busiest endpoint (${endpoint}). ` +
        `This extrapolates the ${calls.toLocaleString("en")} calls since the process started ${spanOf(seconds)} ago${caveat}`,
    ),
  ];
}

function endpointOf(labels: string): string {
  const label = (name: string): string | undefined =>
    new RegExp(`(?:^|,)${name}="([\\w-]+)"`).exec(labels)?.[1];
  const route = label("route");
  const section = route === undefined ? label("chain") : `routes.${route}.${label("chain")}`;
  return `number ${label("endpoint")} of ${section}.rpcUrls`;
}

const roughly = (count: number): string =>
  count.toLocaleString("en", {
    notation: "compact",
    compactDisplay: "long",
    maximumSignificantDigits: 2,
  });

function spanOf(seconds: number): string {
  if (seconds < 120) return `${Math.round(seconds)} s`;
  if (seconds < 7_200) return `${Math.round(seconds / 60)} minutes`;
  return `${Math.round(seconds / 3_600)} hours`;
}
