import type { StatsFs } from "node:fs";
import { stat, statfs } from "node:fs/promises";
import { hasNoRoom } from "@quorate/core";
import { isNearlyFull } from "@quorate/platform/telemetry";
import { type DoctorCheck, probe, verdicts } from "./check.ts";
import { sizeOf } from "./storage.ts";

const ADVICE = "free some space, or enlarge the disk. Keep all of Quorate's files";

/**
 * Checks each disk that holds one of these folders, once. It needs no running process, because a
 * full disk may be what has stopped it. A missing folder is skipped, and left to its own check.
 */
export async function checkFreeSpace(folders: readonly string[]): Promise<DoctorCheck[]> {
  const byDevice = new Map<number, DoctorCheck>();
  for (const folder of folders) {
    const disk = await probe(() => Promise.all([stat(folder), statfs(folder)]));
    if (!disk.ok) continue;
    const [{ dev }, space] = disk.value;
    if (!byDevice.has(dev)) byDevice.set(dev, judgeSpace(folder, space));
  }
  return [...byDevice.values()];
}

export function judgeSpace(folder: string, space: StatsFs): DoctorCheck {
  const { ok, warn, fail } = verdicts("free space");
  if (hasNoRoom(space)) return fail(`the disk is full at ${folder}`, ADVICE);
  const detail = `${sizeOf(space.bavail * space.bsize)} at ${folder}`;
  return isNearlyFull(space) ? warn(`only ${detail}`, ADVICE) : ok(detail);
}
