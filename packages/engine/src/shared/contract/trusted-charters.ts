import {
  assert,
  type Bytes32,
  type Charter,
  type ClusterId,
  checkSuccessor,
  type Epoch,
  type EvmAddress,
  LIMITS,
  LogPace,
  type NodeId,
  parseEpoch,
  progressOf,
  quorumOf,
  type Recover,
  type SignedCharter,
  unwrap,
} from "@quorate/core";
import {
  type AbortOptions,
  type Chain,
  ChainError,
  type CharterFile,
  type CharterInForce,
  type CharterProposal,
  type CharterRepairs,
  type CharterStore,
  type Clock,
  type ClusterConfig,
  type FinalityMode,
  type KeptCharters,
  type Logger,
  StoreError,
} from "@quorate/core/ports";
import { Job, NEVER_IDLE, Problems, type UsesIdlePace } from "@quorate/core/runtime";
import { recentBlock } from "./recent-records.ts";

export interface TrustOptions {
  readonly clusterId: ClusterId;
  /** The fingerprint of the cluster's first charter, from this process's settings. */
  readonly first: Bytes32;
  readonly finality: FinalityMode;
}

export interface TrustDependencies extends UsesIdlePace {
  /** Where a failing job is reported, for the check `jobs`. Without it, failures are only logged. */
  readonly problems?: Problems | undefined;
  readonly store: CharterStore;
  /** Null in BFT mode. */
  readonly repairs: CharterRepairs | null;
  readonly chain: Pick<
    Chain,
    "domain" | "finalizedHead" | "charterInForce" | "charterAt" | "contractAddress"
  >;
  /** Computes the address of the contract that was deployed with this first charter. */
  readonly addressOf: (first: Charter) => EvmAddress;
  readonly file: CharterFile;
  readonly recover: Recover;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * This process does not match the cluster. An operator must check its settings, or who writes to
 * etcd.
 */
class CharterError extends Error {
  override readonly name = "CharterError";
  readonly code = "CHARTER";
  readonly retryable = false;
}

/** A snapshot of the contract's current charter, as of a final block. */
interface Look extends CharterInForce {
  readonly block: bigint;
  /** The block's own time, in seconds since the Unix epoch. */
  readonly blockSeconds: number;
  /**
   * The block whose state was read: `block`, or a newer block because final state may be pruned.
   */
  readonly readAt: bigint;
  /** Add this to the monotonic clock, in seconds, to estimate the chain's current time. */
  readonly aheadSeconds: number;
}

/**
 * The interval between polls of the contract while a charter change may be under way, in ms. The
 * next constant applies at other times. An idle process polls only rarely, because a change shows
 * in the store, or in the logs that a node follows.
 */
const LOOK_MS = 5_000;
const LOOK_STEADY_MS = 60_000;
/** Maximum number of pending proposals whose signatures are verified in one poll. */
const CHECKED_PER_LOOK = 5;

/**
 * Tracks which charters this process trusts. The charters in etcd are unverified input. The first
 * charter is identified by its fingerprint. Each later one is adopted once the previous charter's
 * trustees have signed it and the contract holds it at a final block.
 *
 * A charter is saved to disk before it is used, so a restart never returns to an earlier charter
 * and needs no endpoint. A charter that can't be verified changes nothing, and is checked again at
 * the next poll.
 */
export class TrustedCharters {
  readonly #options: TrustOptions;
  readonly #deps: TrustDependencies;
  /** The adopted charters, oldest first. Empty until the first `readConfig`. */
  #known: readonly SignedCharter[] = [];
  /**
   * Fully signed proposals for the current and the next epoch. They are kept locally because any
   * writer of etcd could delete them before the contract's block is final.
   */
  #approved: readonly SignedCharter[] = [];
  #turn = 0;
  #look: Look | null = null;
  /** The error of the last attempt to read the contract, or null if it succeeded. */
  #unread: ChainError | null = null;
  #problem: string | null = null;
  /** The version of etcd's epoch key in the configuration that was last returned. */
  #epochVersion = 0n;
  readonly #pace = new LogPace();
  #following: Promise<unknown> = Promise.resolve();
  /** When the contract is polled next, by the monotonic clock. */
  #dueMs = 0;
  /** When the last read of the contract began. Null unless it left no change under way. */
  #steadyAtMs: number | null = null;
  /** The newest epoch that the contract's logs have shown. */
  #loggedEpoch = 0;
  #job: Job | null = null;

