import type { QuestionName, QuestionRequest, Value } from "@quorate/core";
import type { Questions, QuestionView, TrusteeNode } from "@quorate/engine";
import type { Seat } from "./seat.ts";
import type { World } from "./world.ts";

type Request =
  | ({ readonly kind: "ask" } & QuestionRequest)
  | { readonly kind: "confirm" | "withdraw"; readonly name: QuestionName };

/** A trustee's application. It sends each request until its node has answered it, in order for each name. */
export class Backend {
  /** Each question's present value. */
  readonly given = new Map<QuestionName, Value>();
  readonly withdrawn = new Set<QuestionName>();
  /** All values that each question has ever had. Null is a withdrawal. */
  readonly history = new Map<QuestionName, Set<Value | null>>();
  /** The value that the node has last accepted for each question. */
  readonly accepted = new Map<QuestionName, Value>();
  #unanswered: Request[] = [];
  /** The node that has each request now. */
  readonly #sentTo = new WeakMap<Request, TrusteeNode>();
  readonly #world: World;
  readonly #seat: Seat;

  constructor(world: World, seat: Seat) {
    this.#world = world;
    this.#seat = seat;
  }

  get isIdle(): boolean {
    return this.#unanswered.length === 0;
  }

  /** Gives a value, resumes it, or corrects the earlier one. */
  ask(name: QuestionName, value: Value): void {
    const replaces = this.given.get(name);
    if (replaces !== undefined && replaces !== value)
      this.#world.note("corrections", `${this.#seat.name} corrects ${name} to ${value}`);
    this.given.set(name, value);
    this.withdrawn.delete(name);
    this.#remember(name, value);
    this.#unanswered.push({ kind: "ask", name, value, replaces });
  }

  /** Repeats an old request, as after a restart. It must undo no correction. */
  repeat(name: QuestionName, value: Value): void {
    if (this.accepted.has(name) && !this.withdrawn.has(name))
      this.#unanswered.push({ kind: "ask", name, value });
  }

  confirm(name: QuestionName): void {
    if (this.view(name)?.state !== "disputed") return;
    this.#world.note("confirmations", `${this.#seat.name} confirms ${name}`);
    this.#unanswered.push({ kind: "confirm", name });
  }

  withdraw(name: QuestionName): void {
    if (!this.given.has(name)) return;
    this.#world.note("withdrawals", `${this.#seat.name} withdraws ${name}`);
    this.withdrawn.add(name);
    this.#remember(name, null);
    this.#unanswered.push({ kind: "withdraw", name });
  }

  /** Gives each question's present value, to a node that has lost them or has never had them. */
  askAgain(): void {
    this.accepted.clear();
    this.#unanswered = [];
    for (const [name, value] of this.given) this.ask(name, value);
  }

  /** Null if the node does not know the question, and undefined if the node can't answer now. */
  view(name: QuestionName): QuestionView | null | undefined {
    try {
      return this.#seat.service?.questions.get(name);
    } catch {
      return undefined;
    }
  }

  step(node: TrusteeNode): void {
    const oldest = Map.groupBy(this.#unanswered, ({ name }) => name).values();
    for (const [request] of oldest) {
      if (this.#sentTo.get(request!) === node) continue;
      this.#sentTo.set(request!, node);
      this.#send(request!, node.questions).then(
        (next) => this.#onAnswer(request!, next, node),
        // The node is starting. The next step repeats the request.
        () => this.#sentTo.delete(request!),
      );
    }
  }

  /** @returns a request that takes this one's place */
  async #send(request: Request, questions: Questions): Promise<Request | null> {
    const { laws, trace } = this.#world;
    const { name } = request;
    if (request.kind !== "ask") {
      if (request.kind === "confirm") laws.holds.lift(this.#seat, name);
      await questions[request.kind]([name]);
      return null;
    }
    const { value, replaces } = request;
    if (replaces !== undefined && replaces !== value) laws.holds.lift(this.#seat, name);
    const [answer] = await questions.ask([request]);
    trace.note(`${this.#seat.name} answers ${answer!.kind} to ${name} = ${value}`);
    if (!this.#unanswered.includes(request)) return null;
    // A node that has lost its file knows only its last vote. The operator looks that value up.
    if (answer!.kind === "VALUE_GIVEN" && replaces !== undefined)
      return { ...request, replaces: answer!.value };
    if (answer!.kind !== "ASKED") return null;
    const before = this.accepted.get(name);
    if (replaces === undefined && before !== undefined && before !== value)
      laws.accuse("undo", `${this.#seat.name} goes back from ${before} to ${value} on ${name}`);
    this.accepted.set(name, value);
    if (this.#seat.isHonest && this.#seat.syncedValue(name) !== value)
      laws.accuse("durable", `${this.#seat.name} accepts ${name} before its sync`);
    return null;
  }

  #onAnswer(request: Request, next: Request | null, node: TrusteeNode): void {
    this.#unanswered = this.#unanswered.flatMap((one) => (one === request ? (next ?? []) : one));
    if (this.#seat.service === node) this.step(node);
  }

  #remember(name: QuestionName, value: Value | null): void {
    this.history.set(name, (this.history.get(name) ?? new Set()).add(value));
  }
}
