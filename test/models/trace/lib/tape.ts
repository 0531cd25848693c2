import { join } from "node:path";
import { checkCalls } from "./check-trace.ts";
import { type Call, callsOf, findStepFiles, type Op, readCalls } from "./recording.ts";

export const FIXTURES = ["consensus", "double-vote", "silent", "foreign"] as const;

/** A call's reply was lost. */
export const LOST = { outcome: "unknown", endedAt: null, revision: undefined } as const;

/** A call takes no time, and is made at this moment. */
export const at = (time: number) => ({ beganAt: time, endedAt: time });

/** What a real run recorded, for tests to change. */
export class Tape {
  #calls: Call[];

  constructor(fixture: (typeof FIXTURES)[number]) {
    this.#calls = readCalls(findStepFiles([join(import.meta.dirname, "../fixtures", fixture)]));
  }

  check() {
    return checkCalls(this.#calls);
  }

  /** The calls of a kind that took effect, in the order of time. */
  all<Of extends Op>(op: Of, matches: (call: Call<Of>) => unknown = () => true): Call<Of>[] {
    return callsOf(this.#calls, op)
      .filter((call) => call.outcome === "done" && matches(call))
      .sort((a, b) => a.beganAt - b.beganAt);
  }

  first<Of extends Op>(op: Of, matches?: (call: Call<Of>) => unknown): Call<Of> {
    const [first] = this.all(op, matches);
    if (first === undefined) throw new Error(`the fixture has no such ${op}`);
    return first;
  }

  /** The commit that brought a value to so many votes. */
  vote = (count: number) => this.first("commit", ({ counts }) => counts[0]?.count === count);
  decision = () => this.first("commit", ({ claims, aborts }) => claims ?? aborts);
  status = (status: string) => this.first("commit", (call) => call.status === status);
  ban = () => this.first("commit", ({ bans }) => bans.length > 0);

  /** A change to undefined removes the field. */
  edit<One extends Call>(call: One, changes: object): One {
    for (const [name, value] of Object.entries(changes))
      if (value === undefined) Reflect.deleteProperty(call, name);
      else Reflect.set(call, name, value);
    return call;
  }

  /** Adds a changed copy of a call, by default right after it. It is read before all others. */
  add<One extends Call>(like: One, changes: object): One {
    const copy = { ...like, ...at((like.endedAt ?? 0) + 1), place: `added:${this.#calls.length}` };
    this.#calls.unshift(copy);
    return this.edit(copy, changes);
  }

  /** @returns the tape */
  remove(matches: (call: Call) => unknown): this {
    this.#calls = this.#calls.filter((call) => !matches(call));
    return this;
  }

  without = (call: Call): this => this.remove((one) => one === call);

  /** Adds a batch for the decided id after the decision, and the first trustee's signature for it. */
  sign(value: string | null): Call {
    const decision = this.decision();
    const { charter, trustees } = this.first("readConfig");
    const batch = `batch of ${value}`;
    this.add(decision, { op: "asked", batch, charter, items: [{ txId: decision.txId, value }] });
    return this.add(decision, { op: "answer", batch, signer: trustees[0]?.evmAddress });
  }
}
