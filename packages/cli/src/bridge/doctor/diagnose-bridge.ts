import { dirname } from "node:path";
import type { Clock } from "@quorate/core/ports";
import { loadRoutes, loadSettings, observerSchema, relaySchema } from "@quorate/platform/settings";
import { type DoctorCheck, verdicts } from "../../doctor/check.ts";
import { type Given, originOf, withRpcChecks } from "../../doctor/diagnose.ts";
import { checkFreeSpace } from "../../doctor/free-space.ts";
import { checkOwners } from "../../doctor/owners.ts";
import { isObserverConfig, lookAtObserver } from "./observer-look.ts";
import { isRelayConfig, lookAtRelay } from "./relay-look.ts";

/** Checks everything that an observer or a relay needs. Null for another process's configuration. */
export async function diagnoseBridge(
  given: Given,
  clock: Clock,
): Promise<readonly DoctorCheck[] | null> {
  if (given.kind !== undefined) return null;
  if (isRelayConfig(given.file, given.env)) return await diagnoseRelay(given, clock);
  return isObserverConfig(given.file) ? await diagnoseObserver(given, clock) : null;
}

async function diagnoseObserver(given: Given, clock: Clock): Promise<readonly DoctorCheck[]> {
  const { ok, fail } = verdicts("config");
  const loaded = loadRoutes(given);
  if (!loaded.ok)
    return loaded.error.map(({ path, message, source }) =>
      fail(`${path}: ${message}`, `see ${source}`),
    );
  const routes = loaded.value;
  const rpcUrls = routes.flatMap(({ settings: { source, watch } }) => [
    ...source.rpcUrls,
    ...(watch?.rpcUrls ?? []),
  ]);
  const all = routes.map(({ settings }) => settings);
  const lookAt = () => lookAtObserver(routes, clock);
  const statePaths = all.map(({ stateFile }) => stateFile);
  return [
    ok(`observer (${originOf(observerSchema, given)})`),
    ...checkOwners({ configFile: given.file, settings: all, statePaths }),
    ...(await withRpcChecks(routes[0].settings, rpcUrls, clock, lookAt, all)),
    ...(await checkFreeSpace(statePaths.map(dirname))),
  ];
}

async function diagnoseRelay(given: Given, clock: Clock): Promise<readonly DoctorCheck[]> {
  const { ok, fail } = verdicts("config");
  const loaded = loadSettings({ schema: relaySchema, ...given });
  if (!loaded.ok)
    return loaded.error.map(({ path, message, source }) =>
      fail(`${path}: ${message}`, `see ${source}`),
    );
  const settings = loaded.value;
  const rpcUrls = [...settings.source.rpcUrls, ...settings.destination.rpcUrls];
  return [
    ok(`relay (${originOf(relaySchema, given)})`),
    ...checkOwners({ configFile: given.file, settings, statePaths: [settings.stateFile] }),
    ...(await withRpcChecks(settings, rpcUrls, clock, () => lookAtRelay(settings, clock))),
    ...(await checkFreeSpace([dirname(settings.stateFile)])),
  ];
}
