import {
  accumulate,
  type Coverage,
  describeOverlap,
  routeKeyOf,
  undeclaredOverlaps,
} from "../../deposits/rules/overlap.ts";
import type { RouteHistory } from "./route-history.ts";
import { findServedRoutes } from "./served-routes.ts";

/** An overlap between two routes that `source.sharedWith` does not declare. */
export interface OverlapProblem {
  /** The other route's consumer. */
  readonly consumer: string;
  readonly isRefused: boolean;
  readonly detail: string;
}

/**
 * Decides which routes of a process may vote, so that two consumers don't pay the same source
 * event. A route to a guard may keep voting on the events that it covered before, but may not
 * expand into another route's events. If two new routes overlap, only the first in the
 * configuration votes. `WatchAdmission` applies these decisions to approvals.
 */
export class RouteAdmission {
  readonly #stateFiles: readonly string[];
  /** The configured routes, in configuration order. */
  readonly #configured = new Map<string, Coverage>();
  /**
   * New routes whose consumer is not a guard. They are admitted without an overlap check, so being
   * admitted first must not give them priority over other routes.
   */
  readonly #newUnguarded = new Set<string>();
  #found: Map<string, Coverage> | undefined;

  constructor(stateFiles: readonly string[]) {
    this.#stateFiles = stateFiles;
  }

  /**
   * Registers a configured route. Call it before opening the route's state file, because opening
   * overwrites the settings that an older release stored there.
   */
  enrol(route: Coverage, history: RouteHistory): void {
    this.#configured.set(routeKeyOf(route), route);
    const served = this.#served.get(routeKeyOf(route));
    if (served !== undefined) this.#store({ ...served, sharedWith: route.sharedWith }, history);
  }

  /**
   * Records the route's end block, so that other routes may cover later blocks. Call it once the
   * route's state file has accepted that end block.
   */
  applyEnd(route: Coverage, history: RouteHistory): void {
    const served = this.#served.get(routeKeyOf(route));
    if (served !== undefined && route.endBlock < served.endBlock)
      this.#store({ ...served, endBlock: route.endBlock }, history);
  }

  /**
   * Records that the route votes on its source events, unless an overlap with another route forbids
   * that.
   * @returns the reason for a refusal, or null
   */
  admit(route: Coverage, mayBeGuard: boolean, history: RouteHistory): OverlapProblem | null {
    const problem = mayBeGuard ? this.problemOf(route) : null;
    if (problem?.isRefused === true) return problem;
    const served = this.#served.get(routeKeyOf(route));
    if (served === undefined && !mayBeGuard) this.#newUnguarded.add(routeKeyOf(route));
    this.#store(accumulate(served, route), history);
    return null;
  }

  /**
   * The most serious overlap between this route and another, or null. Call it for a route whose
   * consumer may be a guard.
   */
  problemOf(route: Coverage): OverlapProblem | null {
    const key = routeKeyOf(route);
    const served = this.#served.get(key);
    const others = served === undefined ? this.#routesAheadOf(key) : [...this.#served.values()];
    const overlaps = undeclaredOverlaps(route, others, served);
    const worst = overlaps.find(({ isNew }) => isNew) ?? overlaps[0];
    if (worst === undefined) return null;
    const { other, isNew } = worst;
    const origin = this.#configured.has(routeKeyOf(other))
      ? "another route of this observer"
      : "a removed route, or another observer's";
    const detail = describeOverlap(route, other, origin);
    return { consumer: other.consumer, isRefused: isNew, detail };
  }

  /** A route that has failed to open is not enrolled, and comes after all others. */
  #routesAheadOf(key: string): readonly Coverage[] {
    const place = [...this.#configured.keys()].indexOf(key);
    const listed = this.#configured.entries().take(place === -1 ? Infinity : place);
    const served = this.#served.entries().filter(([other]) => !this.#newUnguarded.has(other));
    return [...new Map([...listed, ...served]).values()];
  }

  #store(route: Coverage, history: RouteHistory): void {
    history.storeRoute("served", route);
    this.#served.set(routeKeyOf(route), route);
  }

  /**
   * The routes that have been voted on. Their files are read lazily, so that a damaged history file
   * stops only the voting, and never a watch.
   */
  get #served(): Map<string, Coverage> {
    this.#found ??= findServedRoutes(this.#stateFiles);
    return this.#found;
  }
}
