import { type Vitals, vitalsSchema } from "@quorate/platform/http/vitals";
import type { ApiAddress } from "../../shell/find-tokens.ts";
import { type DoctorCheck, notChecked, probe, verdicts } from "../check.ts";
import { fetchOwn } from "./own-api.ts";

export interface RunningProcess extends Vitals {
  readonly uptimeSeconds: number;
}

/**
 * Asks the running process for its vitals.
 * @returns null if it answers without them, as the previous release does before an upgrade
 */
export async function fetchVitals(
  api: ApiAddress,
  signal: AbortSignal,
): Promise<RunningProcess | null> {
  const response = await fetchOwn(api, "/health?vitals", { signal });
  if (!response.ok) throw new Error(`/health answers with status ${response.status}`);
  const { uptimeSeconds, vitals } = (await response.json()) as Record<string, unknown>;
  if (vitals === undefined) return null;
  return { ...vitalsSchema.parse(vitals), uptimeSeconds: Number(uptimeSeconds) };
}

/**
 * Judges the running process's vitals.
 * @param name the check that is shown if they are not available
 */
export async function checkVitals(
  api: ApiAddress,
  name: string,
  judge: (running: RunningProcess) => DoctorCheck[],
): Promise<DoctorCheck[]> {
  const running = await probe((signal) => fetchVitals(api, signal));
  if (!running.ok) return [notChecked(name, running.problem)];
  if (running.value !== null) return judge(running.value);
  return [verdicts(name).ok("unknown until the running process is upgraded")];
}
