import {
  type Attempt,
  type AttemptRecord,
  attemptId,
  attemptOf,
  parseQuestionName,
  type QuestionName,
  recordKeyOf,
  type TxId,
  unwrap,
  type Value,
} from "@quorate/core";
import type { Change, QuestionWrites } from "@quorate/core/ports";
import { PROGRESS_LAW, ProgressLaw } from "../../../kit/progress.ts";
import { readFrame, readVote } from "../../../kit/signed-bytes.ts";
import { ALL_ATTEMPTS } from "./faulty.ts";
import { Holds } from "./holds.ts";
import type { Seat } from "./seat.ts";
import { DAY_MS, type World } from "./world.ts";

export const LAWS = {
  one: "no question has two results",
  result: "a question on which t honest trustees agree, and that nothing holds, gets its result",
  ban: "without faults, no trustee is banned",
  oneAttempt: "without faults and corrections, a question uses one attempt",
  hold: "a node that holds a question does not vote on it",
  compare: "a node votes only for a value that t trustees have had",
  wait: "a question says truly what it waits for",
  cause: "removing the cause of a wait moves the question",
  seen: "every node reports a disagreement",
  undo: "a repeated request undoes no correction",
  progress: PROGRESS_LAW,
  answer: "a node reports the first record, and whether it overrules the trustee",
  final: "a node votes on an attempt only after every earlier abort is final",
  recorded: "a node votes on no attempt once another has a record",
  double: "no honest trustee votes twice",
  durable: "an accepted value survives a crash",
  attempts: "a faulty trustee can't use up a question's attempts",
  store: "a node stores only its own backend's questions, and the contract's records",
  ends: "the cluster recovers from each fault",
  bug: "nothing throws",
} as const;

/** A node learns of a record within this many blocks, also if the chain is unreachable for a while. */
export const RECORD_LAG_BLOCKS = 15;

interface ChainRecord extends AttemptRecord {
  readonly block: bigint;
}

/** Judges the honest nodes by the contract, the tally's changes, and their own votes and files. */
export class Laws {
  readonly broken: string[] = [];
  /** The questions that a script gives a second record on purpose. */
  readonly exempt = new Set<QuestionName>();
  readonly holds: Holds;
  forbidsBans = false;
  /** Lets a script act just when a question's vote is signed. */
  onNewVote: (seat: Seat, name: QuestionName) => void = () => {};
  readonly #world: World;
  readonly #progress = new ProgressLaw();
  readonly #attempts = new Map<string, Attempt>();
  /** Each question's records, oldest first. */
  readonly #records = new Map<QuestionName, ChainRecord[]>();
  #nextBlock = 0n;
  /** Each trustee's first signed value, by id. */
  readonly #signed = new Map<string, Map<string, bigint>>();
  readonly #aborted = new Set<TxId>();
  readonly #purged = new Set<TxId>();

  constructor(world: World) {
    this.#world = world;
    this.holds = new Holds(world);
  }

  accuse(law: keyof typeof LAWS, text: string): void {
    this.broken.push(`${LAWS[law]}: ${text}`);
    this.#world.trace.note(`BROKEN ${this.broken.at(-1)}`);
  }

