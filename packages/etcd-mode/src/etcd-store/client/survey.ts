import { assert } from "@quorate/core";
import type { Clock, StoreError } from "@quorate/core/ports";
import { type Answer, type Choice, chooseCluster, type Expectation } from "./choose-cluster.ts";
import type { Endpoint } from "./endpoint.ts";
import { needsOtherCredentials, storeErrorOf, strayError, transient } from "./store-error.ts";

export interface HostFailure {
  readonly url: string;
  readonly error: StoreError;
}

/**
 * The results of asking every configured host which etcd cluster it is in. A host that is in none
 * of the lists has not answered yet.
 */
export interface Survey extends Choice {
  readonly hostCount: number;
  readonly failures: readonly HostFailure[];
}

/**
 * After finding a usable etcd cluster, how long to wait for the other hosts to contradict it, in
 * ms. An unresponsive host delays start-up by up to this long.
 */
const GRACE_MS = 1_000;

/**
 * Asks all hosts concurrently which etcd cluster they are in, and waits until each has answered or
 * failed.
 */
export async function surveyAll(
  endpoints: readonly Endpoint[],
  expected: Expectation,
): Promise<Survey> {
  return surveyOf(await Promise.all(endpoints.map(ask)), expected);
}

/**
 * Asks all hosts concurrently which etcd cluster they are in. It waits for an unresponsive host
 * only as long as its answer could change the choice.
 * @param endpoints the preferred one first
 */
export function surveyHosts(
  endpoints: readonly Endpoint[],
  expected: Expectation,
  requestTimeoutMs: number,
  clock: Clock,
): Promise<Survey> {
  const outcomes: (Answer | HostFailure | null)[] = endpoints.map(() => null);
  const timers: (() => void)[] = [];
  const { promise, resolve } = Promise.withResolvers<Survey>();
  const soFar = () =>
    surveyOf(
      outcomes.filter((outcome) => outcome !== null),
      expected,
    );
  let isDone = false;
  const finish = (): void => {
    isDone = true;
    for (const cancel of timers) cancel();
    resolve(soFar());
  };
  const note = (index: number, outcome: Answer | HostFailure): void => {
    if (isDone) return;
    outcomes[index] = outcome;
    const { chosen, doubt } = soFar();
    const hasData = chosen.some(({ identity }) => identity.hasData);
    const isMajority = 2 * chosen.length > expected.hostCount;
    const isCertain = hasData && isMajority && outcomes[0] !== null;
    if (isCertain || !outcomes.includes(null)) return finish();
    // Wait only half of a call's timeout, so that the caller gets the real error, such as a wrong
    // cluster or password, instead of a timeout.
    const patienceMs = requestTimeoutMs / 2;
    const isPlausible = doubt === undefined && (hasData || isMajority);
    if (isPlausible) timers.push(clock.schedule(Math.min(GRACE_MS, patienceMs), finish));
    else if ("identity" in outcome || !outcome.error.retryable)
      timers.push(clock.schedule(patienceMs, finish));
  };
  for (const [index, endpoint] of endpoints.entries())
    void ask(endpoint).then((outcome) => note(index, outcome));
  return promise;
}

/** The error that explains why none of the hosts leads to a usable etcd cluster. */
export function refusalOf({ strays, failures, hostCount }: Survey): StoreError {
  if (strays.length > 0)
    return strayError(strays.map(({ url, reason }) => `${url} ${reason}`).join("; "));
  const errors = failures.map(({ error }) => error);
  const permanent = errors.filter(({ retryable }) => !retryable);
  const [first] = permanent;
  // The error is permanent only if at least half of the hosts returned a permanent error. A single
  // refusing member must not end this process while the others are merely offline.
  if (first !== undefined && 2 * permanent.length >= hostCount) return first;
  const error = errors.find(({ retryable }) => retryable) ?? first;
  assert(error !== undefined, "a survey without answers has a failure");
  return error.retryable ? error : transient(error);
}

function ask(endpoint: Endpoint): Promise<Answer | HostFailure> {
  const { url } = endpoint;
  return endpoint.identify().then(
    (identity) => ({ url, identity }),
    (error: unknown) => ({ url, error: storeErrorOf(error, "status") }),
  );
}

function surveyOf(outcomes: readonly (Answer | HostFailure)[], expected: Expectation): Survey {
  // An address that the settings repeat counts once.
  const distinct = [...new Map(outcomes.map((outcome) => [outcome.url, outcome])).values()];
  const answers = distinct.filter((outcome) => "identity" in outcome);
  const failures = distinct.filter((outcome) => "error" in outcome);
  const isLoginRefused = failures.some(({ error }) => needsOtherCredentials(error));
  const choice = chooseCluster(answers, { ...expected, isLoginRefused });
  return { ...choice, failures, hostCount: expected.hostCount };
}
