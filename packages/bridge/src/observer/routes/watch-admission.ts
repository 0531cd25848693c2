import type { ObserverSettings } from "@quorate/platform/settings";
import { messageOf, SourceSettingError } from "../../deposits/errors.ts";
import {
  type Coverage,
  coverageOf,
  describeOverlap,
  routeKeyOf,
  undeclaredOverlaps,
} from "../../deposits/rules/overlap.ts";
import type { RouteAdmission } from "./route-admission.ts";

/**
 * Why a route's watch must not approve now, or null. It never throws, because a damaged route history
 * must not stop the watch from pausing.
 */
export type Objection = () => string | null;

/**
 * Decides which watches of a process may approve holds. A deposit that two routes cover is genuine
 * for both guards, so a thief could replay it at the second one, and get it approved.
 *
 * A watch beside an observer approves if the observer may vote on its route. A watch without a node
 * has no history that shows which of two overlapping routes came first, so it approves on neither.
 */
export class WatchAdmission {
  readonly #voting: RouteAdmission;
  readonly #configured = new Map<string, Coverage>();

  constructor(routes: readonly ObserverSettings[], voting: RouteAdmission) {
    this.#voting = voting;
    for (const settings of routes) {
      try {
        const route = coverageOf(settings);
        this.#configured.set(routeKeyOf(route), route);
      } catch (error) {
        // A route with an invalid event or filter reports that itself, and accepts no deposit.
        if (!(error instanceof SourceSettingError)) throw error;
      }
    }
  }

  /**
   * Registers a route whose guard has been read. Call it for a basic guard too, because the guard's
   * first block can show that its route does not overlap another.
   * @param firstSourceBlock the guard's, which may be later than `source.startBlock`
   */
  enrol(settings: ObserverSettings, firstSourceBlock: number): Objection {
    try {
      const startBlock = Math.max(settings.source.startBlock, firstSourceBlock);
      const route = { ...coverageOf(settings), startBlock };
      this.#configured.set(routeKeyOf(route), route);
      return () => this.#objectionTo(route, settings.watch?.standalone === true);
    } catch (error) {
      return () => describeDoubt(error);
    }
  }

  #objectionTo(route: Coverage, isStandalone: boolean): string | null {
    try {
      const overlap = isStandalone ? this.#overlapOf(route) : this.#refusalOf(route);
      return overlap && `the watch approves no hold, because ${overlap}`;
    } catch (error) {
      return describeDoubt(error);
    }
  }

  #overlapOf(route: Coverage): string | null {
    const [overlap] = undeclaredOverlaps(route, [...this.#configured.values()]);
    return overlap ? describeOverlap(route, overlap.other, "another route of this watch") : null;
  }

  #refusalOf(route: Coverage): string | null {
    const problem = this.#voting.problemOf(route);
    return problem?.isRefused === true ? problem.detail : null;
  }
}

function describeDoubt(error: unknown): string {
  return `the watch approves no hold, because it cannot rule out an overlapping route: ${messageOf(error)}`;
}
