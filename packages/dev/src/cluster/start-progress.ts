/** An app's answer to `/ready`. */
interface Readiness {
  readonly ready: boolean;
  readonly reasons: string;
}

const TELL_EVERY_MS = 5_000;
/**
 * Each poll takes CPU from the starting processes, so all apps together are polled at most fifty
 * times a second.
 */
const POLL_MS = { min: 200, perApp: 20 };

/**
 * Tracks the progress of processes that start together. Progress is a process's first answer, a new
 * maximum in its number of peers, a new minimum in the blocks that it lacks, or its readiness. Each
 * counts only once, so a process in a restart loop can't extend the timeout.
 */
export class StartProgress {
  readonly #apps: number;
  readonly #tell: (message: string) => void;
  /** The highest peer count that each app has reported, for the apps that have answered. */
  readonly #peers = new Map<string, number>();
  /** The fewest blocks that each app has lacked. */
  readonly #lacking = new Map<string, number>();
  readonly #ready = new Set<string>();
  #movedAtMs = performance.now();
  #toldAtMs = performance.now();

  constructor(apps = 1, tell: (message: string) => void = () => {}) {
    this.#apps = apps;
    this.#tell = tell;
  }

  get pollMs(): number {
    return Math.max(POLL_MS.min, POLL_MS.perApp * this.#apps);
  }

  /** The time since any app last made progress, in ms. */
  get stillMs(): number {
    return performance.now() - this.#movedAtMs;
  }

  noteAnswer(name: string, { ready, reasons }: Readiness): void {
    const peers = Number(/(\d+) other trustees connected/.exec(reasons)?.[1] ?? 0);
    const most = this.#peers.get(name) ?? -1;
    const lacking = Number(/lacks (\d+) blocks/.exec(reasons)?.[1] ?? Infinity);
    const fewest = this.#lacking.get(name) ?? Infinity;
    if (ready ? this.#ready.has(name) : peers <= most && lacking >= fewest) return;
    this.#lacking.set(name, Math.min(fewest, lacking));
    this.#peers.set(name, Math.max(most, peers));
    if (ready) this.#ready.add(name);
    this.#movedAtMs = performance.now();
    const isDue = this.#movedAtMs - this.#toldAtMs >= TELL_EVERY_MS;
    if (!isDue || this.#ready.size === this.#apps) return;
    this.#toldAtMs = this.#movedAtMs;
    const mostPeers = Math.max(...this.#peers.values());
    this.#tell(
      `of ${this.#apps} processes ${this.#peers.size} answer and ${this.#ready.size} are ready; waiting nodes had up to ${mostPeers} peers`,
    );
  }
}
