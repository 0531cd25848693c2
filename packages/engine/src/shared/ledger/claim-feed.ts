import { valueBitsOf, type Verify } from "@quorate/core";
import {
  type Claim,
  claimsOf,
  claimsWideValue,
  isBefore,
  type Place,
  positionAfter,
} from "@quorate/ledger";
import {
  type ChangeSet,
  type Clock,
  type LedgerPosition,
  StoreError,
  type TallyFeed,
} from "@quorate/ports";
import { News } from "@quorate/runtime";
import type { Options, Uses } from "../uses.ts";

/** A claim at its place in the order of commits. */
export interface OwnClaim extends Place {
  readonly claim: Claim;
}

/** The source of order. Another one than etcd needs these two methods, and revisions that grow. */
export type OrderSource = Pick<TallyFeed, "watch" | "lineage">;

/** The source no longer has the commits after a position. */
export const isLost = (error: unknown): boolean =>
  error instanceof StoreError && error.code === "CORRUPT";

/** Claims of the process's own watch that wait: some seconds of a busy cluster. Older ones are read again. */
const WAITING_MAX = 50_000;
/**
 * etcd reads all revisions up to the present for each watch in the past, and blocks writers meanwhile.
 * So a catch-up takes few large reads: small ones can cost more time than they make up.
 */
const CLAIMS_PER_READ = WAITING_MAX;
const READ_MS = 10_000;

interface FeedDependencies extends Uses<"clock" | "verify" | "config"> {
  readonly store: OrderSource;
}

/** The claims of all commits, in order. It shares the process's watch, and opens another one only to catch up. */
export class ClaimFeed {
  readonly #source: OrderSource;
  readonly #clock: Clock;
  readonly #verify: Verify;
  readonly #config: FeedDependencies["config"];
  readonly #news = new News();
  /** It grows after a failure. etcd answers a watch in the past with up to 1,000 revisions at once. */
  #readMs = READ_MS;
  /** All claims of the revisions after `from`, up to `through`. */
  #live = { from: Infinity, through: 0, claims: [] as OwnClaim[], weight: 0 };
  /** All claims from `position` on, up to the revision `through`. The first one is last. */
  #read = { position: { revision: 1, step: 0 }, through: 0, claims: [] as OwnClaim[] };

  constructor({ store, clock, verify, config }: FeedDependencies) {
    this.#source = store;
    this.#clock = clock;
    this.#verify = verify;
    this.#config = config;
  }

  /** The newest revision that the process's watch has told. */
  get revision(): number {
    return this.#live.through;
  }

  /** The first claim that is not taken. */
  get position(): LedgerPosition {
    const { position, through, claims } = this.#read;
    const { revision, step } = claims.at(-1) ?? { revision: through + 1, step: 0 };
    return isBefore({ revision, step }, position) ? position : { revision, step };
  }

