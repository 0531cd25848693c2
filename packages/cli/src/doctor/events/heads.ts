import { type HeadOptions, HeadReader, type Section } from "@quorate/chain-evm/internal";
import type { Clock } from "@quorate/ports";
import { check, type DoctorCheck, probe } from "../check.ts";

/** Leaves time for the other requests after a silent endpoint. */
const REQUEST_MS_MAX = 4_000;

/** A warning if an endpoint is stalled, or its chain stands still. Else nothing. */
export async function checkHeads(
  section: Section,
  settings: HeadOptions,
  clock: Clock,
): Promise<readonly DoctorCheck[]> {
  const timeoutMs = Math.min(settings.timeoutMs, REQUEST_MS_MAX);
  const heads = new HeadReader(section, { ...settings, timeoutMs }, { clock });
  const found = await probe((signal) => heads.lookOnce({ signal }));
  const problem = found.ok ? found.value : `not checked: ${found.problem}`;
  const advice = "compare the newest block with another provider's, and replace a wrong endpoint";
  return problem === null ? [] : [check(`${section} heads`, "warn", problem, advice)];
}
