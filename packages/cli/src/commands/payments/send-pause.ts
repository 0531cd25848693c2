// Gets one guard paused while endpoints are dead, stalled or lying. A needless pause loses no
// deposit, so it trusts any one endpoint to send through, and none to say that the work is done.

import { lookAtChain } from "@quorate/chain-evm";
import {
  AgreedChain,
  CallSender,
  ConsumerHistory,
  guardCalls,
  type Inclusion,
  outlastingLag,
} from "@quorate/chain-evm/internal";
import { isPauseShown, type PauseView } from "@quorate/deposits/internal";
import { type ChainSigner, type Clock, isRetryable } from "@quorate/ports";
import { toolDependencies } from "@quorate/provision";
import { weiOfGwei } from "@quorate/settings";
import { CliError, messageOf } from "../../failure.ts";
import { type Destination, noGuardAt } from "./route-access.ts";

/** A pause is urgent, so its offer rises about once a block. */
const BUMP_AFTER_MS = 12_000;
/** How long one way is tried before the next, in ms. */
const TURN_MS = 15_000;
/** An endpoint without a new block for so many ms may be overruled, once it has had its turn. */
const STILL_MS = 10_000;
/** How long slower endpoints are waited for once one has shown the guard, in ms. */
const GRACE_MS = 2_000;
const RETRY_MS = 1_000;
/** No simulation may stop it, because that may count a pause that is never mined. */
const PAUSE_GAS = 100_000n;

export interface PauseOrder {
  readonly destination: Destination;
  /** No configuration names the chain, so its id is one endpoint's word, which must not shut out another. */
  readonly isChainIdGuessed: boolean;
  /** Called only if there is something to send. Resolves once the account is free. */
  readonly signer: () => Promise<ChainSigner>;
  readonly feeCapGwei: number;
  readonly waitSeconds: number;
  /** Is told of each obstacle once. */
  readonly warn: (text: string) => void;
}

export interface Paused {
  /** Null if no endpoint shows a pause by this command. */
  readonly by: Inclusion | null;
  readonly hasSent: boolean;
}

/** @throws CliError if the guard is not known to be paused */
export async function sendPause(order: PauseOrder): Promise<Paused> {
  const ended = new AbortController();
  const { clock } = toolDependencies();
  const pausing = new Pausing(order, clock, within(order.waitSeconds * 1_000, clock, ended.signal));
  try {
    return await pausing.run();
  } finally {
    ended.abort();
  }
}

/** A signal that aborts after a time, or with another. */
function within(ms: number, clock: Clock, signal: AbortSignal): AbortSignal {
  const timer = new AbortController();
  const abort = (): void => timer.abort();
  clock.sleep(ms, { signal }).then(abort, abort);
  return timer.signal;
}

const chainOf = (destination: Destination): AgreedChain =>
  new AgreedChain({ ...destination, rank: "pause" }, outlastingLag(toolDependencies()));

/** Some endpoints to send through: all of them in agreement, or one alone. */
class Way {
  chain: AgreedChain;
  destination: Destination;
  sender: CallSender | null = null;
  /** Why its last turn failed, if no retry is likely to cure that. */
  refusal: string | null = null;
  wasTried = false;

  constructor(destination: Destination) {
    this.destination = destination;
    this.chain = chainOf(destination);
  }

  historyAt(block: number, signal: AbortSignal): ConsumerHistory {
    return new ConsumerHistory(this.chain, this.destination.consumer, block, { signal });
  }
}

/** One endpoint, with what it last showed. */
class Endpoint extends Way implements PauseView {
  state: PauseView["state"] = "unreadable";
  block = -1;
  /** Where it last showed the guard paying. */
  payingAtBlock: number | null = null;
  isStill = false;
  /** Why it is unreadable. */
  problem = "it has not answered yet";
  isProblemLasting = false;
  #hasGuard = false;
  #movedMs: number | null = null;
  #looking: Promise<void> | null = null;
  #mustAskChainId: boolean;

  constructor(url: string, { destination, isChainIdGuessed }: PauseOrder) {
    super({ ...destination, rpcUrls: [url] });
    this.#mustAskChainId = isChainIdGuessed;
  }

