import { Follower } from "./model.ts";
import { type Call, callsOf, type Refusal, type Refuse } from "./recording.ts";
import { senderHistory } from "./sender-history.ts";
import { SUBMISSION, submissionTraces } from "./submission-trace.ts";
import { tallyHistory } from "./tally-history.ts";
import { VOTING } from "./voting-trace.ts";

export type TraceReport = ReturnType<typeof checkCalls>;

/** Checks recorded calls against the model, cluster by cluster. */
export function checkCalls(all: readonly Call[]) {
  const [voting, submission] = [new Follower(VOTING), new Follower(SUBMISSION)];
  const refusals: Refusal[] = [];
  const refuse: Refuse = (call, about, guard) =>
    void refusals.push({ about, call, guard, by: "order" });
  /** What could not be checked, in words. */
  const unfollowed: string[] = [];
  const counts = {
    transactions: 0,
    commits: 0,
    /** Commits without a reply that took effect, as later steps show. */
    inferred: 0,
    results: 0,
    nonces: 0,
    sends: 0,
    /** Results that a person or a contradiction took out of the model. */
    beyondTheModel: 0,
  };
  for (const [cluster, calls] of Map.groupBy(all, ({ run }) => run.clusterId)) {
    const { commits, traces, withoutCharter } = tallyHistory(calls, voting, refuse);
    refusals.push(...voting.refusals(traces));
    const applied = [...commits.values()].flat();
    counts.transactions += commits.size;
    counts.commits += applied.length;
    counts.inferred += applied.filter(({ outcome }) => outcome === "unknown").length;
    if (withoutCharter > 0)
      unfollowed.push(
        `${withoutCharter} transactions of ${cluster}: no process told their charter`,
      );
    // Each account has its own nonces.
    const submitted = calls.filter(({ run }) => run.program === "submitter");
    for (const own of Map.groupBy(submitted, ({ run }) => run.name).values()) {
      const history = senderHistory(own, commits, refuse);
      const results = submissionTraces(history, commits);
      refusals.push(...submission.refusals(results));
      counts.results += results.length;
      counts.nonces += history.slots.size;
      counts.sends += callsOf(own, "send").length;
      counts.beyondTheModel += history.beyond.size;
    }
  }
  const isEmpty = counts.commits + counts.results + counts.sends === 0;
  if (isEmpty) unfollowed.push("nothing was followed: no step on durable state is recorded");
  const ok = refusals.length === 0 && unfollowed.length === 0;
  const states = voting.states + submission.states;
  return { ok, isEmpty, counts: { calls: all.length, ...counts, states }, unfollowed, refusals };
}

/** A refused call without what every call has. */
export function stepText({ call }: Refusal): string {
  const { run: _run, place: _place, ...step } = call;
  return JSON.stringify(step);
}
