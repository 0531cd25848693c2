import { type Connections, InstallationMonitor } from "@quorate/bridge/observer";
import type { ObserverSettings } from "@quorate/platform/settings";
import { check, type DoctorCheck, notChecked, probe } from "../../doctor/check.ts";

/** Timeout in ms. It is long, because the application's events may have to be searched first. */
const TIMEOUT_MS = 30_000;

type Finding = InstallationMonitor["findings"][number];

export const checkOfFinding = ({ name, level, detail, advice }: Finding): DoctorCheck =>
  level === "unknown" ? notChecked(name, detail) : check(name, level, detail, advice);

/** Whether the application requires the route's adapter. A fault only warns, because the observer still works. */
export async function lookAtInstallation(
  settings: ObserverSettings,
  connections: Connections,
): Promise<readonly DoctorCheck[]> {
  const monitor = InstallationMonitor.open(settings, connections);
  if (monitor === null) return [];
  const checked = await probe((signal) => monitor.check(signal), TIMEOUT_MS);
  const problem = checked.ok ? monitor.problem : checked.problem;
  const checks = monitor.findings.map((finding) =>
    checkOfFinding(finding.level === "fail" ? { ...finding, level: "warn" } : finding),
  );
  return problem === null ? checks : [...checks, notChecked("installation", problem)];
}