  /** Makes a name whose records are watched. */
  newName(text: string): QuestionName {
    const name = unwrap(parseQuestionName(text));
    this.#records.set(name, []);
    for (const attempt of ALL_ATTEMPTS) {
      const key = recordKeyOf(this.#world.first.clusterId, attemptId(name, attempt));
      this.#attempts.set(key, { name, attempt });
    }
    return name;
  }

  resultOf(name: QuestionName): AttemptRecord | null {
    return this.#records.get(name)?.[0] ?? null;
  }

  /** Whether the tally has ever aborted the attempt. */
  isAborted(name: QuestionName, attempt: number): boolean {
    return this.#aborted.has(attemptId(name, attempt));
  }

  isPurged(name: QuestionName, attempt: number): boolean {
    return this.#purged.has(attemptId(name, attempt));
  }

  onChanges(changes: readonly Change[]): void {
    for (const change of changes) {
      if (change.kind === "ban" && change.ban !== null && this.forbidsBans)
        this.accuse("ban", `${change.ban.nodeId} is banned for a ${change.ban.reason}`);
      if (change.kind === "archived") this.#purged.add(change.txId);
      if (change.kind !== "decision" || change.decision?.kind !== "ABORT") continue;
      if (this.#aborted.has(change.txId)) continue;
      this.#aborted.add(change.txId);
      this.#world.note("aborts", `${change.txId} is aborted: ${change.decision.reason}`);
    }
  }

  onFrame({ name, isHonest }: Seat, frame: Uint8Array): void {
    if (isHonest) this.#progress.noteFrame(frame);
    for (const { txId, value } of readFrame(frame).leaves.map(readVote)) {
      const signed = this.#signed.get(txId) ?? new Map();
      this.#signed.set(txId, signed);
      if (!signed.has(name)) signed.set(name, value);
      if (signed.get(name) === value) continue;
      if (isHonest) this.accuse("double", `${name} signs a second value for ${txId}`);
    }
  }

  /** Call when a node binds itself to a vote, before it signs it. */
  onVote(seat: Seat, txId: TxId, value: Value): void {
    const what = `${seat.name} votes ${value} on ${txId}`;
    this.#world.note(seat.recipe === null ? "votes" : "votes of recipes", what);
    const { name, attempt } = attemptOf(txId)!;
    if (!seat.isHonest || seat.recipe !== null || !seat.backend.given.has(name)) return;

    const earlier = ALL_ATTEMPTS.slice(0, attempt - 1).map((one) => attemptId(name, one));
    const open = earlier.find((one) => !this.#isFinalAbort(one));
    if (open !== undefined) this.accuse("final", `${what} while ${open} can get a result`);

    const knownBlock = this.#world.chain.tip.number - BigInt(RECORD_LAG_BLOCKS);
    const other = this.#records.get(name)?.find((one) => one.attempt !== attempt);
    if (other !== undefined && other.block < knownBlock)
      this.accuse("recorded", `${what} although attempt ${other.attempt} has a record`);

    const { seats, charter } = this.#world;
    const having = seats.filter(
      (one) => !one.isHonest || one.backend.history.get(name)?.has(value),
    );
    if (having.length < charter.threshold) this.accuse("compare", what);

    // A vote that joins t others changes nothing.
    const equal = [...(this.#signed.get(txId)?.values() ?? [])].filter((one) => one === value);
    const holder = equal.length < charter.threshold && this.holds.holderOf(seat, name, value);
    if (holder) this.accuse("hold", `${what} although ${holder.name} holds it`);
    this.onNewVote(seat, name);
  }

  onWrites({ name: trustee, backend }: Seat, writes: QuestionWrites): void {
    for (const { name } of writes.questions ?? [])
      if (!backend.given.has(name)) this.accuse("store", `${trustee} stores the question ${name}`);
    for (const { name, attempt } of writes.records ?? [])
      if (!this.#records.get(name)?.some((one) => one.attempt === attempt))
        this.accuse("store", `${trustee} stores a record of ${name}:${attempt}`);
  }

  /** Call after each step. */
  async check(): Promise<void> {
    await this.#readContract();
    for (const seat of this.#world.seats.filter(({ isHonest }) => isHonest))
      for (const [name, value] of seat.backend.accepted) this.#checkAnswer(seat, name, value);
  }

  /** Call when the faults have ended. */
  async checkProgress(): Promise<void> {
    const world = this.#world;
    const why = await this.#progress.whyBroken({
      charter: world.charter,
      trustees: () =>
        world.members.flatMap(({ name, isHonest, service: node, process }) =>
          isHonest && node && process ? { name, node, process } : [],
        ),
      pass: (ms) => world.pass(ms),
      skipDay: () => world.skip(DAY_MS),
      isBroken: () => this.broken.length > 0,
    });
    if (why !== null) this.accuse("progress", why);
  }

  async #readContract(): Promise<void> {
    const world = this.#world;
    const { number } = world.chain.tip;
    if (this.#nextBlock > number) return;
    // The laws read the contract also while no endpoint answers.
    const { isChainAway } = world;
    world.isChainAway = false;
    const events = world.chain.recordedEvents(this.#nextBlock, number);
    world.isChainAway = isChainAway;
    this.#nextBlock = number + 1n;
    for (const { key, value, blockNumber: block } of await events) {
      const { name, attempt } = this.#attempts.get(key)!;
      const records = this.#records.get(name)!;
      records.push({ attempt, value, block });
      const event = attempt === 1 ? "results" : "results after a retry";
      world.note(event, `the contract records ${name}:${attempt} = ${value}`);
      if (records.length > 1 && !this.exempt.has(name))
        this.accuse("one", `${name} has records on attempts ${records[0]!.attempt} and ${attempt}`);
    }
  }

  #checkAnswer({ name: trustee, backend }: Seat, name: QuestionName, value: Value): void {
    const view = backend.view(name);
    if (view === null) this.accuse("durable", `${trustee} has forgotten ${name}`);
    if (view?.state === "exhausted") this.accuse("attempts", `${name} is exhausted at ${trustee}`);
    if (!view?.result) return;
    const { state, result } = view;
    const first = this.resultOf(name);
    if (result.attempt !== first?.attempt || result.value !== first.value)
      this.accuse("answer", `${trustee} reports ${name}:${result.attempt} = ${result.value}`);
    else if (backend.isIdle && state !== (result.value === value ? "answered" : "overruled"))
      this.accuse("answer", `${name} is ${state} at ${trustee}, whose value is ${value}`);
  }

  #isFinalAbort(txId: TxId): boolean {
    return this.#world.seats.some(({ isHonest, outcomes }) => {
      const outcome = outcomes.kept.get(txId);
      return isHonest && outcome?.kind === "abort" && outcome.final;
    });
  }
}
