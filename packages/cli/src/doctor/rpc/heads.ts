import type { Clock } from "@quorate/core/ports";
import { type HeadOptions, HeadReader, type Section } from "@quorate/evm";
import { check, type DoctorCheck, probe } from "../check.ts";

/** Maximum timeout of one request, in ms, so that a silent endpoint leaves time for the others. */
const REQUEST_MS_MAX = 4_000;

/**
 * Returns a warning if an endpoint or the whole chain is stalled, or if the check can't be made.
 */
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
