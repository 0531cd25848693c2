import { Job, type JobDependencies } from "@quorate/core/runtime";

/** The pause between two steps, in ms. It leaves most of the time to votes. */
const PAUSE_MS = 40;

/**
 * Adds checksums to the rows that an older release has written, in the background, so that the first
 * start of this release takes no longer with a large file. The file stores the progress.
 */
export function checksumJob(
  name: string,
  file: { addChecksums(): boolean },
  dependencies: JobDependencies,
): Job {
  let hasMore = false;
  const work = async (): Promise<void> => {
    hasMore = file.addChecksums();
  };
  const everyMs = (): number | null => (hasMore ? PAUSE_MS : null);
  return new Job({ name, work, everyMs, advisory: true }, dependencies);
}