  /** A look that is under way is not repeated. It never rejects. */
  look(clock: Clock, signal: AbortSignal): Promise<void> {
    this.#movedMs ??= clock.monotonicMs();
    this.#looking ??= this.#read(clock, signal).finally(() => {
      this.#looking = null;
    });
    return this.#looking;
  }

  async #read(clock: Clock, signal: AbortSignal): Promise<void> {
    try {
      if (this.#mustAskChainId) await this.#followOwnChainId(signal);
      const block = Number((await this.chain.head({ signal })).number);
      const { guard } = this.historyAt(block, signal);
      this.#hasGuard ||= (await guard.origin()) !== null;
      if (!this.#hasGuard) throw noGuardAt(this.destination);
      this.state = (await guard.isPaused()) ? "paused" : "paying";
      if (this.state === "paying") this.payingAtBlock = block;
      if (block > this.block) this.#movedMs = clock.monotonicMs();
      this.block = Math.max(this.block, block);
    } catch (error) {
      if (signal.aborted) return;
      this.state = "unreadable";
      this.problem = messageOf(error);
      this.isProblemLasting = isLasting(error);
    }
    this.isStill = clock.monotonicMs() - (this.#movedMs ?? 0) >= STILL_MS;
  }

  async #followOwnChainId(signal: AbortSignal): Promise<void> {
    const [url = ""] = this.destination.rpcUrls;
    const { clock } = toolDependencies();
    const { chainId } = await lookAtChain({ ...this.destination, url }, { clock }, { signal });
    this.destination = { ...this.destination, chainId };
    this.chain = chainOf(this.destination);
    this.#mustAskChainId = false;
  }
}

const isLasting = (error: unknown): boolean =>
  error instanceof CliError ||
  (error instanceof Error && "retryable" in error && !isRetryable(error));

/** The ways take turns, because two senders of one account would outbid each other. */
class Pausing {
  readonly #order: PauseOrder;
  readonly #clock: Clock;
  readonly #signal: AbortSignal;
  readonly #agreed: Way;
  readonly #endpoints: readonly Endpoint[];
  readonly #told = new Set<string>();
  #hasSent = false;
  #lastProblem = "it is in no block yet";
  /** The pause that a way has seen mined. That way is not used again. */
  readonly #mined = new Map<Way, Inclusion>();

  constructor(order: PauseOrder, clock: Clock, signal: AbortSignal) {
    const { destination } = order;
    this.#order = order;
    this.#clock = clock;
    this.#signal = signal;
    this.#agreed = new Way(destination);
    this.#endpoints = [...new Set(destination.rpcUrls)].map((url) => new Endpoint(url, order));
  }

