// Compares what each question says it waits for with what the simulator knows, and removes that cause.

import type { QuestionName, Value, Wait } from "@quorate/core";
import type { QuestionView } from "@quorate/engine";
import { valueOf } from "@quorate/testkit";
import type { Seat } from "./seat.ts";
import { DAY_MS, type World } from "./world.ts";

export const [RIGHT, WRONG] = [valueOf(7), valueOf(8)];

interface Waiting {
  readonly seat: Seat;
  readonly view: QuestionView;
  readonly wait: Wait;
}

/** The open questions at the honest nodes that run. */
export function waitsIn(world: World): readonly Waiting[] {
  return world.members.filter(isKnown).flatMap((seat) =>
    [...seat.backend.given.keys()].flatMap((name) => {
      const view = seat.backend.view(name);
      return view?.wait ? [{ seat, view, wait: view.wait }] : [];
    }),
  );
}

/** Call once messages have had time to arrive. @returns the first wait that is not true, or null */
export function whyUntrue(world: World): string | null {
  const untrue = waitsIn(world).find((one) => !isTrue(world, one) || !isListedRightly(one));
  if (untrue === undefined) return null;
  const { seat, view, wait } = untrue;
  const listed = isListedRightly(untrue) ? "" : ", and `pending` says otherwise";
  return `${view.name}:${view.attempt} at ${seat.name} waits for ${wait.kind} ${wait.trustees.join()}${listed}`;
}

/** `pending` lists each question that this trustee must confirm or correct, and only disputed ones. */
function isListedRightly({ seat, view, wait }: Waiting): boolean {
  const { questions } = seat.service!.questions.pending(null, 1_000);
  const isListed = questions.some(({ name }) => name === view.name);
  return isListed ? view.state === "disputed" : !["hold", "correction"].includes(wait.kind);
}

function isTrue(world: World, { seat, view: { name, value }, wait }: Waiting): boolean {
  const { threshold, rules } = world.charter;
  const named = namedIn(world, wait);
  const hasPlainVote = ({ backend, votes }: Seat): boolean =>
    !backend.given.has(name) && votes.hasIdWithPrefix(`${name}:`);
  const known = named.filter((one) => isKnown(one) && !hasPlainVote(one));
  const isBanned = ({ peerId }: Seat): boolean => seat.service!.view.bans.has(peerId);
  const agrees = (one: Seat): boolean => valueAt(one, name) === value;
  const differs = (one: Seat): boolean => !agrees(one) && valueAt(one, name) !== null;
  const supporters = world.members.filter((one) => isKnown(one) && agrees(one) && !isBanned(one));
  const isShort = supporters.length < threshold && named.length > 0;
  switch (wait.kind) {
    case "values":
      return isShort && !known.some((one) => valueAt(one, name) !== null && !isBanned(one));
    case "hold":
      return rules.policy === "strict-abort" && named.length > 0 && known.every(differs);
    case "agreement":
      return isShort && known.every(differs);
    case "correction":
      return named.length >= threshold && known.every(differs);
    case "connection":
      return named.length > 0 && named.every((one) => one.service === null || isBanned(one));
    case "ban":
      return named.length > 0 && named.every(isBanned);
    case "readiness": {
      // Two nodes must not each wait for the other.
      const waitsItself = (one: Seat): boolean =>
        one.backend.view(name)?.wait?.kind !== "readiness";
      return named.length > 0 && known.every((one) => agrees(one) && waitsItself(one));
    }
    case "charter":
      return world.charter !== world.first;
    case "pause":
    case "abort":
      return (wait.untilMs ?? 0) > world.clock.nowMs();
    // These end within seconds, and no simulated node runs the old release.
    case "settling":
    case "ownNode":
    case "votes":
    case "timeout":
    case "chain":
    case "oldRelease":
      return false;
  }
}

/** The backends do what their nodes' waits ask for. */
export function removeCauses(world: World): void {
  for (const { seat, view, wait } of waitsIn(world)) {
    const { name, value } = view;
    const give = ({ backend }: Seat): void => {
      const isDue = backend.given.get(name) !== RIGHT || backend.withdrawn.has(name);
      if (isDue) backend.ask(name, RIGHT);
    };
    if (!seat.backend.isIdle) continue;
    if (wait.kind === "hold" && value === RIGHT) seat.backend.confirm(name);
    else if (wait.kind === "hold" || wait.kind === "correction") give(seat);
    const honest = (seats: readonly Seat[]): Seat[] => seats.filter(({ isHonest }) => isHonest);
    const named = namedIn(world, wait);
    if (["values", "agreement", "correction"].includes(wait.kind)) honest(named).forEach(give);
    // A faulty trustee never removes its cause, so the honest ones must be enough without it.
    if (honest(named).length < named.length) honest(world.members).forEach(give);
  }
}

/** How long until the first timed wait of the questions is over, in ms. */
export function timedWaitMs(world: World): number | null {
  const ends = waitsIn(world).flatMap(({ wait }) =>
    wait.kind === "charter" ? world.clock.nowMs() + DAY_MS : (wait.untilMs ?? []),
  );
  const waitsMs = ends.map((endMs) => endMs - world.clock.nowMs()).filter((ms) => ms > 0);
  return waitsMs.length > 0 ? Math.min(...waitsMs) : null;
}

/** Whether the simulator knows what the seat's node tells the others. */
function isKnown({ isHonest, recipe, service }: Seat): boolean {
  return isHonest && recipe === null && service !== null;
}

function namedIn({ members }: World, { trustees }: Wait): readonly Seat[] {
  return members.filter(({ identity }) => trustees.includes(identity.nodeId));
}

function valueAt({ backend }: Seat, name: QuestionName): Value | null {
  return backend.withdrawn.has(name) ? null : (backend.accepted.get(name) ?? null);
}
