// Plays random calls of all parties against a guard on Anvil and against its model.

import { prng } from "@quorate/testkit";
import { keccak256, maxUint256, pad } from "viem";
import { expect } from "vitest";
import { guardCalls, NATIVE_ASSET } from "../guard/guard-calls.ts";
import { GuardModel } from "./guard-model.ts";
import { CAPACITY, DAY, DELAY, depositOf, RECIPIENT, REFILL } from "./guard-stage.ts";

const FUNDS = 10n ** 12n;
const THIEF = pad("0xbad000", { size: 20 });

/** Resolves to the outcomes that it saw. A failure names the seed and the last calls. */
export async function playGuard(stage, seed: number, { steps, contract }): Promise<Set<string>> {
  const guard = await stage.deployGuard({ contract, funds: FUNDS });
  const model = new GuardModel(stage.now(), stage.owner, stage.guardians);
  const recorders = [guard.recorder, await stage.deployRecorder(), await stage.deployRecorder()];
  const play = new Play(stage, guard, model, recorders, prng(seed));
  try {
    for (let step = 0; step < steps; step++) await play.step();
    await play.recover();
  } catch (error) {
    error.message = `seed ${seed}, after\n${play.calls.slice(-12).join("\n")}\n${error.message}`;
    throw error;
  }
  return play.outcomes;
}

class Play {
  readonly calls = [];
  readonly outcomes = new Set<string>();
  /** True deposits, and all logs that were ever recorded. */
  readonly #deposits = [];
  readonly #logs = [];
  /** The owner's changes that were announced once. They may be used, revoked or stale. */
  readonly #changes = [];
  /** The guard's events, each with its time and the limits then in force. */
  readonly #history = [];
  #stage;
  #guard;
  #model;
  #recorders;
  #random;

  constructor(stage, guard, model, recorders, random) {
    this.#stage = stage;
    this.#guard = guard;
    this.#model = model;
    this.#recorders = recorders;
    this.#random = random;
  }

