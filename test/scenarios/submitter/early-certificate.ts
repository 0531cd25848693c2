import { waitUntil } from "@quorate/dev/servers";
import { callsOf, findStepFiles, readCalls, wasBefore } from "../../models/trace/lib/recording.ts";
import { readPrefix } from "../lib/check/etcd-gateway.ts";
import { isQuiet } from "../lib/check/find.ts";
import type { Scenario } from "../lib/scenario.ts";

const WAIT_MS = 60_000;
const DIES_BEFORE_QUEUEING = "pg.enqueue.before=kill";
const QUEUES_LATE = [1, 2, 3].map((passage) => `pg.enqueue.before=lose@${passage}`).join(",");

/** An idle leader claims a result and asks for signatures in one commit, and queues the result afterwards. */
export const scenario: Scenario = {
  name: "early-certificate",
  summary:
    "a leader dies between claiming and queueing, and the next one stores the certificate before it queues: the result is recorded once",
  short: false,
  needs: "the submitter",
  play: async (context) => {
    const cluster = await context.cluster({
      absent: "all",
      submitters: 0,
      submitterSettings: { leaseTtlSeconds: 3 },
    });
    const { submitter, places, stepsDirectory } = cluster;
    const trustees = await context.trustees(cluster);
    const until = (what: string, holds: () => boolean | Promise<boolean>): Promise<void> =>
      waitUntil(holds, { what, timeoutMs: WAIT_MS, signal: context.signal });
    const isConfirmed = async (): Promise<boolean> => {
      const prefix = `/quorate/${places.clusterId}/transaction_status/`;
      const statuses = [...(await readPrefix(places.etcd, prefix)).values()];
      return statuses.includes("CONFIRMED") && (await isQuiet(places));
    };

    await submitter.start({ env: { CHAOS_FAULT_POINT: DIES_BEFORE_QUEUEING } });
    await until("a leader", async () => (await cluster.leader()) !== null);
    await trustees.decide([{ txId: "early", value: 7n }]);
    await until("the leader to die", () => !submitter.running);
    await submitter.start({ env: { CHAOS_FAULT_POINT: QUEUES_LATE } });
    await until("the result to be confirmed", isConfirmed);

    const { violations, figures } = await context.check(cluster, {
      values: new Map([["early", "7"]]),
    });
    const calls = readCalls(findStepFiles(stepsDirectory === null ? [] : [stepsDirectory]));
    const [queueing] = callsOf(calls, "enqueue");
    const wasEarly = callsOf(calls, "certify").some((one) => queueing && wasBefore(one, queueing));
    return {
      problems: [...violations, ...(wasEarly ? [] : ["no certificate came before the queueing"])],
      detail: figures,
    };
  },
};
