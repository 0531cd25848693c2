import type { AbortOptions } from "@quorate/core/ports";
import type { SimClock } from "../clocks.ts";
import type { SimProcess } from "./sim-process.ts";

/** What one call meets on its way. */
export interface CallFate {
  /** One way, in ms. */
  readonly requestMs: number;
  readonly replyMs: number;
  /** The request never arrives; the caller hears so soon, or waits for its timeout. */
  readonly requestLost?: "silently" | "at once";
  /** It takes effect, and the answer never arrives. */
  readonly replyLost?: "silently" | "at once";
}

/** A server of the simulation as its clients reach it. */
export class SimServer {
  readonly name: string;
  /** Counts restarts: what was under way over one is cut off. */
  generation = 0;
  isDown = false;
  readonly #upAgain: (() => void)[] = [];
  #standsStill = false;

  constructor(name: string) {
    this.name = name;
  }

  /** Connections break and new ones are refused. */
  stop(): void {
    this.generation++;
    this.isDown = true;
  }

  start(): void {
    this.isDown = false;
  }

  /** Takes requests and does nothing, as etcd without a leader; they are carried out afterwards. */
  freeze(): void {
    this.#standsStill = true;
  }

  unfreeze(): void {
    this.#standsStill = false;
    for (const go of this.#upAgain.splice(0)) go();
  }

  /** Calls back as soon as the server does something at all. */
  whenMoving(go: () => void): void {
    if (this.#standsStill) this.#upAgain.push(go);
    else go();
  }
}

export interface SimLinkOptions {
  /** How long a caller waits, by its own clock, in ms. */
  readonly timeoutMs: number;
  /** Asked once for each call. */
  readonly fate: (operation: string) => CallFate;
  /** Whether nothing at all passes now. */
  readonly isCut: () => boolean;
  /** What a caller hears of a failure, retryable always. */
  readonly errorOf: (kind: "unreachable" | "timeout", operation: string) => Error;
}

/** The way between one process and one server, over which calls are slow, lost, or answered in vain. */
export class SimLink {
  readonly process: SimProcess;
  readonly #clock: SimClock;
  readonly #server: SimServer;
  readonly #options: SimLinkOptions;

  constructor(
    options: SimLinkOptions,
    dependencies: { clock: SimClock; process: SimProcess; server: SimServer },
  ) {
    this.#options = options;
    this.#clock = dependencies.clock;
    this.process = dependencies.process;
    this.#server = dependencies.server;
  }

  /**
   * Carries out one call. The effect happens at the server, at most once, perhaps long after
   * the caller gave up; an abort ends the wait and nothing else.
   */
  call<T>(operation: string, effect: () => T | Promise<T>, options: AbortOptions = {}): Promise<T> {
    const { signal } = options;
    const { timeoutMs, isCut, errorOf } = this.#options;
    const server = this.#server;
    return new Promise<T>((resolve, reject) => {
      // A dead process says nothing more, and waits for ever.
      if (!this.process.isAlive) return;
      signal?.throwIfAborted();
      const end = (settle: () => void): void => {
        cancelTimeout();
        signal?.removeEventListener("abort", onAbort);
        settle();
      };
      const onAbort = (): void => end(() => reject(signal?.reason));
      const unreachable = (): void => reject(errorOf("unreachable", operation));
      const timeout = (): void => reject(errorOf("timeout", operation));
      signal?.addEventListener("abort", onAbort, { once: true });
      const cancelTimeout = this.process.clock.schedule(timeoutMs, () => end(timeout));

      const { requestMs, replyMs, requestLost, replyLost } = this.#options.fate(operation);
      const back = (settle: () => void): void =>
        void this.process.after(replyMs, () => isCut() || end(settle));
      if (requestLost === "at once") back(unreachable);
      if (requestLost !== undefined) return;
      const sentAt = server.generation;
      this.#clock.schedule(requestMs, () => {
        if (isCut()) return;
        if (server.isDown || server.generation !== sentAt) return back(unreachable);
        server.whenMoving(() => {
          const doneAt = server.generation;
          const reply = (settle: () => void): void => {
            if (replyLost === "silently") return;
            back(() => (replyLost || server.generation !== doneAt ? unreachable() : settle()));
          };
          // Even the effect of a call that was given up: the server does not know that.
          Promise.resolve()
            .then(effect)
            .then(
              (value) => reply(() => resolve(value)),
              (error: unknown) => reply(() => reject(error)),
            );
        });
      });
    });
  }

  /** `call` of a port's method. Its signal stays on this side: a server does not hear of an abort. */
  readonly forward: Forward = (operation, args, method) => {
    let signal: AbortSignal | undefined;
    const sent = args.map((arg) => {
      if (typeof arg !== "object" || arg === null || !("signal" in arg)) return arg;
      if (arg.signal instanceof AbortSignal) signal = arg.signal;
      const { signal: _, ...rest } = arg;
      return rest;
    });
    return this.call(operation, () => method(sent), { signal });
  };

  /**
   * Resolves, in the process, when what the server says now has arrived there: after the
   * link's latency, and after a cut has ended. What is said in order arrives in order.
   */
  arrival(operation: string, { signal }: AbortOptions): Promise<void> {
    return new Promise((resolve) => {
      let open = true;
      const done = (): void => {
        open = false;
        signal?.removeEventListener("abort", done);
        resolve();
      };
      signal?.addEventListener("abort", done, { once: true });
      const look = (afterMs: number): void => {
        this.process.after(afterMs, () => {
          if (!open) return;
          if (this.#options.isCut() || this.#server.isDown) look(CUT_LOOK_MS);
          else this.#server.whenMoving(() => this.process.enter(done));
        });
      };
      look(this.#options.fate(operation).replyMs);
    });
  }
}

/** How soon a stream goes on after a cut, in ms. */
const CUT_LOOK_MS = 200;

type Arguments = readonly unknown[];
export type Forward = (
  name: string,
  args: Arguments,
  method: (args: Arguments) => unknown,
) => unknown;

/** A client of a server's port: it has its `own` methods, and forwards the others. */
export function clientOf<Port extends object>(
  server: Port,
  forward: Forward,
  own: Partial<Port> = {},
): Port {
  return new Proxy(server, {
    get: (_, name) => {
      if (Object.hasOwn(own, name)) return Reflect.get(own, name);
      const member: unknown = Reflect.get(server, name);
      if (typeof member !== "function") return member;
      return (...args: Arguments) =>
        forward(String(name), args, (sent) => Reflect.apply(member, server, sent));
    },
  });
}
