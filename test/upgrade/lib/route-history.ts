import { dirname } from "node:path";
import type { Reader } from "./fixtures.ts";
import type { Release } from "./releases.ts";

const MODULE = "bridge/src/observer/routes/route-history.ts";
const ROUTE = {
  sourceChainId: 1,
  source: `0x${"1".repeat(40)}`,
  topic: `0x${"2".repeat(64)}`,
  destinationChainId: 2,
  consumer: `0x${"3".repeat(40)}`,
  startBlock: 5,
  endBlock: 90,
  filter: [null, [`0x${"4".repeat(64)}`]],
  sharedWith: [`0x${"5".repeat(40)}`],
};

export async function writeRouteHistory({ load }: Release, file: string): Promise<void> {
  const { RouteHistory } = await load(MODULE);
  const history = new RouteHistory(dirname(file));
  history.storeRoute("served", ROUTE);
  history.storeReorg(ROUTE, 40);
}

export const HISTORY_READERS: Readonly<Record<string, Reader>> = {
  "route-history.db": async ({ load }, path) => {
    const { RouteHistory } = await load(MODULE);
    const history = new RouteHistory(path("made"));
    // Only a write creates a missing file.
    history.storeRoute("configured", ROUTE);
    return { served: history.routes("served"), reorged: history.reorgedBlockOf(ROUTE) };
  },
};
