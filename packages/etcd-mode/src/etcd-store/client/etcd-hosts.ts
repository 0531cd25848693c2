import { assert, LogPace } from "@quorate/core";
import {
  type Clock,
  currentSecurity,
  type Histogram,
  type Logger,
  type MetricsFactory,
  type ServerSecurity,
  type StoreError,
  untilAborted,
} from "@quorate/core/ports";
import type { Etcd3, IRangeRequest, ITxnRequest } from "etcd3";
import { type Expectation, hexId, type Identity, isUnchanged } from "./choose-cluster.ts";
import { type Attempt, Endpoint, type EndpointOptions, withDeadline } from "./endpoint.ts";
import { Account } from "./login.ts";
import { memberAddress } from "./member-address.ts";
import {
  connectionClosed,
  isHostFailure,
  isOldLogin,
  isWithoutUsers,
  needsOtherCredentials,
  storeErrorOf,
  strayError,
  transient,
} from "./store-error.ts";
import { refusalOf, type Survey, surveyHosts } from "./survey.ts";

export type EtcdOperation = (typeof ETCD_OPERATIONS)[number];

export const ETCD_OPERATIONS = [
  "read",
  "commit",
  "config",
  "signing",
  "violation",
  "bans",
  "list",
  "receipts",
  "presence",
  "lease",
  "election",
  "revision",
  "purge",
  "maintenance",
  "status",
] as const;

// Histogram buckets for etcd calls. A local call takes about a millisecond, and a call during an
// election one to four seconds.
const DURATION_BUCKETS_SECONDS = [
  0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10,
];

/** Registers the histogram of the durations of etcd calls. */
export function etcdMetrics(factory: MetricsFactory): Histogram<"operation"> {
  return factory.histogram({
    name: "etcd_operation_duration_seconds",
    help: "How long calls to etcd took, failed ones included.",
    labels: ["operation"],
    initial: ETCD_OPERATIONS.map((operation) => ({ operation })),
    buckets: DURATION_BUCKETS_SECONDS,
  });
}

export interface HostsOptions {
  /** The members' client URLs, in any usual form. Credentials in a URL are used for the login. */
  readonly hosts: readonly string[];
  /** How long one call may take, in ms, before it rejects with TIMEOUT. */
  readonly requestTimeoutMs: number;
  readonly security?: ServerSecurity | undefined;
  /**
   * How many members etcd had when this process last used it. With it, a member that has split off
   * is refused even if no other host answers.
   */
  readonly storedSize?: number | null | undefined;
  /** Stores a changed number of members, for the next start's `storedSize`. */
  readonly storeSize?: ((members: number) => Promise<void>) | undefined;
}

export interface CallOptions {
  readonly signal?: AbortSignal | undefined;
  readonly timeoutMs?: number;
  /**
   * Makes `idempotent` try the next host after a timeout too. For commands, which have no retry
   * loop.
   */
  readonly retriesTimeout?: boolean;
}

/** A connection for a stream. */
export interface StreamHost {
  readonly client: Etcd3;
  /** Aborts when this client has failed over to another host. */
  readonly moved: AbortSignal;
  /**
   * Checks that a reply comes from the etcd cluster in use.
   * @throws StoreError if it does not
   */
  readonly checkReply: (reply: unknown) => void;
  failed(error: unknown): void;
}

/**
 * The members of one etcd cluster. All calls go to one member until it fails, and then to the next.
 * etcd3's own policies (three silent retries, and a circuit breaker that stays open for 5 s) are
 * off: the caller decides about retries, and a recovered host is usable at once.
 *
 * No call is sent on a connection until its member has shown that it is in the chosen cluster. If
 * it is not, all hosts are asked and `chooseCluster` decides again.
 */
