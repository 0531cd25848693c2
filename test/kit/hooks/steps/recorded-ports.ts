import type { SubmissionStore, TallyStore } from "@quorate/core/ports";
import { overriding } from "@quorate/engine";
import type { SubmitterPorts } from "@quorate/etcd-mode/submitter-program";
import { wrapping } from "../wrapping.ts";
import { nowUs, type StepFile } from "./step-file.ts";
import { attemptOf, banOf, batchOf, CHAIN, type Recipe, SUBMISSIONS, TALLY } from "./steps.ts";

/** The submitter's ports. Put faults and mutants around these: the record is of what reached the world. */
export function withStepLog(ports: SubmitterPorts, log: StepFile): SubmitterPorts {
  const submissions = recordedSubmissions(ports.submissions, log);
  return {
    ...ports,
    store: recordedTally(ports.store, log),
    submissions,
    apiSubmissions: submissions,
    chain: recorded(ports.chain, CHAIN, log),
  };
}

export const recordedCollector = <Store extends object>(store: Store, log: StepFile): Store =>
  recorded(store, TALLY, log);

/** Also records the bans and batches that the watch brings. */
export function recordedTally<Store extends TallyStore>(store: Store, log: StepFile): Store {
  const watch: TallyStore["watch"] = (after, onChanges, options) =>
    store.watch(
      after,
      (set) => {
        const revision = Number(set.revision);
        for (const one of set.changes) {
          if (one.kind === "batch" && one.batch) log.saw("asked", [batchOf(one.id, one.batch)]);
          if (one.kind === "ban")
            log.saw("watch", [{ revision, peerId: one.peerId, ban: one.ban && banOf(one.ban) }]);
        }
        return onChanges(set);
      },
      options,
    );
  return overriding<TallyStore>(recorded(store, TALLY, log), { watch }) as Store;
}

/** Also records what is signed inside `assign`: its reply may be lost. */
export function recordedSubmissions(store: SubmissionStore, log: StepFile): SubmissionStore {
  const assign: SubmissionStore["assign"] = (lease, request, options) => {
    // The call below begins at once, and so gets this number.
    const call = log.nextCall;
    const sign: typeof request.sign = async (nonce) => {
      const signed = await request.sign(nonce);
      const attempts = [attemptOf({ ...signed, kind: "ORIGINAL" })];
      log.write([{ call, nonce: Number(nonce), attempts }]);
      return signed;
    };
    return port.assign(lease, { ...request, sign }, options);
  };
  const port = recorded(store, SUBMISSIONS, log);
  return overriding(port, { assign });
}

/** The port with the methods of a table on record. A call that fails gets no outcome: it may still take effect. */
function recorded<Port extends object>(port: Port, recipes: object, log: StepFile): Port {
  return wrapping(port, recipes as Record<string, Recipe>, (real, { steps, replies, saw }, op) => {
    // Most reads repeat the one before. Only what is new is recorded.
    let seen = new Set<string>();
    return async (...args) => {
      const calls = log.begin(op, steps?.(...args) ?? []);
      const result = await real(...args);
      const [endedAt, added] = [nowUs(), replies?.(result)];
      log.write(
        calls.map((call, i) => {
          const reply = added?.[i] ?? (result !== false && result !== "fenced");
          return { call, endedAt, outcome: reply ? "done" : "refused", ...Object(reply) };
        }),
      );
      const sights = new Map(saw?.(result, ...args).map((one) => [JSON.stringify(one), one]));
      log.saw(
        op,
        [...sights].flatMap(([text, sight]) => (seen.has(text) ? [] : [sight])),
      );
      seen = new Set(sights.keys());
      return result;
    };
  });
}
