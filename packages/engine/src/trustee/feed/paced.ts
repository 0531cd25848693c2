import type { Clock } from "@quorate/core/ports";
import type { Options } from "../../shared/uses.ts";

/** The maximum pause, in ms, so that one slow answer does not suspend a scan for minutes. */
const REST_MS_MAX = 2_000;

/**
 * Yields the pages of a background scan. After each it pauses for `restFactor` times as long as
 * reading and using the page took, which leaves the rest of the time to voting.
 */
export async function* paced<Page>(
  pages: AsyncIterable<Page> | Iterable<Page>,
  restFactor: number,
  clock: Clock,
  options: Options,
): AsyncGenerator<Page> {
  let beganMs = clock.monotonicMs();
  for await (const page of pages) {
    yield page;
    await clock.sleep(restAfter(clock.monotonicMs() - beganMs, restFactor), options);
    beganMs = clock.monotonicMs();
  }
}

/** The pause after a page that took this long, both in ms. */
export const restAfter = (pageMs: number, restFactor: number): number =>
  Math.min(pageMs * restFactor, REST_MS_MAX);