  onChanges(set: ChangeSet): void {
    const revision = Number(set.revision);
    const claims = this.#claimsIn(set);
    if (this.#live.weight > WAITING_MAX) this.restart();
    this.#live.from = Math.min(this.#live.from, revision - 1);
    this.#live.through = revision;
    this.#live.claims.push(...claims);
    this.#live.weight += weightOf(claims);
    this.#news.tell();
  }

  /** The process's watch goes on at another revision, perhaps with a gap. */
  restart(after = Infinity): void {
    this.#live = { from: after, through: after === Infinity ? 0 : after, claims: [], weight: 0 };
  }

  seek(position: LedgerPosition): void {
    const { through, claims } = this.#read;
    const isRead = !isBefore(position, this.#read.position) && position.revision <= through;
    while (isRead && isBefore(claims.at(-1) ?? position, position)) claims.pop();
    this.#read = isRead
      ? { position, through, claims }
      : { position, through: position.revision - 1, claims: [] };
  }

  /** The next claim, if a revision up to `through` has one. @throws StoreError, see `isLost` */
  async peek(through: number, options: Options): Promise<OwnClaim | null> {
    while (this.#read.claims.length === 0 && this.#read.through < through) {
      this.#goOnWith(await this.#after(this.#read.through, through, options));
    }
    const own = this.#read.claims.at(-1);
    return own !== undefined && own.revision <= through ? own : null;
  }

  /** Reads on for `takeIf`, where that needs no watch and no wait. */
  readLive(): void {
    const [{ claims, through }, live] = [this.#read, this.#live];
    if (claims.length > 0 || through < live.from || live.through <= through) return;
    this.restart(live.through);
    this.#goOnWith(live);
  }

  #goOnWith(more: { readonly through: number; readonly claims: readonly OwnClaim[] }): void {
    const { position } = this;
    const claims = more.claims.filter((own) => !isBefore(own, position)).reverse();
    this.#read = { position, through: more.through, claims };
  }

  /** Consumes and returns the next claim, if it has been read already and fits. */
  takeIf(fits: (own: OwnClaim) => boolean): OwnClaim | null {
    const own = this.#read.claims.at(-1);
    if (own === undefined || !fits(own)) return null;
    this.take();
    return own;
  }

  /** Consumes the claim that `peek` has returned. */
  take(): void {
    const own = this.#read.claims.pop();
    if (own !== undefined) this.#read.position = positionAfter(own);
  }

  async #after(after: number, through: number, options: Options) {
    const stop = new AbortController();
    const signal = AbortSignal.any([options.signal, stop.signal]);
    const cancel = this.#clock.schedule(this.#readMs, () => stop.abort());
    let read = { through: after, claims: [] as OwnClaim[], weight: 0 };
    try {
      while (after >= this.#live.from && this.#live.through <= after && !signal.aborted)
        await this.#news.next({ signal });
      if (after >= this.#live.from && this.#live.through > after) {
        read = this.#live;
        this.restart(read.through);
      } else if (!signal.aborted)
        await this.#source.watch(
          BigInt(after),
          (set) => {
            if (signal.aborted) return;
            read.through = Number(set.revision);
            const claims = this.#claimsIn(set);
            read.claims.push(...claims);
            read.weight += weightOf(claims);
            // Far beyond what was asked for: etcd takes 100 ms to begin a watch in the past.
            const { from } = this.#live;
            const isEnough = read.through >= (from === Infinity ? through : from);
            if (isEnough || read.weight >= CLAIMS_PER_READ) stop.abort();
          },
          { signal },
        );
    } finally {
      cancel();
    }
    options.signal.throwIfAborted();
    this.#readMs = read.through === after ? Math.min(2 * this.#readMs, 16 * READ_MS) : READ_MS;
    if (read.through === after) throw new Error(`etcd shows no revision after ${after}`);
    return read;
  }

  #claimsIn({ revision, changes }: ChangeSet): OwnClaim[] {
    const readable = changes.filter(
      (change) => !claimsWideValue(change) || valueBitsOf(this.#config().set) === 256,
    );
    const claims = claimsOf(readable, this.#verify);
    return claims.map((claim, step) => ({
      revision: Number(revision),
      step,
      placed: false,
      claim,
    }));
  }
}

/**
 * Their memory, as so many votes. A forged frame may be a hundred times as long as one. A silence is
 * small, and each id has one while a trustee is absent.
 */
const weightOf = (claims: readonly OwnClaim[]): number =>
  claims.reduce((sum, { claim }) => {
    if (claim.type === "votes") return sum + claim.part.votes.length;
    if (claim.type === "decisions") return sum + claim.decisions.length;
    if (claim.type === "receipts") return sum + 1 + claim.txIds.length;
    const hasFrame =
      claim.type === "evidence" || (claim.type === "violation" && claim.envelope !== null);
    return sum + (hasFrame ? 100 : 1);
  }, 0);
