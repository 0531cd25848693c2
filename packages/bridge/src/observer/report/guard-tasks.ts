import type { Task } from "@quorate/core/runtime";
import type { Environment } from "../../deposits/source/compose-source.ts";
import { AnnouncedCalls } from "../funds/announced-calls.ts";
import { GuardFunds } from "../funds/guard-funds.ts";
import type { WatchedSettings } from "../watch/compose-watch.ts";
import type { WatchRunner } from "../watch/watch-runner.ts";
import { reporter } from "./reporter.ts";
import { waitingHoldsOf, watchReportOf, wholeAnnouncementsOf } from "./watch-report.ts";

/**
 * The tasks that report a guard's state and funds to the node. They keep running while the watch or
 * its route is stopped.
 */
export function guardTasks(
  { node, destination, watch }: WatchedSettings,
  runner: WatchRunner,
  environment: Environment,
): Record<string, Task> {
  const announced = new AnnouncedCalls(() => runner.state().announcements, environment.logger);
  const funds = new GuardFunds(
    destination,
    watch,
    environment,
    (hold) => runner.hasVerified(hold),
    announced,
  );
  const reading: Record<string, Task> = {
    [`${runner.name}, reading funds`]: (options) =>
      funds.run(options, () => runner.guardTransactions),
  };
  if (watch.standalone === true) return reading;
  return {
    ...reading,
    [`${runner.name}, reporting`]: reporter(node, environment, {
      subject: "the watch",
      make: () => watchReportOf(destination, runner.state(), announced),
      send: (client, report, signal) => client.reportWatch(report, { signal }),
    }),
    [`${runner.name}, reporting funds`]: reporter(node, environment, {
      subject: "the guard's funds",
      make: () => {
        if (funds.report === null) return null;
        const state = runner.state();
        const announcements = wholeAnnouncementsOf(state, announced);
        return { ...funds.report, announcements, awaitingApproval: waitingHoldsOf(state) };
      },
      send: (client, report, signal) => client.reportFunds(report, { signal }),
    }),
  };
}
