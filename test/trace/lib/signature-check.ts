import { isDeepStrictEqual } from "node:util";
import type { Step, StepBatch } from "../../hooks/steps/step.ts";
import type { EtcdHistory } from "./etcd-history.ts";
import { type Call, type Run, wasBefore } from "./read-runs.ts";
import type { Refusal } from "./refusal.ts";

type StepOf<Op extends Step["op"]> = Extract<Step, { readonly op: Op }>;

/** One trustee's signature for one batch. */
interface Answer {
  readonly call: Call;
  readonly signer: string;
  readonly batch: StepBatch;
}

interface Claim {
  readonly call: Call;
  readonly txId: string;
  readonly value: string | null;
}

/** The claim that a call made. A signature may be all that shows that one without a reply was applied, if it can have been. */
function claimOf(call: Call, { commits }: EtcdHistory): readonly Claim[] {
  const { step, outcome } = call;
  if (step.op !== "etcd.commit" || step.decision?.kind !== "SUBMIT") return [];
  const known = commits.get(step.txId) ?? [];
  const stands =
    known.some((commit) => commit.call === call) ||
    (outcome.kind === "unknown" && !known.some((one) => one.step.version === step.version));
  return stands ? [{ call, txId: step.txId, value: step.decision.value }] : [];
}

/**
 * What trustees signed for, by the order of the record: a value only after the submitter's claim, an abort only where there
 * is none, and of the two one for each id. What was certified has as many signatures as the charter wants.
 */
export function wrongSignatures(
  cluster: string,
  runs: readonly Run[],
  history: EtcdHistory,
): readonly Refusal[] {
  const calls = runs.flatMap((run) => run.calls);
  const claims = Map.groupBy(
    calls.flatMap((call) => claimOf(call, history)),
    ({ txId }) => txId,
  );
  const batches = new Map<string, StepBatch>();
  for (const { sight } of runs.flatMap((run) => run.sights))
    if (sight.what === "batch") batches.set(sight.batch.id, sight.batch);
  const answers = calls.flatMap((call): readonly Answer[] => {
    if (call.step.op !== "etcd.answer") return [];
    const batch = batches.get(call.step.batch);
    return batch === undefined ? [] : [{ call, signer: call.step.signer, batch }];
  });
  const refuse = (about: string, { place, step }: Call, guard: string): Refusal => ({
    cluster,
    about,
    place,
    step,
    guard,
    state: null,
    by: "order",
  });
  return [
    ...answers.flatMap((answer) =>
      answer.batch.items.flatMap(({ txId, value }) => {
        const guard = unfounded(txId, value, answer.call, {
          history,
          claims: claims.get(txId) ?? [],
        });
        return guard === null ? [] : [refuse(txId, answer.call, guard)];
      }),
    ),
    ...secondOutcomes(answers).map(({ txId, answer }) =>
      refuse(txId, answer.call, "a trustee signs one outcome for each id, a value or the abort"),
    ),
    ...calls.flatMap((call) => {
      const { step } = call;
      if (step.op !== "pg.certify" || call.outcome.kind !== "done") return [];
      const problem = uncertified(step, call, answers, history);
      return problem === null ? [] : [refuse(`batch ${step.batch.id}`, call, problem)];
    }),
  ];
}

/** Why a trustee had no reason to sign this outcome; null when it had. */
function unfounded(
  txId: string,
  value: string | null,
  call: Call,
  { history, claims }: { readonly history: EtcdHistory; readonly claims: readonly Claim[] },
): string | null {
  if (value === null) {
    const commits = history.commits.get(txId) ?? [];
    const isClaimed = commits.some(({ step }) => step.decision?.kind === "SUBMIT");
    return isClaimed ? "no abort is signed of what was claimed" : null;
  }
  const seen = claims.some((claim) => claim.value === value && !wasBefore(call, claim.call));
  return seen ? null : "a value is signed for only when the submitter has claimed it";
}

function secondOutcomes(
  answers: readonly Answer[],
): readonly { readonly txId: string; readonly answer: Answer }[] {
  const signed = new Map<string, string | null>();
  return answers.flatMap((answer) =>
    answer.batch.items.flatMap(({ txId, value }) => {
      const key = `${answer.signer} ${txId}`;
      const before = signed.get(key);
      if (before === undefined) signed.set(key, value);
      return before === undefined || before === value ? [] : [{ txId, answer }];
    }),
  );
}

/** Whether they say the same: etcd and PostgreSQL each name them in their way. */
function isSame(a: StepBatch, b: StepBatch): boolean {
  return isDeepStrictEqual([a.charter, a.items], [b.charter, b.items]);
}

/** Why a batch can't have been certified; null when it can. */
function uncertified(
  { batch }: StepOf<"pg.certify">,
  call: Call,
  answers: readonly Answer[],
  history: EtcdHistory,
): string | null {
  const charter = [...history.sets.values()].find((set) => set.charter === batch.charter);
  if (charter === undefined) return null;
  const signers = new Set(
    answers
      .filter((answer) => isSame(answer.batch, batch) && !wasBefore(call, answer.call))
      .map(({ signer }) => signer),
  );
  const { threshold, trustees } = charter;
  const members = trustees.filter(({ evmAddress }) => signers.has(evmAddress)).length;
  // No abort and result of one id can both have enough, if each trustee signs one of the two.
  const isAbort = batch.items.some(({ value }) => value === null);
  const needed = isAbort ? Math.max(threshold, trustees.length - threshold + 1) : threshold;
  return members >= needed
    ? null
    : `a batch is certified with ${needed} trustees' signatures, and ${members} had signed`;
}