export class EtcdHosts {
  readonly requestTimeoutMs: number;
  readonly logger: Logger;
  /** One endpoint for each configured address. */
  readonly endpoints: readonly Endpoint[];
  readonly #endpointOptions: EndpointOptions;
  readonly #clock: Clock;
  readonly #durations: Histogram<"operation"> | null;
  readonly #pace = new LogPace();
  readonly #storeSize: HostsOptions["storeSize"];
  #storedSize: number | null;
  #current = 0;
  #failover = new AbortController();
  #chosen: Identity | null = null;
  #choosing: Promise<void> | null = null;
  #needsData = false;

  constructor(
    options: HostsOptions & Partial<Pick<EndpointOptions, "dataKeys">>,
    dependencies: {
      readonly clock: Clock;
      readonly logger: Logger;
      readonly durations?: Histogram<"operation"> | null;
    },
  ) {
    assert(options.hosts.length > 0, "an etcd cluster has at least one host");
    const { security = {}, dataKeys, requestTimeoutMs } = options;
    this.requestTimeoutMs = requestTimeoutMs;
    this.#storedSize = options.storedSize ?? null;
    this.#storeSize = options.storeSize;
    this.#clock = dependencies.clock;
    this.logger = dependencies.logger;
    this.#durations = dependencies.durations ?? null;
    const addresses = options.hosts.map((host) => memberAddress(host, security));
    // Users belong to the whole cluster, so credentials in any address apply to all members.
    const user = security.user ?? addresses.find((address) => address.user !== null)?.user;
    const account = user ? new Account(() => currentSecurity(security).user ?? user) : null;
    this.#endpointOptions = { security, account, dataKeys, requestTimeoutMs, clock: this.#clock };
    this.endpoints = addresses.map(({ url }) => this.openEndpoint(url));
  }

