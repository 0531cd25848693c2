// Looks for other consumers that pay the same deposits as a deployed one.

import { dirname } from "node:path";
import {
  accumulate,
  type Coverage,
  coverageOf,
  describeOverlap,
  routeKeyOf,
  undeclaredOverlaps,
} from "@quorate/bridge/deposits";
import { findServedRoutes, RouteHistory } from "@quorate/bridge/observer";
import { withChecksum } from "@quorate/evm";
import { describeProblems, loadRoutes } from "@quorate/platform/settings";
import { check, type DoctorCheck } from "../../../doctor/check.ts";
import { usageError } from "../../../shell/failure.ts";
import type { BridgeAccess } from "../compare.ts";
import { compareWithDeployed, coverageIn, findEarlierConsumers } from "./deployed-routes.ts";

const KEY = "source.startBlock";

/**
 * Searches the bridge files in the same directory, and the deployer's earlier contracts.
 * @param observerFile an observer's configuration, whose present and removed routes are searched too
 */
export async function checkOverlaps(
  access: BridgeAccess,
  observerFile: string | undefined,
): Promise<readonly DoctorCheck[]> {
  const { file } = access;
  const { deployment, guard } = file.bridge;
  if (deployment === undefined) return [];
  const { address, payer, nonce } = deployment;
  const own = coverageIn(file, address);
  const neighbours = await compareWithDeployed(access, address, {});
  const checks = [...neighbours.checks];
  const searched = ["the bridge files in this directory"];

  const routes = observerFile === undefined ? [] : routesKnownTo(observerFile);
  if (observerFile !== undefined) searched.push(`the routes of ${observerFile}`);
  for (const { other } of undeclaredOverlaps(own, routes)) {
    const detail = describeOverlap(own, other, `a present or removed route of ${observerFile}`);
    checks.push(check(KEY, guard === undefined ? "warn" : "fail", detail));
  }
  if (checks.length > 0) return [...checks, ...neighbours.gaps];

  if (payer !== undefined && nonce !== undefined) {
    searched.push("the deployer's recent contracts");
    const cleared = [...neighbours.cleared, ...routes.map(({ consumer }) => consumer)];
    // Only warn: a route's end block is not on the chain, so such a consumer may be a legitimate
    // predecessor.
    for (const earlier of await findEarlierConsumers(access, { payer, nonce }, cleared)) {
      const detail = `the same key has deployed ${withChecksum(earlier)} for this source. Unless its route ends before block ${own.startBlock}, deposits are paid twice`;
      checks.push(check(KEY, "warn", detail, "put its bridge file into this directory"));
    }
  }
  checks.push(...neighbours.gaps);
  if (checks.length > 0) return checks;
  return [check(KEY, "ok", `no undeclared overlap with ${searched.join(", or ")}`)];
}

function routesKnownTo(observerFile: string): readonly Coverage[] {
  const loaded = loadRoutes({ file: observerFile, env: {} });
  if (!loaded.ok) throw usageError(describeProblems(loaded.error));
  const present = loaded.value.map(({ settings }) => settings);
  const known = new Map<string, Coverage>();
  for (const route of [
    ...new RouteHistory(dirname(observerFile)).routes("configured"),
    ...findServedRoutes(present.map(({ stateFile }) => stateFile)).values(),
    ...present.map(coverageOf),
  ])
    known.set(routeKeyOf(route), accumulate(known.get(routeKeyOf(route)), route));
  return [...known.values()];
}
