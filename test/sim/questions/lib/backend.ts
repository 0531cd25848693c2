import type { QuestionName, QuestionRequest, Value } from "@quorate/core";
import type { QuestionView, TrusteeNode } from "@quorate/engine";
import type { Seat } from "./seat.ts";
import type { World } from "./world.ts";

/** A trustee's application. It sends each request until its node has answered it. */
export class Backend {
  /** Each question's first value. */
  readonly given = new Map<QuestionName, Value>();
  /** The newest attempt for which it has given a question's value by name. */
  readonly named = new Map<QuestionName, number>();
  /** The value that the node has last accepted for each question. */
  readonly accepted = new Map<QuestionName, Value>();
  readonly #unanswered = new Set<QuestionRequest>();
  readonly #world: World;
  readonly #seat: Seat;

  constructor(world: World, seat: Seat) {
    this.#world = world;
    this.#seat = seat;
  }

  get isIdle(): boolean {
    return this.#unanswered.size === 0;
  }

  /** Gives a value, or repeats that request. */
  ask(name: QuestionName, value: Value): void {
    this.given.set(name, value);
    this.#unanswered.add({ name, value });
  }

  /** Gives the value for the next attempt, if the question is disputed. */
  endDispute(name: QuestionName, value: Value): void {
    const attempt = this.view(name)?.nextAttempt;
    if (!attempt) return;
    this.#world.note("ended disputes", `${this.#seat.name} gives ${name}:${attempt} = ${value}`);
    this.named.set(name, Math.max(attempt, this.named.get(name) ?? 0));
    this.#unanswered.add({ name, value, attempt });
  }

  /** Repeats each question's first request, for a node that has lost them. */
  askAgain(): void {
    this.accepted.clear();
    this.#unanswered.clear();
    for (const [name, value] of this.given) this.ask(name, value);
  }

  /** Null if the node does not know the question, and undefined if the node can't answer now. */
  view(name: QuestionName): QuestionView | null | undefined {
    try {
      return this.#seat.service?.questions?.get(name);
    } catch {
      return undefined;
    }
  }

  step(node: TrusteeNode): void {
    const requests = [...this.#unanswered];
    if (requests.length === 0) return;
    const onAnswer = (request: QuestionRequest, { kind }: { kind: string }): void => {
      const { name, value } = request;
      if (!this.#unanswered.delete(request)) return;
      this.#world.trace.note(`${this.#seat.name} answers ${kind} to ${name} = ${value}`);
      if (kind !== "ASKED") return;
      this.accepted.set(name, value);
      if (!this.#seat.hasSynced(name))
        this.#world.laws.accuse("durable", `${this.#seat.name} accepts ${name} before its sync`);
    };
    node.questions?.ask(requests).then(
      (answers) => answers.forEach((answer, index) => onAnswer(requests[index]!, answer)),
      // The node is starting. The next step repeats the requests.
      () => {},
    );
  }
}
