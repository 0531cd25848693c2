import type { Runtime } from "node:inspector";
import type { Session } from "node:inspector/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { LIMITS } from "@quorate/core";

/**
 * The bounds of memory and rates while fuzzing. The real ones are for hours of traffic; a run of minutes
 * must fill every cache many times over, or nothing would be seen of one that has no bound.
 */
const TIGHTENED = {
  refusedVotesMax: 300,
  pendingVotesMax: 600,
  viewTransactionsMax: 300,
  authorAllowancesMax: 40,
  authorVotes: { perSecond: 1_500, burst: 750 },
  authorLoneTransactionsMax: 150,
} as const satisfies Partial<Record<keyof typeof LIMITS, unknown>>;

/** No collection of the node under test may grow beyond the largest bound and a frame's votes. */
export const COLLECTION_ENTRIES_MAX = 600 + 256;

/** @returns puts the real limits back. */
export function tightenLimits(): () => void {
  const before = { ...LIMITS };
  Object.assign(LIMITS, TIGHTENED);
  return () => void Object.assign(LIMITS, before);
}

setFlagsFromString("--expose-gc");
const gc: () => void = runInNewContext("gc");

/** Bytes in use after a full collection. */
export function heapBytes(): number {
  gc();
  gc();
  return process.memoryUsage().heapUsed;
}

/** The global by which the inspector hands objects over. */
const FOUND = "__quorateFuzzFound";

/** Every Map and Set in the heap, whichever private field it hides in. Walks the whole heap: dear. */
export async function allCollections(session: Session): Promise<{ readonly size: number }[]> {
  const found: { readonly size: number }[][] = [];
  Reflect.set(globalThis, FOUND, found);
  for (const expression of ["Map.prototype", "Set.prototype"]) {
    const objectGroup = "fuzz";
    const { result } = await session.post("Runtime.evaluate", { expression, objectGroup });
    const query = { prototypeObjectId: result.objectId!, objectGroup };
    const { objects }: Runtime.QueryObjectsReturnType = await session.post(
      "Runtime.queryObjects",
      query,
    );
    const functionDeclaration = `function () { globalThis.${FOUND}.push(this); }`;
    await session.post("Runtime.callFunctionOn", {
      functionDeclaration,
      objectId: objects.objectId,
    });
    await session.post("Runtime.releaseObjectGroup", { objectGroup });
  }
  Reflect.deleteProperty(globalThis, FOUND);
  if (found.length !== 2) throw new Error("the inspector did not list the collections");
  return found.flat();
}
