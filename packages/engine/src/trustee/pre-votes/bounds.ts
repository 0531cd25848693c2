import { PAGE_MAX } from "./messages.ts";

/** What the exchange keeps and sends at most. */
export interface Bounds {
  /** The questions that are open here, and the other names that are cached, together. */
  readonly namesMax: number;
  /** The other names that are cached however many questions are open. */
  readonly otherNamesMin: number;
  /** The pre-votes of each kind of ended question that stay on offer for a day. */
  readonly endedMax: number;
  /** The pre-votes in a message. */
  readonly pageMax: number;
}

/**
 * A node whose backend is away has room for as many questions as it could have open. An open question
 * takes more memory than a cached name, so the node needs most memory when `openMax` are open. The
 * other names then take 10 MB.
 */
export function boundsFor(openMax: number): Bounds {
  const otherNamesMin = 20_000;
  return { namesMax: openMax + otherNamesMin, otherNamesMin, endedMax: 10_000, pageMax: PAGE_MAX };
}
