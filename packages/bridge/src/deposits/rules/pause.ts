// A pure rule that decides when a guard may be reported as paused, although endpoints fail or
// disagree.

/** What one endpoint shows of a guard. */
export interface PauseView {
  readonly state: "paused" | "paying" | "unreadable";
  /** The highest block that the endpoint has reported, or -1. */
  readonly block: number;
  /** True if sending a pause through this endpoint alone has been tried. */
  readonly wasTried: boolean;
  /** True if the endpoint has been polled for a while without reporting a new block. */
  readonly isStill: boolean;
}

/**
 * Whether the guard can be reported as paused. One endpoint's "paused" is not enough, because it
 * may be Byzantine, or stalled during an earlier pause. An endpoint that disagrees is ignored only
 * if a majority says "paused", or if it is offline or stalled. If it is readable and may be ahead
 * of the others, a pause must first have been sent through it.
 */
export function isPauseShown(views: readonly PauseView[]): boolean {
  const paused = views.filter(({ state }) => state === "paused");
  const others = views.filter(({ state }) => state !== "paused");
  const hadChance = ({ state, wasTried }: PauseView): boolean => state === "unreadable" || wasTried;
  if (paused.length === 0) return false;
  if (paused.length <= others.length) return others.every((one) => one.isStill && hadChance(one));
  const newest = Math.max(...paused.map(({ block }) => block));
  return others.every((one) => one.block <= newest || hadChance(one));
}
