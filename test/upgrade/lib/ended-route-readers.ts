// The readers of the files that `playEndedRoute` leaves.

import { readFileSync } from "node:fs";
import { SimClock } from "@quorate/testkit";
import { toEventSelector } from "viem";
import type { Reader } from "./fixtures.ts";
import { openRelayState, openStoredWatchFile } from "./payment-readers.ts";
import type { Release } from "./releases.ts";
import { rowsOf } from "./sqlite-files.ts";

const HOUR_MS = 3_600_000;

export const ENDED_ROUTE_READERS: Readonly<Record<string, Reader>> = {
  "a relay's passed end, filter and costly gas": async (release, path) => {
    const file = path("ended/relay.db");
    const paidAtMs = rowsOf(file).get("gas")[0].hour * HOUR_MS;
    const state = await openRelayState(release, file);
    const scope = await restartWithoutEnd(release, state.scope, path("ended/relay.json"));
    const costlyGas = state.gasOfDay(paidAtMs, "costly_gas");
    state.close();
    return { scope, costlyGas, rows: rowsOf(file) };
  },

  "an observer's passed end and filter": async (release, path) => {
    const { ObserverState } = await release.load("bridge/src/observer/state.ts");
    const state = new ObserverState(path("ended/observer-vault.db"), 0);
    const scope = await restartWithoutEnd(release, state.scope, path("ended/observer.json"));
    const events = state.openEvents();
    state.close();
    return { scope, events };
  },

  "a watch's open announcement": async (release, path) => {
    const { NoticeBook } = await release.load("bridge/src/observer/watch/notice-book.ts");
    const file = path("ended/observer-vault.watch-guard.db");
    const clock = new SimClock({ startMs: rowsOf(file).get("announcement")[0].read_ms });
    using database = await openStoredWatchFile(release, file);
    return new NoticeBook(database, clock).openAnnouncements();
  },
};

/** The stored end must outlast its setting, or a route and its successor would pay the same deposits. */
async function restartWithoutEnd({ load }: Release, scope, configFile: string) {
  const { filterOf } = await load("bridge/src/deposits/source/compose-source.ts");
  const { nameOfRoute, routeOf } = await load("bridge/src/deposits/rules/route.ts");
  const config = JSON.parse(readFileSync(configFile, "utf8"));
  const settings = config.routes?.[0] ?? config;
  const route = nameOfRoute(routeOf(settings), toEventSelector(settings.source.event));
  const hasNewFilter = scope.follow({
    route,
    endBlock: undefined,
    filter: filterOf(settings.source),
  });
  const { endBlock, hasEnded, problem } = scope;
  return { endBlock, hasEnded, hasNewFilter, hasProblem: problem !== null };
}
