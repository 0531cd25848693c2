import type { TallyStorage } from "@quorate/ports";

/** A file is rewritten when so much of it is free: below that it is not worth a member's absence. */
const FREE_SHARE_MIN = 0.2;

/**
 * Whether etcd's file is to be rewritten for its size: the quota is on the file, free pages included, and a file that once grew
 * stays so large.
 * @param vainBytes how large it still was when it had last been rewritten
 */
export function isWorthRewriting(
  { quotaBytes, dbSizeBytes, dbSizeInUseBytes }: TallyStorage,
  highMark: number,
  vainBytes: number,
): boolean {
  if (quotaBytes === null) return false;
  const free = 1 - dbSizeInUseBytes / Math.max(1, dbSizeBytes);
  if (dbSizeBytes > quotaBytes * highMark && free > FREE_SHARE_MIN) return true;
  // Beyond it nothing is written, and what a compaction frees is counted a moment later. But it may not be the members' quota.
  return dbSizeBytes > quotaBytes && dbSizeBytes > vainBytes * (1 + FREE_SHARE_MIN);
}