  async step() {
    const model = this.#model;
    const moves = [
      [3, () => this.#deposit()],
      [4, () => this.#forge()],
      [this.#logs.length > 0 ? 8 : 0, () => this.#present(this.#someLog())],
      [3, () => this.#wait()],
      [2, () => this.#pause()],
      [model.isPaused ? 9 : 1, () => this.#asOwner(guardCalls.resume(), () => model.resume())],
      [1, () => this.#rearm()],
      [this.#logs.length > 0 ? 1 : 0, () => this.#cancel()],
      [3, () => this.#plan()],
      [this.#changes.length > 0 ? 4 : 0, () => this.#carryOut(this.#pick(this.#changes.slice(-4)))],
      [this.#changes.length > 0 ? 1 : 0, () => this.#revoke()],
    ];
    await this.#pick(moves.flatMap(([weight, move]) => Array(weight).fill(move)))();
  }

  /** The recovery of the manual, from any state: afterwards each true deposit is paid exactly once. */
  async recover() {
    const model = this.#model;
    const { owner } = model;
    const isTrue = (logHash) => this.#deposits.some((one) => one.logHash === logHash);
    const forged = Array.from(model.paid, ([key, logHash]) => ({ key, logHash })).filter(
      ({ logHash }) => !isTrue(logHash),
    );
    const { data, predict } = this.#move(2, "new", forged);
    await this.#call(owner, guardCalls.pause(), () => model.pause(owner));
    await this.#call(owner, guardCalls.announce(data), () => model.announce(data));
    this.#stage.skip(model.delay);
    await this.#call(owner, data, predict);
    await this.#call(owner, guardCalls.resume(), () => model.resume());
    for (const deposit of this.#deposits) await this.#present(await this.#record(deposit, 1));
    this.#stage.skip(model.delay);
    for (const log of this.#logs.filter(({ key }) => !model.paid.has(key)))
      await this.#present(log);

    const payments = this.#history.filter(({ kind }) => kind === "paid");
    for (const { logHash } of this.#deposits)
      expect(payments.filter((payment) => payment.logHash === logHash)).toHaveLength(1);
    const paid = payments.reduce((sum, { amount }) => sum + amount, 0n);
    expect(await this.#stage.balanceOf(this.#guard.address)).toBe(FUNDS - paid);
    expectBoundedPayments(this.#history);
  }

  async #deposit() {
    const id = 1_000 + this.#deposits.length;
    const deposit = this.#entryOf(id, this.#amount(), RECIPIENT);
    this.#deposits.push(deposit);
    const recorded = await this.#record(deposit, this.#pick([1, 1, 2]));
    if (this.#random.below(3) > 0) await this.#present(recorded);
  }

  /** An invented log, or other content under the KEY of a past or future deposit. */
  async #forge() {
    const id = this.#pick([
      this.#random.below(1_000),
      999 + this.#deposits.length + this.#random.below(2),
    ]);
    const amount = this.#pick([1n, this.#amount(), this.#amount(), maxUint256]);
    // The recorder takes no ether.
    const to = this.#random.below(8) === 0 ? this.#recorders[0].address : THIEF;
    await this.#present(await this.#record(this.#entryOf(id, amount, to), this.#pick([1, 2, 3])));
  }

  #entryOf(id, amount, to) {
    const log = depositOf(id, amount, to);
    const isRefused = amount > FUNDS || to === this.#recorders[0].address;
    return { log, amount, isRefused, ...this.#guard.pairOf(log) };
  }

  async #record(entry, attempt) {
    const { cluster } = this.#model;
    const [index, clusterId] = cluster.split(" ");
    await this.#guard.record(entry.log, { attempt, at: this.#recorders[index], clusterId });
    this.#model.record(cluster, entry, attempt);
    this.#logs.push({ ...entry, attempt });
    return this.#logs.at(-1);
  }

  async #present(entry) {
    const { log, attempt, amount, isRefused } = entry;
    await this.#call(this.#anyone(), guardCalls.present(log, attempt), () =>
      this.#model.present(entry, attempt, amount, isRefused),
    );
    expect(await this.#guard.reader.stateOf(log)).toEqual(this.#model.stateOf(entry));
  }

  /** Often up to the last second before something ends, or the first after it. */
  #wait() {
    const model = this.#model;
    const now = this.#stage.now();
    const ends = [
      ...model.holds.keys().map((hash) => model.heldUntil(hash)),
      ...model.announced.values(),
    ];
    const edges = ends.flatMap((end) => [end - 1, end]).filter((edge) => edge > now);
    const usual = [now + 1 + this.#random.below(REFILL), now + DELAY];
    this.#stage.skipTo(
      this.#random.below(12) === 0 ? now + 8 * DAY : this.#pick([...usual, ...edges.slice(0, 4)]),
    );
  }

  #pause() {
    const from = this.#anyone();
    return this.#call(from, guardCalls.pause(), () => this.#model.pause(from));
  }

  #rearm() {
    const guardian = this.#anyone();
    return this.#asOwner(guardCalls.rearm(guardian), () => this.#model.rearm(guardian));
  }

  #cancel() {
    const { logHash } = this.#someLog();
    return this.#asOwner(guardCalls.cancelHold(logHash), () => this.#model.cancelHold(logHash));
  }

  #revoke() {
    const { data } = this.#pick(this.#changes.slice(-4));
    return this.#asOwner(guardCalls.revoke(keccak256(data)), () => this.#model.revoke(data));
  }

  async #plan() {
    const change = this.#someChange();
    if (this.#random.below(4) === 0) return await this.#carryOut(change);
    this.#changes.push(change);
    await this.#asOwner(guardCalls.announce(change.data), () => this.#model.announce(change.data));
    if (this.#random.below(3) > 0) return;
    const readyAt = this.#stage.now() + this.#model.delay;
    this.#stage.skipTo(readyAt + this.#pick([-1, 0, 0, 7 * DAY - 1, 7 * DAY]));
    await this.#carryOut(change);
  }

  #carryOut({ data, predict, by }) {
    return this.#asOwner(data, predict, by);
  }

  #someChange() {
    const model = this.#model;
    const kind = this.#pick([
      "move",
      "move",
      "allowance",
      "allowance",
      "delay",
      "guardians",
      "owner",
    ]);
    if (kind === "move") {
      // Some of these pairs are unpaid, or their KEY was paid for another log.
      const forged = this.#logs.filter(({ log }) => log.topics[1] !== pad(RECIPIENT)).slice(-4);
      return this.#move(this.#random.below(2), this.#pick(["old", "other"]), forged);
    }
    if (kind === "allowance") {
      const capacity = this.#pick([CAPACITY / 2n, CAPACITY, 3n * CAPACITY]);
      const refillSeconds = this.#pick([97, REFILL, 5_003]);
      const data = guardCalls.setAllowance({ asset: NATIVE_ASSET, capacity, refillSeconds });
      return { data, predict: () => model.setAllowance(data, capacity, BigInt(refillSeconds)) };
    }
    if (kind === "delay") {
      const delay = this.#pick([DELAY / 10, DELAY, 2 * DELAY]);
      const data = guardCalls.setDelay(delay);
      return { data, predict: () => model.setDelay(data, delay) };
    }
    if (kind === "guardians") {
      const guardians = [...new Set([this.#anyone(), this.#anyone(), this.#anyone()])];
      const data = guardCalls.setGuardians(guardians);
      return { data, predict: () => model.setGuardians(data, guardians) };
    }
    const by = this.#pick([this.#stage.owner, this.#stage.heir]);
    const data = guardCalls.takeOwnership(by);
    return { data, by, predict: () => model.takeOwnership(data, by) };
  }

  #move(index, clusterId, forged) {
    const data = guardCalls.move(this.#recorders[index].address, clusterId, forged);
    return { data, predict: () => this.#model.move(data, `${index} ${clusterId}`, forged) };
  }

  /** Now and then another party tries the call. */
  #asOwner(data, predict, entitled = this.#model.owner) {
    const from = this.#random.below(6) === 0 ? this.#anyone() : entitled;
    return this.#call(from, data, from === entitled ? predict : () => "NotOwner");
  }

  async #call(from, data, predict) {
    const model = this.#model;
    const { reader } = this.#guard;
    const { outcome, events } = await this.#guard.call(from, data);
    model.advanceTo(this.#stage.now());
    this.calls.push(`${model.now} ${from} ${data.slice(0, 10)}: ${outcome}`);
    for (const word of outcome.split(" ")) this.outcomes.add(word);
    expect(outcome).toBe(predict());
    const { now, delay, capacity, refillSeconds } = model;
    for (const event of [...events, { kind: "limits" }])
      this.#history.push({ ...event, now, delay, capacity, refillSeconds });
    const [[{ available }], isArmed] = await Promise.all([
      reader.allowances(),
      reader.isArmed(from),
    ]);
    expect({ available, isArmed }).toEqual({
      available: model.available,
      isArmed: model.guardians.get(from) ?? false,
    });
  }

  #amount() {
    const { available } = this.#model;
    return this.#pick([BigInt(this.#random.below(60)), available, available + 1n, 5_000n]);
  }

  #someLog() {
    const held = this.#logs.filter(({ logHash }) => this.#model.holds.has(logHash));
    return this.#pick([...this.#logs.slice(-6), ...held, this.#pick(this.#logs)]);
  }

  #anyone() {
    const { owner, heir, stranger, guardians } = this.#stage;
    return this.#pick([owner, heir, stranger, ...guardians]);
  }

  #pick(list) {
    return list[this.#random.below(list.length)];
  }
}

/**
 * The guard's promise, judged by its events and without the model: nothing is paid during a pause.
 * A payment has either waited for the whole delay without a pause or a move, or it is one of those
 * that in no stretch of time exceed the allowance and its refill.
 */
function expectBoundedPayments(history) {
  const holds = new Map();
  const unheld = new Set();
  let isPaused = false;
  for (const event of history) {
    const { kind, logHash, now } = event;
    if (kind === "paused" || kind === "resumed") isPaused = kind === "paused";
    if (kind === "resumed") for (const hold of holds.values()) hold.since = now;
    if (kind === "moved") holds.clear();
    if (kind === "cancelled") holds.delete(logHash);
    if (kind === "held") holds.set(logHash, { since: now, delay: event.delay });
    if (kind !== "paid") continue;
    expect(isPaused).toBe(false);
    const hold = holds.get(logHash);
    holds.delete(logHash);
    if (hold === undefined) unheld.add(event);
    else expect(now - hold.since).toBeGreaterThanOrEqual(hold.delay);
  }
  for (const first of unheld) {
    let room = Number(first.capacity);
    let previous = first;
    for (const event of history.slice(history.indexOf(first))) {
      const rate = Number(previous.capacity) / Number(previous.refillSeconds);
      room += rate * (event.now - previous.now) - (unheld.has(event) ? Number(event.amount) : 0);
      if (room < -1e-6) expect.fail(`the allowance is exceeded from ${first.now} to ${event.now}`);
      previous = event;
    }
  }
}