  async run(): Promise<Paused> {
    let waiting: Way[] = [];
    while (!this.#signal.aborted) {
      await this.#look();
      if (isPauseShown(this.#endpoints)) return await this.#concludePaused();
      const refusal = this.#commonRefusal();
      if (refusal !== null) throw new CliError(`the guard is NOT paused: ${refusal}`);
      if (waiting.length === 0) waiting = this.#round();
      const way = waiting.shift();
      if (way !== undefined) await this.#takeTurn(way);
      const by = way && this.#mined.get(way);
      const isProven = way === this.#agreed || this.#endpoints.length === 1;
      if (by !== undefined && isProven) return { by, hasSent: true };
      if (waiting.length === 0 && by === undefined)
        await this.#clock.sleep(RETRY_MS, { signal: this.#signal }).catch(() => null);
    }
    const why = this.#endpoints.some(({ state }) => state === "paused")
      ? `may NOT be paused, because the endpoints differ: ${this.#describe(this.#endpoints)}`
      : `is NOT paused: ${this.#lastProblem}`;
    throw new CliError(`the guard ${why}. It is safe to repeat the command`);
  }

  /** Agreement comes first, because it pays the median price. Then the newest endpoint. */
  #round(): Way[] {
    const paying = this.#endpoints.filter(({ state }) => state === "paying");
    const alone = paying.toSorted((a, b) => b.block - a.block);
    return paying.length >= 2 ? [this.#agreed, ...alone] : alone;
  }

  async #look(): Promise<void> {
    const done = new AbortController();
    const graceOver = Promise.withResolvers<void>();
    const looks = this.#endpoints.map(async (endpoint) => {
      await endpoint.look(this.#clock, this.#signal);
      if (endpoint.state !== "unreadable")
        this.#clock.sleep(GRACE_MS, { signal: done.signal }).then(graceOver.resolve, () => null);
    });
    await Promise.race([Promise.all(looks), graceOver.promise]);
    done.abort();
    for (const endpoint of this.#endpoints) {
      // A provider's next node may be behind the one that had the receipt.
      if (this.#mined.has(endpoint)) endpoint.state = "paused";
      if (endpoint.state === "unreadable" && !endpoint.isProblemLasting && !this.#signal.aborted)
        this.#tell(this.#describe([endpoint]));
    }
  }

  /** Why no endpoint will ever take the pause. Null while one may. */
  #commonRefusal(): string | null {
    const reasons = this.#endpoints.map((one) => {
      if (one.state === "unreadable") return one.isProblemLasting ? one.problem : null;
      return one.state === "paying" ? one.refusal : null;
    });
    const isDead = (one: Endpoint): boolean => one.state === "unreadable" && one.isStill;
    const isHopeless = this.#endpoints.every((one, i) => reasons[i] !== null || isDead(one));
    return (isHopeless && reasons.find((reason) => reason !== null)) || null;
  }

  async #takeTurn(way: Way): Promise<void> {
    if (way instanceof Endpoint && way.state !== "paying") return;
    const { destination, feeCapGwei } = this.#order;
    const signer = await this.#order.signer();
    const fees = { feeCapWei: weiOfGwei(feeCapGwei), bumpAfterMs: BUMP_AFTER_MS };
    way.sender ??= new CallSender(
      { ...way.destination, ...fees, signer, rank: "pause", insistsWithGas: PAUSE_GAS },
      toolDependencies(),
    );
    const call = { to: destination.consumer, data: guardCalls.pause() };
    // The only endpoint has no other to give way to.
    const signal =
      this.#endpoints.length === 1 ? this.#signal : within(TURN_MS, this.#clock, this.#signal);
    way.refusal = null;
    try {
      await requireArmed(way, signer.address, signal);
      const sent = await way.sender.sendUntilMined(call, { signal }, (text) => this.#tell(text));
      if (sent.kind === "refused") way.refusal = sent.reason;
      else if (sent.receipt.status !== "success") way.refusal = `${sent.receipt.hash} has reverted`;
      else
        this.#mined.set(way, {
          transactionHash: sent.receipt.hash,
          block: Number(sent.receipt.blockNumber),
        });
    } catch (error) {
      if (signal.aborted) this.#tell(way.sender.problem ?? "the pause is in no block yet");
      else if (isLasting(error)) way.refusal = messageOf(error);
      else this.#tell(messageOf(error));
    }
    this.#lastProblem = way.refusal ?? this.#lastProblem;
    this.#hasSent ||= way.sender.oldest !== null;
    way.wasTried = true;
  }

  async #concludePaused(): Promise<Paused> {
    const witnesses = this.#endpoints.filter(({ state }) => state === "paused");
    if (witnesses.length <= this.#endpoints.length / 2)
      this.#order.warn(
        `no majority of the endpoints confirms the pause, so look at it elsewhere too: ${this.#describe(this.#endpoints)}`,
      );
    const [mined] = this.#mined.values();
    if (mined !== undefined) return { by: mined, hasSent: true };
    const by = this.#hasSent ? await this.#findOwnPause(witnesses).catch(() => null) : null;
    return { by, hasSent: this.#hasSent };
  }

  /** A sender that waits for a stalled endpoint does not see its own transaction mined. */
  async #findOwnPause(witnesses: readonly Endpoint[]): Promise<Inclusion | null> {
    const account: string = (await this.#order.signer()).address;
    for (const witness of witnesses) {
      if (witness.payingAtBlock === null) continue;
      const history = witness.historyAt(witness.block, this.#signal);
      for await (const { found } of history.events({ kinds: ["paused"] }, witness.payingAtBlock)) {
        const own = found.find((event) => event.kind === "paused" && event.by === account);
        if (own !== undefined) return own.at;
      }
    }
    return null;
  }

  #describe(endpoints: readonly Endpoint[]): string {
    const words = endpoints.map(({ chain, state, block, problem }) =>
      state === "unreadable"
        ? `${chain.pool.labels.join()} can't be read: ${problem}`
        : `${chain.pool.labels.join()} shows it ${state} at block ${block}`,
    );
    return words.join("; ");
  }

  #tell(problem: string): void {
    this.#lastProblem = problem;
    if (!this.#told.has(problem)) this.#order.warn(problem);
    this.#told.add(problem);
  }
}

async function requireArmed(way: Way, account: string, signal: AbortSignal): Promise<void> {
  const { guard } = way.historyAt(0, signal);
  if ((await guard.isArmed(account)) || (await guard.status()).owner === account) return;
  const isGuardian = (await guard.guardians()).some(({ address }) => address === account);
  const why = isGuardian ? "has paused before, and is not re-armed" : "is no guardian";
  throw new CliError(
    `${account} ${why}. Ask the owner, or a guardian that \`quorate guard status\` lists`,
  );
}