  /**
   * One attempt at one host, without retry. For calls that may have taken effect even if their
   * reply is lost.
   */
  async once<T>(
    operation: EtcdOperation,
    attempt: Attempt<T>,
    { signal, timeoutMs = this.requestTimeoutMs }: CallOptions = {},
  ): Promise<T> {
    signal?.throwIfAborted();
    let index = this.#current;
    const startedMs = this.#clock.monotonicMs();
    try {
      let leftMs = timeoutMs;
      if (!this.#isVerified(index)) {
        const verified = withDeadline(this.#verify(index), timeoutMs, this.#clock);
        index = await untilAborted(verified, signal);
        leftMs -= this.#clock.monotonicMs() - startedMs;
      }
      const reply = await untilAborted(this.#endpoint(index).call(attempt, leftMs), signal);
      this.#checkReply(index, reply);
      return reply;
    } catch (error) {
      signal?.throwIfAborted();
      const failure = this.#failureOf(index, error, operation);
      if (isOldLogin(failure)) this.#endpoint(index).forgetLogin();
      else if (isHostFailure(failure)) this.#failed(index, failure);
      throw failure;
    } finally {
      this.#durations?.observe({ operation }, (this.#clock.monotonicMs() - startedMs) / 1_000);
    }
  }

  /** For calls that are safe to repeat. If a host is unavailable, each other host is tried once. */
  async idempotent<T>(
    operation: EtcdOperation,
    attempt: Attempt<T>,
    options: CallOptions = {},
  ): Promise<T> {
    for (let retries = Math.max(1, this.endpoints.length - 1); ; retries--) {
      try {
        return await this.once(operation, attempt, options);
      } catch (error) {
        options.signal?.throwIfAborted();
        const failure = storeErrorOf(error, operation);
        const triesNext = options.retriesTimeout
          ? isHostFailure(failure)
          : failure.code === "UNAVAILABLE";
        // Don't retry after a "wrong etcd cluster" error, because all hosts have already been
        // asked.
        if (!triesNext || retries === 0 || failure.diagnosis === "etcd-stray") throw failure;
      }
    }
  }

  /**
   * Sends a Txn once, without retrying, because it may have taken effect even if its reply is lost.
   */
  write(operation: EtcdOperation, request: ITxnRequest, options?: CallOptions) {
    return this.once(operation, (client, call) => client.kv.txn(request, call), options);
  }

  /** Sends an idempotent Txn, and retries it on the other hosts if one is unavailable. */
  txn(operation: EtcdOperation, request: ITxnRequest, options?: CallOptions) {
    return this.idempotent(operation, (client, call) => client.kv.txn(request, call), options);
  }

  range(operation: EtcdOperation, request: IRangeRequest, options?: CallOptions) {
    return this.idempotent(operation, (client, call) => client.kv.range(request, call), options);
  }

  /**
   * Returns a connection to the current host, for opening a stream.
   * @throws StoreError if the host can't be verified as a member of the etcd cluster in use
   */
  async stream(signal?: AbortSignal): Promise<StreamHost> {
    let index = this.#current;
    const failed = (error: unknown): void => {
      // Log in again after any error, because etcd 3.4 answers a watch with an expired token by
      // "permission denied".
      this.#endpoint(index).forgetLogin();
      this.#failed(index, this.#failureOf(index, error, "stream"));
    };
    try {
      if (!this.#isVerified(index)) index = await untilAborted(this.#verify(index), signal);
    } catch (error) {
      if (signal?.aborted !== true) failed(error);
      throw this.#failureOf(index, error, "stream");
    }
    return {
      client: this.#endpoint(index).client,
      moved: index === this.#current ? this.#failover.signal : AbortSignal.abort(),
      checkReply: (reply) => this.#checkReply(index, reply),
      failed,
    };
  }

  /**
   * From now on, refuse any etcd that lacks the Quorate cluster's data, even if it is the only one.
   */
  requireData(): void {
    this.#needsData = true;
  }

  /** The inputs that `chooseCluster` needs in addition to the hosts' answers. */
  get expectation(): Expectation {
    const hostCount = new Set(this.urls).size;
    return {
      hostCount,
      previous: this.#chosen,
      needsData: this.#needsData,
      storedSize: this.#storedSize,
    };
  }

  /**
   * Acts on a poll of all hosts. An open connection is not verified again, so only a poll notices
   * new members, or that the real cluster has returned while a stray is in use.
   */
  async review(survey: Survey): Promise<void> {
    const [first] = survey.chosen;
    if (first === undefined || this.#chosen === null) return;
    const inUse = this.#endpoint(this.#current).url;
    if (survey.strays.some(({ url }) => url === inUse)) await this.#adopt(survey);
    else await this.#noteSize(first.identity);
  }

  /** Opens an extra address with this process's credentials. The caller closes it. */
  openEndpoint(url: string): Endpoint {
    return new Endpoint(url, this.#endpointOptions);
  }

  /** The configured addresses, without passwords. */
  get urls(): readonly string[] {
    return this.endpoints.map(({ url }) => url);
  }

  close(): void {
    for (const endpoint of this.endpoints) endpoint.close();
  }

  #endpoint(index: number): Endpoint {
    const endpoint = this.endpoints[index];
    assert(endpoint !== undefined, "the index is of a host");
    return endpoint;
  }

  #isVerified(index: number): boolean {
    const { identity } = this.#endpoint(index);
    if (identity === null || this.#chosen === null) return false;
    return isUnchanged(identity, this.#chosen) && (identity.hasData || !this.#needsData);
  }

  /**
   * Verifies that a host belongs to the etcd cluster in use.
   * @returns `index` if that host does, and otherwise the index of one that does
   */
  async #verify(index: number): Promise<number> {
    if (this.#chosen !== null) {
      await this.#endpoint(index).identify();
      if (this.#isVerified(index)) return index;
    }
    this.#choosing ??= this.#choose().finally(() => {
      this.#choosing = null;
    });
    await this.#choosing;
    if (this.#isVerified(this.#current)) return this.#current;
    // The chosen host's connection closed while waiting for the other hosts.
    throw connectionClosed();
  }

  async #choose(): Promise<void> {
    const { endpoints, requestTimeoutMs } = this;
    // The host in use comes first, so that it stays in use if it can.
    const ordered = [...endpoints.slice(this.#current), ...endpoints.slice(0, this.#current)];
    await this.#adopt(await surveyHosts(ordered, this.expectation, requestTimeoutMs, this.#clock));
  }

  /** Moves to the cluster that a survey has chosen. @throws StoreError if it has chosen none */
  async #adopt(survey: Survey): Promise<void> {
    for (const { url, reason } of survey.strays) {
      this.endpoints.find((endpoint) => endpoint.url === url)?.reconnect();
      if (this.#pace.isDue(url, this.#clock.monotonicMs()))
        this.logger.warn(
          "an etcd host is in a stray cluster, and is not used: the host does not belong to the etcd cluster that holds this cluster's data. See docs/operate/etcd.md#stray-clusters",
          { url, reason },
        );
    }
    const [first] = survey.chosen;
    if (first === undefined) throw refusalOf(survey);
    // A command stores no size and shows only errors. It also has no later poll that would correct
    // its choice, so its user must see this message.
    const level = this.#storeSize === undefined ? "error" : "warn";
    if (survey.doubt !== undefined && this.#pace.isDue("doubt", this.#clock.monotonicMs()))
      this.logger[level](
        "etcd has far fewer members than etcd.hosts has addresses. Remove outdated addresses. If the other members still exist, this one is a stray: see docs/operate/etcd.md#stray-clusters",
        { url: first.url, reason: survey.doubt },
      );
    this.#chosen = first.identity;
    this.#needsData ||= first.identity.hasData;
    if (first.url !== this.#endpoint(this.#current).url) this.#moveTo(this.urls.indexOf(first.url));
    await this.#noteSize(first.identity);
  }

  async #noteSize({ members, hasData }: Identity): Promise<void> {
    // An empty etcd may be a stray that `requireData` will yet rule out.
    if (!hasData || members === null || members.length === this.#storedSize) return;
    this.#storedSize = members.length;
    await this.#storeSize?.(members.length).catch((error: unknown) =>
      this.logger.warn(
        "etcd's number of members could not be stored, so the next start may not recognize a stray member",
        { error },
      ),
    );
  }

  /**
   * Rejects a reply from another etcd cluster. The connection may have been replaced just as the
   * call was sent.
   */
  #checkReply(index: number, reply: unknown): void {
    const id: string = Object(reply).header?.cluster_id ?? "0";
    if (id === "0" || id === this.#chosen?.clusterId) return;
    const endpoint = this.#endpoint(index);
    endpoint.reconnect();
    throw strayError(`${endpoint.url} has answered from another etcd cluster, ${hexId(id)}`);
  }

  #failureOf(index: number, error: unknown, operation: string): StoreError {
    const failure = storeErrorOf(error, operation);
    if (!needsOtherCredentials(failure)) return failure;
    // Makes the next call reread the credential files.
    this.#endpoint(index).forgetIdentity();
    if (this.#chosen === null) return failure;
    // These credentials worked before, so either a rotation is under way, or this member has lost
    // its users.
    if (!isWithoutUsers(failure)) return transient(failure);
    return strayError(`${this.#endpoint(index).url} has no users, so it may have lost its data`);
  }

  #failed(index: number, failure: StoreError): void {
    // If many calls fail together, only the first advances to the next host.
    if (index !== this.#current || this.endpoints.length === 1) return;
    const next = (index + 1) % this.endpoints.length;
    const [from, to] = [this.#endpoint(index).url, this.#endpoint(next).url];
    this.logger.warn("etcd host failed, using the next", { from, to, error: failure.message });
    this.#moveTo(next);
  }

  #moveTo(index: number): void {
    this.#current = index;
    const before = this.#failover;
    this.#failover = new AbortController();
    before.abort();
  }
}
