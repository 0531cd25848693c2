// When a person may be told that a guard is paused, although endpoints fail or differ. This rule is pure.

/** What one endpoint shows of a guard. */
export interface PauseView {
  readonly state: "paused" | "paying" | "unreadable";
  /** Its newest block so far, or -1. */
  readonly block: number;
  /** A pause was offered to it alone. */
  readonly wasTried: boolean;
  /** It has been asked for a while, and has shown no new block. */
  readonly isStill: boolean;
}

/**
 * An endpoint that says "paused" may lie, or be stalled in an earlier pause. So one that says
 * otherwise is overruled only by a majority, or if it is dead or stalled itself. And unless it is
 * behind that majority, it gets its own chance to pause first.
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
