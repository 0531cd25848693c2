import type { OfferedTx } from "../load/open-load.ts";
import type { Scene } from "../scene.ts";
import type { Offered } from "./outcomes.ts";

/** All that a soak has offered so far, over all its loads. */
export class Offers implements Offered {
  readonly aborts = new Set<string>();
  readonly #scene: Scene;

  constructor(scene: Scene) {
    this.#scene = scene;
  }

  get results(): readonly OfferedTx[] {
    return this.#scene.loads.flatMap((load) => load.offered);
  }

  get accepted(): ReadonlyMap<string, string> {
    return new Map(this.#scene.loads.flatMap((load) => [...load.accepted]));
  }

  get ids(): readonly string[] {
    return [...this.results.map(({ txId }) => txId), ...this.aborts];
  }

  /** The first result of each load: from before, during and after the absence. */
  get firsts(): readonly OfferedTx[] {
    return this.#scene.loads.flatMap(({ offered }) => offered.slice(0, 1));
  }

  /** When the id was seen confirmed or aborted, by the monotonic clock. */
  endOf(txId: string): number | undefined {
    const course = this.#scene.progress.courses.get(txId);
    return course?.confirmed ?? course?.aborted;
  }
}
