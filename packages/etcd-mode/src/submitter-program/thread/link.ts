import { addAbortListener } from "node:events";
import type { MessagePort } from "node:worker_threads";
import type { AbortOptions } from "@quorate/core/ports";
import type { Options } from "@quorate/core/runtime";
import { packThrown, type Thrown, unpackThrown } from "./thrown.ts";

/** The methods that a thread offers. Each takes one argument, and returns plain data. */
type Methods<Own> = {
  readonly [Name in keyof Own]: (argument: never, options: Options) => unknown;
};

interface Call {
  readonly kind: "call";
  readonly id: number;
  readonly name: PropertyKey;
  readonly argument: unknown;
}

type Message =
  | Call
  | { readonly kind: "abort"; readonly id: number }
  | { readonly kind: "result"; readonly id: number; readonly value: unknown }
  | { readonly kind: "failure"; readonly id: number; readonly thrown: Thrown };

/** One end of a channel on which two threads call each other's methods. Calls begin in order. */
export class Link<Own extends Methods<Own>, Other extends Methods<Other>> {
  readonly #port: MessagePort;
  /** This thread's calls that have no answer yet. */
  readonly #waiting = new Map<number, PromiseWithResolvers<unknown>>();
  /** The other thread's calls that are running here. */
  readonly #running = new Map<number, AbortController>();
  #lastId = 0;
  #closed: Error | null = null;

  constructor(port: MessagePort) {
    this.#port = port;
  }

  /** Begins to read the channel. Earlier messages have waited for this. */
  listen(methods: Own): void {
    this.#port.on("message", (message: Message) => {
      const { id } = message;
      if (message.kind === "call") void this.#answer(methods, message);
      else if (message.kind === "abort") this.#running.get(id)?.abort();
      else if (message.kind === "result") this.#waiting.get(id)?.resolve(message.value);
      else this.#waiting.get(id)?.reject(unpackThrown(message.thrown));
    });
  }

  /**
   * Calls a method of the other thread. If the signal aborts, the call rejects at once, and the
   * method's own signal aborts too.
   */
  async call<Name extends keyof Other>(
    name: Name,
    argument: Parameters<Other[Name]>[0],
    { signal }: AbortOptions = {},
  ): Promise<Awaited<ReturnType<Other[Name]>>> {
    signal?.throwIfAborted();
    if (this.#closed !== null) throw this.#closed;
    const id = ++this.#lastId;
    this.#send({ kind: "call", id, name, argument });
    const answer = Promise.withResolvers<unknown>();
    const abort = (): void => {
      this.#send({ kind: "abort", id });
      answer.reject(signal?.reason);
    };
    const listener = signal && addAbortListener(signal, abort);
    this.#waiting.set(id, answer);
    try {
      return (await answer.promise) as Awaited<ReturnType<Other[Name]>>;
    } finally {
      this.#waiting.delete(id);
      listener?.[Symbol.dispose]();
    }
  }

  /** Rejects all waiting and later calls with this reason. Idempotent. */
  close(reason: Error): void {
    this.#closed ??= reason;
    for (const answer of this.#waiting.values()) answer.reject(reason);
    for (const running of this.#running.values()) running.abort(reason);
    this.#port.close();
  }

  async #answer(methods: Own, { id, name, argument }: Call): Promise<void> {
    const stop = new AbortController();
    this.#running.set(id, stop);
    try {
      const value = await methods[name as keyof Own](argument as never, { signal: stop.signal });
      this.#send({ kind: "result", id, value });
    } catch (error) {
      this.#send({ kind: "failure", id, thrown: packThrown(error) });
    } finally {
      this.#running.delete(id);
    }
  }

  #send(message: Message): void {
    this.#port.postMessage(message);
  }
}