  constructor(options: TrustOptions, dependencies: TrustDependencies) {
    this.#options = options;
    this.#deps = dependencies;
  }

  /** Why this process may be behind the cluster's charter; null when it is not. */
  get problem(): string | null {
    return this.#problem;
  }

  /** The current charter's epoch if the contract is at an earlier one, or else null. */
  get lostEpoch(): Epoch | null {
    const epoch = this.#known.at(-1)?.charter.epoch;
    return epoch !== undefined && (this.#look?.epoch ?? epoch) < epoch ? epoch : null;
  }

  /**
   * Returns the store's configuration, limited to the trusted charters. The version of the epoch
   * key is still the store's newest, so that a forged epoch does not block commits. Asks no
   * endpoint.
   * @throws CharterError if the cluster is not the one in this process's settings
   */
  async readConfig(options: AbortOptions = {}): Promise<ClusterConfig> {
    return this.#configOf(await this.#readStore(options));
  }

  /**
   * Like `readConfig`, for when the store reports a change. Also makes `run` poll the contract at
   * once.
   */
  async readChanged(options: AbortOptions = {}): Promise<ClusterConfig> {
    const config = await this.readConfig(options);
    this.#deps.idlePace?.noteWork();
    this.#job?.wake();
    return config;
  }

  /** Call when the contract's logs show this epoch's charter. It only triggers a poll. */
  noteEpoch(epoch: number): void {
    if (epoch <= (this.#look?.epoch ?? 0)) return;
    this.#loggedEpoch = epoch;
    this.#steadyAtMs = null;
    this.#job?.wake();
  }

  /**
   * Adopts any new charters that the contract has put in force, and returns the resulting
   * configuration. A process calls this at start-up, so that it begins with the newest charter if
   * an endpoint answers.
   */
  follow(options: AbortOptions = {}): Promise<ClusterConfig> {
    // Calls are serialized, because each builds on the charters that the previous call adopted.
    const followed = this.#following.then(() => this.#follow(options));
    this.#following = followed.catch(() => {});
    return followed;
  }

  async #follow(options: AbortOptions): Promise<ClusterConfig> {
    const { store, logger, clock, idlePace = NEVER_IDLE } = this.#deps;
    const beganMs = clock.monotonicMs();
    const claimed = await this.#readStore(options);
    const proposals = await store.readProposals(options);
    await this.#keepApproved(proposals);
    const hasNews = proposals.length > 0 || claimed.set.epoch > this.#current().epoch;
    const lastAtMs = hasNews || idlePace.isDue("rare", this.#steadyAtMs) ? null : this.#steadyAtMs;
    this.#steadyAtMs = null;
    const why = await this.#adopt(
      lastAtMs === null ? null : this.#look,
      claimed,
      proposals,
      options,
    );
    const told = await this.#tellStore(claimed, options);
    const problem = this.#problemWith(told, why);
    if (problem !== null && this.#pace.isDue(problem, clock.monotonicMs())) logger.warn(problem);
    this.#problem = problem;
    const isBusy = problem !== null || proposals.length > 0;
    this.#dueMs = clock.monotonicMs() + (isBusy ? LOOK_MS : LOOK_STEADY_MS);
    if (!isBusy && this.#isLookFinal) this.#steadyAtMs = lastAtMs ?? beganMs;
    return this.#configOf(told);
  }

  /** Whether only a new charter or a rollback can change what the last read of the contract showed. */
  get #isLookFinal(): boolean {
    const epoch = this.#look?.epoch;
    if (epoch === undefined || this.#unread !== null) return false;
    const isNewest = epoch === this.#current().epoch && epoch >= this.#loggedEpoch;
    return isNewest && this.expiresAtMs(epoch - 1) === null;
  }

  /**
   * The charters whose trustees' signatures are valid now, newest first: the current charter, and
   * for one day the previous one. Never an older one, or a cluster that began with a single trustee
   * could be controlled by that key for ever.
   */
  counting(): readonly Charter[] {
    const [current, before] = this.#known.slice(-2).reverse();
    const look = this.#look;
    if (current === undefined) return [];
    if (look === null) return [current.charter];
    const nowSeconds = this.#deps.clock.monotonicMs() / 1_000 + look.aheadSeconds;
    return [current.charter, ...(before === undefined ? [] : [before.charter])].filter(
      ({ epoch }) => counts(epoch, look, nowSeconds),
    );
  }

  /**
   * Returns a final block after which the contract rejects all signatures under this epoch's
   * charter, or null while it may still accept them.
   * @param epoch may be 0, which no charter has
   */
  closedAt(epoch: number): bigint | null {
    const look = this.#look;
    return look === null || counts(epoch, look, look.blockSeconds) ? null : look.block;
  }

  /**
   * The names that only closed charters list. The newest charter that this process trusts never
   * counts as closed, so an endpoint that invents an epoch can't make its trustees former ones.
   */
  formerTrustees(): readonly NodeId[] {
    const charters = this.#known.map(({ charter }) => charter);
    const current = charters.at(-1);
    if (current === undefined) return [];
    const open = charters.filter((one) => one === current || this.closedAt(one.epoch) === null);
    // A trustee who returns may get new credentials before this process adopts that charter.
    const coming = this.#approved.filter(({ charter }) => charter.epoch > current.epoch);
    const listing = [...open, ...coming.map(({ charter }) => charter)];
    const names = new Set(charters.flatMap(({ byNodeId }) => [...byNodeId.keys()]));
    return [...names].filter((name) => !listing.some(({ byNodeId }) => byNodeId.has(name)));
  }

  /**
   * The names in the current charter, and the former ones. `former` is null until the contract has
   * been read, because any earlier charter may have closed.
   */
  trusteeNames(): {
    readonly current: readonly NodeId[];
    readonly former: readonly NodeId[] | null;
  } {
    const current = this.#known.at(-1)?.charter.trustees.map(({ nodeId }) => nodeId) ?? [];
    return { current, former: this.#look === null ? null : this.formerTrustees() };
  }

  /**
   * When a replaced charter expires, by the chain's clock, in ms since the Unix epoch. Null if it is
   * still in force or already closed, or if the contract has not been read yet.
   */
  expiresAtMs(epoch: number): number | null {
    const look = this.#look;
    if (look === null || epoch < 1 || epoch !== look.epoch - 1) return null;
    const endSeconds = look.sinceSeconds + LIMITS.charterGraceSeconds;
    return look.blockSeconds > endSeconds ? null : endSeconds * 1_000;
  }

  /**
   * Polls the contract for new charters until aborted.
   * @param onChange called with the configuration when a charter is adopted, or when the version of
   * etcd's epoch key changes. Commits are guarded by that version, so a stale one would block them
   * for ever
   */
  run(
    onChange: (config: ClusterConfig) => void,
    options: { readonly signal: AbortSignal },
  ): Promise<void> {
    const { clock, idlePace, problems = new Problems(this.#deps) } = this.#deps;
    // Kept between runs of the job, because a run may adopt a charter and then fail before it calls
    // `onChange`.
    let told = this.#known.at(-1);
    const work = async (call: { readonly signal: AbortSignal }): Promise<void> => {
      const version = this.#epochVersion;
      const config = await this.follow(call);
      if (this.#known.at(-1) !== told || config.epochVersion !== version) onChange(config);
      told = this.#known.at(-1);
      if (this.#unread !== null) throw this.#unread;
    };
    const everyMs = (): number => Math.max(0, this.#dueMs - clock.monotonicMs());
    const plan = { name: "following the contract's charter", everyMs, work, advisory: true };
    this.#job = new Job(plan, { clock, problems });
    idlePace?.onWake(() => this.#job?.wake(), options);
    return this.#job.run(options);
  }

  #configOf({ epochVersion, signed, dataVersion }: ClusterConfig): ClusterConfig {
    const { chain, recover } = this.#deps;
    const set = this.#current();
    const next = signed.find(({ charter }) => charter.epoch === set.epoch + 1);
    this.#epochVersion = epochVersion;
    const newest = this.#known.slice(-LIMITS.epochsKept).map(({ charter }) => charter);
    return {
      set,
      isBehind: next !== undefined && checkSuccessor(set, next, chain.domain, recover).ok,
      epochVersion,
      sets: new Map(newest.map((charter) => [charter.epoch, charter])),
      signed: this.#known,
      dataVersion,
    };
  }

  #current(): Charter {
    const newest = this.#known.at(-1);
    assert(newest !== undefined, "the first charter is known before any other is asked for");
    return newest.charter;
  }

  /**
   * Reads etcd's unverified configuration. Data of an incompatible release is refused at start-up.
   * After that, nothing in etcd can stop this process.
   */
  async #readStore(options: AbortOptions): Promise<ClusterConfig> {
    const { store, file } = this.#deps;
    if (this.#known.length > 0) return await store.readConfig({ ...options, known: this.#known });
    const saved = await file.load(options);
    const claimed = await store.readConfig({ ...options, known: saved.charters });
    if (claimed.problem?.code === "SCHEMA") throw claimed.problem;
    await this.#begin(saved, claimed);
    return claimed;
  }

  /**
   * Starts from the charters that an earlier run verified, or else from the first charter, found by
   * its fingerprint.
   */
  async #begin({ charters: saved, approved }: KeptCharters, claimed: ClusterConfig): Promise<void> {
    const { file, chain, addressOf } = this.#deps;
    const { first, clusterId } = this.#options;
    const known =
      saved.length > 0
        ? saved
        : claimed.signed.filter(({ charter }) => charter.fingerprint === first).slice(0, 1);
    const charter = known[0]?.charter;
    if (charter === undefined)
      throw new CharterError(
        `etcd holds no charter ${first}, which is configured as the cluster's first: it is another cluster's etcd, or the setting "charter" is wrong`,
      );
    if (charter.fingerprint !== first || !isChain(known))
      throw new CharterError(
        `the file of charters does not follow from ${first}, which is configured as the cluster's first: remove the file, or correct the setting "charter"`,
      );
    if (charter.clusterId !== clusterId)
      throw new CharterError(
        `charter ${first} is of the cluster ${charter.clusterId}, not of ${clusterId}: correct the setting "clusterId"`,
      );
    if (charter.chainId !== chain.domain.chainId)
      throw new CharterError(
        `charter ${first} is for chain ${charter.chainId}, not for ${chain.domain.chainId}: correct the setting "chain.chainId"`,
      );
    const address = addressOf(charter);
    if (address !== chain.contractAddress)
      throw new CharterError(
        `the contract of charter ${first} stands at ${address}, and this process is configured with ${chain.contractAddress}: compare the settings chain.contractAddress and chain.factoryAddress with another trustee's. If all name that one, another version of Quorate has deployed it: go on with that version, or begin a new cluster`,
      );
    if (saved.length === 0) await file.save({ charters: known, approved });
    this.#known = known;
    this.#approved = approved;
  }

  /**
   * Saves the proposed successors of the current charter that have enough signatures. The contract
   * stores only a charter's hash, so its text and signatures must come from here.
   */
  async #keepApproved(proposals: readonly CharterProposal[]): Promise<void> {
    const { chain, file, recover } = this.#deps;
    const current = this.#current();
    const open = proposals.filter(
      ({ charter, signatures }) =>
        charter.previous === current.fingerprint &&
        signatures.size >= quorumOf(current) &&
        !this.#approved.some((one) => one.charter.fingerprint === charter.fingerprint),
    );
    // Verify only a few proposals per poll, in rotation. Each signature costs a millisecond, and
    // any writer of etcd can add thousands.
    const from = this.#turn % Math.max(1, open.length);
    this.#turn = from + CHECKED_PER_LOOK;
    const complete = [...open.slice(from), ...open.slice(0, from)]
      .slice(0, CHECKED_PER_LOOK)
      .flatMap(
        ({ charter, signatures }) =>
          progressOf(charter, signatures, current, chain.domain, recover).complete ?? [],
      );
    if (complete.length === 0) return;
    const approved = [...this.#approved, ...complete].slice(-LIMITS.proposalsMax);
    await file.save({ charters: this.#known, approved });
    this.#approved = approved;
  }

  /**
   * Describes, for the operator, how etcd or the contract is ahead of this process. Null if neither
   * is.
   */
  #problemWith(claimed: ClusterConfig, why: string): string | null {
    const { epoch, fingerprint } = this.#current();
    // Lost charters are written back automatically, but another release's data needs an operator.
    if (claimed.problem !== undefined && claimed.problem.code !== "REFUSED")
      return `${claimed.problem.message}: charter ${epoch} stays in force`;
    if (claimed.set.epoch > epoch)
      return `etcd claims charter ${claimed.set.epoch}, but ${why}: charter ${epoch} stays in force`;
    const inForce = this.#look?.epoch ?? epoch;
    if (inForce > epoch)
      return `the contract is at charter ${inForce}, but ${why}: charter ${epoch} stays in force here`;
    return inForce === epoch && this.#look !== null && this.#look.fingerprint !== fingerprint
      ? `the contract holds another charter ${epoch}, but ${why}: ${fingerprint} stays in force here`
      : null;
  }

  /**
   * Adopts every charter that the contract has put in force.
   * @param recent used in place of a new read of the contract
   * @returns why there was nothing more to adopt
   */
  async #adopt(
    recent: Look | null,
    claimed: ClusterConfig,
    proposals: readonly CharterProposal[],
    options: AbortOptions,
  ): Promise<string> {
    try {
      // Poll even if etcd has no new charter: only the contract tells whether the previous one is
      // still valid.
      const look = recent ?? (await this.#lookAtContract(options));
      let why = await this.#adoptNext(look, claimed, proposals, options);
      while (why === "adopted") why = await this.#adoptNext(look, claimed, proposals, options);
      this.#unread = null;
      return why;
    } catch (error) {
      if (!(error instanceof ChainError)) throw error;
      this.#unread = error;
      return `the contract can't be read (${error.message})`;
    }
  }

  /** @returns "adopted", or why there was nothing to adopt */
  async #adoptNext(
    look: Look,
    claimed: ClusterConfig,
    proposals: readonly CharterProposal[],
    options: AbortOptions,
  ): Promise<string> {
    const { chain, file, recover, logger } = this.#deps;
    const { domain } = chain;
    const { epoch: present, fingerprint } = this.#current();
    const heldNow = await this.#heldAt(present, look, options);
    // If two rival charters both had enough signatures, an endpoint may once have shown the one
    // that the contract did not accept. Replace it with the contract's charter of the same epoch.
    // The epoch never goes back.
    const isRival = heldNow !== null && heldNow !== fingerprint && this.#known.length > 1;
    const known = isRival ? this.#known.slice(0, -1) : this.#known;
    const current = known.at(-1)?.charter;
    assert(current !== undefined, "the first charter has no rival");
    const epoch = current.epoch + 1;
    const held = isRival ? heldNow : await this.#heldAt(epoch, look, options);
    if (held === null) return `the contract does not hold charter ${epoch} at a final block`;
    const signed = [...claimed.signed, ...this.#approved];
    if (![...signed, ...proposals].some(({ charter }) => charter.epoch === epoch))
      return `etcd holds no charter ${epoch}`;
    // Filter before verifying signatures: each costs a millisecond, and any writer of etcd can add
    // thousands.
    const approved = proposals
      .filter(({ charter }) => charter.fingerprint === held)
      .flatMap(
        ({ charter, signatures }) =>
          progressOf(charter, signatures, current, domain, recover).complete ?? [],
      );
    const next = [...signed, ...approved].find(
      (one) => one.charter.fingerprint === held && checkSuccessor(current, one, domain, recover).ok,
    );
    if (next === undefined)
      return `etcd does not hold charter ${epoch} of the contract (${held}) with enough signatures`;
    // Save before use, so that a restart can't return to the previous charter.
    const kept = {
      charters: [...known, next],
      approved: this.#approved.filter(({ charter }) => charter.epoch >= epoch),
    };
    await file.save(kept);
    this.#known = kept.charters;
    this.#approved = kept.approved;
    logger.info("a new charter is in force", { epoch, fingerprint: held });
    return "adopted";
  }

  /** The fingerprint of an epoch's charter that the contract holds at a final block; null when it has none. */
  async #heldAt(epoch: number, look: Look, options: AbortOptions): Promise<Bytes32 | null> {
    if (epoch > look.epoch) return null;
    if (epoch === look.epoch) return look.fingerprint;
    // Reading at a non-final block is safe here: a later epoch is already final, and the contract
    // writes each epoch's charter only once.
    const agreed = { ...options, agreed: true };
    return this.#deps.chain.charterAt(unwrap(parseEpoch(epoch)), look.readAt, agreed);
  }

  /**
   * Writes adopted charters that the store lacks: a change that no process has recorded yet, or
   * charters that a restore or a forger has removed.
   */
  async #tellStore(claimed: ClusterConfig, options: AbortOptions): Promise<ClusterConfig> {
    const { repairs, logger } = this.#deps;
    if (repairs === null) return claimed;
    let config = claimed;
    try {
      const { count, isWhole } = this.#toldIn(claimed);
      if (claimed.epochVersion === 0n || !isWhole) {
        const lost = count === 0 ? this.#known : this.#known.slice(0, count);
        await repairs.restoreCharters(lost, options);
        config = await this.#readStore(options);
      }
      if (config.problem !== undefined) return config;
      for (const next of this.#known.slice(this.#toldIn(config).count)) {
        // If another process is writing the same change, stop. Its write arrives through the change
        // stream.
        if ((await repairs.advanceCharter(next, config.epochVersion, options)) !== "changed") break;
        config = await this.#readStore(options);
      }
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      // A full etcd must not block start-up, because the submitter frees space only afterwards.
      if (error.retryable && error.code !== "NO_SPACE") throw error;
      logger.error("the charters in force can't be written to etcd", { error });
    }
    return config;
  }

  /**
   * Compares the charters in etcd with those that this process has adopted.
   * @returns `count`: the position, among the adopted charters, of the newest one that etcd holds.
   * It counts from 1, and is 0 if etcd holds none. `isWhole`: true if etcd holds that charter and
   * every earlier one.
   */
  #toldIn({ signed }: ClusterConfig): { readonly count: number; readonly isWhole: boolean } {
    const held = new Set(signed.map(({ charter }) => charter.fingerprint));
    const told = this.#known.map(({ charter }) => held.has(charter.fingerprint));
    const count = told.lastIndexOf(true) + 1;
    return { count, isWhole: count > 0 && !told.slice(0, count).includes(false) };
  }

  async #lookAtContract(options: AbortOptions, at: "recent" | "final" = "recent"): Promise<Look> {
    const { chain, clock } = this.#deps;
    const agreed = { ...options, agreed: true };
    const atSeconds = clock.monotonicMs() / 1_000;
    const final = await chain.finalizedHead(this.#options.finality, agreed);
    const block =
      final !== null && at === "recent" ? await recentBlock(chain, final, options) : final;
    const inForce = block && (await chain.charterInForce(block.number, agreed));
    if (final === null || block === null || inForce === null)
      throw new ChainError("NO_CONTRACT", "the contract's deployment is not final yet", {
        retryable: true,
      });
    const { epoch, fingerprint, sinceSeconds } = inForce;
    const blockSeconds = Number(final.timestampSeconds);
    const before = this.#look;
    // The charter was read at a block newer than the final one. It is final only if it took effect
    // before the final block's timestamp.
    if (block.number > final.number && sinceSeconds >= blockSeconds) {
      if (before !== null) return before;
      // A process that was offline may have missed earlier charters, so read the final block
      // itself.
      return await this.#lookAtContract(options, "final").catch((cause: unknown) => {
        if (!(cause instanceof ChainError)) throw cause;
        const message = `the contract's charter ${epoch} is not final yet`;
        throw new ChainError("NO_CONTRACT", message, { retryable: true, cause });
      });
    }
    // Keep the old offset while the chain is stalled, so that the estimated time keeps advancing.
    const aheadSeconds =
      before?.blockSeconds === blockSeconds ? before.aheadSeconds : blockSeconds - atSeconds;
    this.#look = {
      block: final.number,
      blockSeconds,
      epoch,
      fingerprint,
      sinceSeconds,
      readAt: block.number,
      aheadSeconds,
    };
    return this.#look;
  }
}

/** Whether the contract accepts signatures of this epoch in a block with this timestamp. */
function counts(epoch: number, look: Look, blockSeconds: number): boolean {
  if (epoch >= look.epoch) return true;
  return epoch === look.epoch - 1 && blockSeconds <= look.sinceSeconds + LIMITS.charterGraceSeconds;
}

/** Whether each charter names the preceding one as its predecessor. */
function isChain(charters: readonly SignedCharter[]): boolean {
  return charters.every(
    ({ charter }, i) => i === 0 || charter.previous === charters[i - 1]?.charter.fingerprint,
  );
}
