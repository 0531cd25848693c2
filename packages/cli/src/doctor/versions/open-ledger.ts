import type { NodeSettings, SubmitterSettings } from "@quorate/platform/settings";
import { type DoctorCheck, probe, verdicts } from "../check.ts";
import { fetchOwn } from "../process/own-api.ts";

const READERS = "give each reader of the ledger a token, or publish it with api.open";

/**
 * Warns if the running process serves its ledger without a token, and will stop doing so at its
 * next start. No configuration shows who reads the ledger, so only the operator can prepare them.
 */
export async function checkOpenLedger(
  settings: NodeSettings | SubmitterSettings,
): Promise<readonly DoctorCheck[]> {
  if (settings.api.open.includes("ledger")) return [];
  const policy = await probe(async (signal) =>
    (await fetchOwn(settings.api, "/ledger/policy", { signal })).text(),
  );
  if (!policy.ok || !/^quorum /m.test(policy.value)) return [];
  const advice =
    "nodeId" in settings
      ? READERS
      : `upgrade the submitters last, because a node of release 0.6.0 sends no token and would stop cosigning. Also ${READERS}`;
  const detail =
    "the running process serves every id and vote without a token. This release will ask for one";
  return [verdicts("open ledger").warn(detail, advice)];
}
