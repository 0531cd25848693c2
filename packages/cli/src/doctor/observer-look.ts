import { LogEndpoint } from "@quorate/chain-evm/source";
import { hostOf } from "@quorate/core";
import { composeConnections, type Connections, readStatus } from "@quorate/observer";
import { type Clock, localOrigin, SILENT } from "@quorate/ports";
import type { ObserverSettings } from "@quorate/settings";
import { createMetrics } from "@quorate/telemetry";
import { askHealth } from "../commands/healthcheck.ts";
import { peekConfig } from "../find-tokens.ts";
import { check, type DoctorCheck, probe, verdicts } from "./check.ts";

/** By the keys that only an observer has, so that a faulty file is recognised too. */
export function isObserverConfig(file: string | null): boolean {
  const config = peekConfig(file ?? "") ?? {};
  return !("clusterId" in config) && ("source" in config || "destination" in config);
}

/** Asks an observer's endpoints, its node and its own process. It casts and stores nothing. */
export async function lookAtObserver(
  settings: ObserverSettings,
  clock: Clock,
): Promise<readonly DoctorCheck[]> {
  const environment = { clock, logger: SILENT, metrics: createMetrics() };
  const composed = await probe(async () => composeConnections(settings, environment));
  if (!composed.ok) return [check("config", "fail", composed.problem)];
  const { source, api } = settings;
  return await Promise.all([
    ...source.rpcUrls.map((url) => checkEndpoint(url, source, composed.value)),
    checkNode(composed.value),
    checkProcess(api),
  ]);
}

async function checkEndpoint(
  url: string,
  source: ObserverSettings["source"],
  connections: Connections,
): Promise<DoctorCheck> {
  const { ok, warn, fail } = verdicts(`source ${hostOf(url)}`);
  const endpoint = new LogEndpoint({ ...source, url, topic: connections.topic }, connections);
  const final = await probe((signal) => endpoint.finalBlock({ signal }));
  if (!final.ok) return fail(final.problem, "see source.rpcUrls");
  const detail = `its final block is ${final.value}`;
  if (source.rpcUrls.length > 1) return ok(detail);
  return warn(detail, "add endpoints: a wrong log from the only one can get this trustee banned");
}

async function checkNode({ node }: Connections): Promise<DoctorCheck> {
  const { ok, fail } = verdicts("node");
  const status = await probe((signal) => readStatus(node, signal));
  return status.ok
    ? ok(`${status.value.nodeId} answers`)
    : fail(status.problem, "see node.url and node.tokenFile");
}

async function checkProcess({ host, port }: ObserverSettings["api"]): Promise<DoctorCheck> {
  const { ok, warn, fail, skip } = verdicts("process");
  if (port === 0) return skip("api.port is not fixed");
  const url = localOrigin(host, port);
  const health = await askHealth(url, "/ready");
  if (!health.ok) return fail(health.detail, "start `quorate observe`, or read its log");
  return health.hasWarnings ? warn(health.detail, `see ${url}/ready`) : ok(health.detail);
}
