import { logHashOf, logKeyOf, numberLogs, type ObservedLog, type Route } from "@quorate/chain-evm";
import type { SourceLog } from "@quorate/chain-evm/source";
import type { SourceEvent } from "../state.ts";

/** Gives each log its key and its hash. @param logs all logs of whole blocks */
export function eventsOf(
  route: Route,
  logs: readonly SourceLog[],
): readonly (SourceEvent & ObservedLog)[] {
  return numberLogs(logs).map((log) => ({
    ...log,
    key: logKeyOf(route, log),
    hash: logHashOf(route, log),
  }));
}
