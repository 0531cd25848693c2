import { rootCertificates } from "node:tls";
import { assert } from "@quorate/core";
import {
  type Clock,
  type Histogram,
  type Logger,
  type MetricsFactory,
  parseHttpUrl,
  type ServerSecurity,
  splitCredentials,
  type StoreError,
  untilAborted,
} from "@quorate/ports";
import { noop } from "cockatiel";
import {
  Etcd3,
  GRPCDeadlineExceededError,
  type IOptions,
  type IRangeRequest,
  type ITxnRequest,
} from "etcd3";
import { Login } from "./login.ts";
import { isHostFailure, isOldLogin, refused, storeErrorOf } from "./store-error.ts";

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

// etcd answers in about a millisecond on one machine; an election takes one to four seconds.
const DURATION_BUCKETS_SECONDS = [
  0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10,
];

/** What the adapter measures. */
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
  /** The members' client URLs, in any usual spelling; a user in them is used. */
  readonly hosts: readonly string[];
  /** How long one call may take, in ms, before it rejects with TIMEOUT. */
  readonly requestTimeoutMs: number;
  readonly security?: ServerSecurity | undefined;
}

export interface CallOptions {
  readonly signal?: AbortSignal | undefined;
  readonly timeoutMs?: number;
  /** Has `idempotent` ask the next host after a timeout too: for commands, which have no retry loop. */
  readonly retriesTimeout?: boolean;
}

type Host = { readonly url: string; readonly client: Etcd3; readonly login: Login | null };
export type Attempt<T> = (client: Etcd3, call: { readonly deadline: number }) => Promise<T>;

// Larger than any reply to honest trustees' data; grpc-js would stop at 4 MiB.
export const REPLY_BYTES_MAX = 64 * 1024 * 1024;

/** Every grpc default that matters here, stated. */
const CHANNEL_OPTIONS = {
  // A dead peer is noticed after 13 s even if nothing is sent. etcd drops clients that ping more often than every 5 s.
  "grpc.keepalive_time_ms": 10_000,
  "grpc.keepalive_timeout_ms": 3_000,
  "grpc.keepalive_permit_without_calls": 0,
  // By default a restarted etcd would be tried again only after up to two minutes.
  "grpc.initial_reconnect_backoff_ms": 100,
  "grpc.min_reconnect_backoff_ms": 100,
  "grpc.max_reconnect_backoff_ms": 1_000,
  "grpc.max_receive_message_length": REPLY_BYTES_MAX,
  "grpc.max_send_message_length": REPLY_BYTES_MAX,
  // The default HTTP/2 window of 64 KiB limits a watch to about 600 kB/s at a round trip of 100 ms.
  "grpc-node.flow_control_window": 8 * 1024 * 1024,
  "grpc.enable_retries": 0,
  "grpc.enable_channelz": 0,
  // It would ask DNS for a TXT record. Where no resolver answers, that keeps a finished command from exiting.
  "grpc.service_config_disable_resolution": 1,
  // A machine's http_proxy is for the web, and its errors would not name it.
  "grpc.enable_http_proxy": 0,
};

/**
 * The members of one etcd cluster. All calls go to one of them, until it fails;
 * then the next one takes over. etcd3's own policies (three silent retries, a
 * circuit that stays open for 5 s) are off: a retry is the caller's decision,
 * and a host that is back is usable at once.
 */
export class EtcdHosts {
  readonly requestTimeoutMs: number;
  readonly logger: Logger;
  readonly #hosts: readonly Host[];
  readonly #clock: Clock;
  readonly #durations: Histogram<"operation"> | null;
  #current = 0;
  #failover = new AbortController();

  constructor(
    options: HostsOptions,
    dependencies: {
      readonly clock: Clock;
      readonly logger: Logger;
      readonly durations?: Histogram<"operation"> | null;
    },
  ) {
    assert(options.hosts.length > 0, "an etcd cluster has at least one host");
    this.requestTimeoutMs = options.requestTimeoutMs;
    this.#clock = dependencies.clock;
    this.logger = dependencies.logger;
    this.#durations = dependencies.durations ?? null;
    const { security = {} } = options;
    const members = options.hosts.map((host) => memberAddress(host, security));
    // One user for all members: it is the cluster's, whichever address names it.
    const user = security.user ?? members.find((member) => member.user !== null)?.user ?? null;
    this.#hosts = members.map(({ url }) => {
      const connect = (): Etcd3 =>
        new Etcd3({
          hosts: url,
          grpcOptions: CHANNEL_OPTIONS,
          faultHandling: { global: noop, host: () => noop },
          ...tlsOptions(security),
        });
      const client = connect();
      const timeoutMs = this.requestTimeoutMs;
      return { url, client, login: user && new Login(client, { user, timeoutMs, connect }) };
    });
  }

  /** One attempt at one host: for whatever may have taken effect when the reply is lost. */
  async once<T>(
    operation: EtcdOperation,
    attempt: Attempt<T>,
    { signal, timeoutMs = this.requestTimeoutMs }: CallOptions = {},
  ): Promise<T> {
    signal?.throwIfAborted();
    const index = this.#current;
    const startedMs = this.#clock.monotonicMs();
    try {
      return await untilAborted(this.#call(this.#host(index), attempt, timeoutMs), signal);
    } catch (error) {
      signal?.throwIfAborted();
      const failure = storeErrorOf(error, operation);
      if (isOldLogin(failure)) this.#host(index).login?.invalidateMetadata();
      else if (isHostFailure(failure)) this.#failed(index, failure);
      throw failure;
    } finally {
      this.#durations?.observe({ operation }, (this.#clock.monotonicMs() - startedMs) / 1_000);
    }
  }

  /** For calls without effect: each other host is asked once when one can't be reached. */
  async idempotent<T>(
    operation: EtcdOperation,
    attempt: Attempt<T>,
    options: CallOptions = {},
  ): Promise<T> {
    for (let retries = Math.max(1, this.#hosts.length - 1); ; retries--) {
      try {
        return await this.once(operation, attempt, options);
      } catch (error) {
        options.signal?.throwIfAborted();
        const failure = storeErrorOf(error, operation);
        const triesNext = options.retriesTimeout
          ? isHostFailure(failure)
          : failure.code === "UNAVAILABLE";
        if (!triesNext || retries === 0) throw failure;
      }
    }
  }

  /** A Txn that is sent once. */
  write(operation: EtcdOperation, request: ITxnRequest, options?: CallOptions) {
    return this.once(operation, (client, call) => client.kv.txn(request, call), options);
  }

  /** A Txn that may be repeated. */
  txn(operation: EtcdOperation, request: ITxnRequest, options?: CallOptions) {
    return this.idempotent(operation, (client, call) => client.kv.txn(request, call), options);
  }

  range(operation: EtcdOperation, request: IRangeRequest, options?: CallOptions) {
    return this.idempotent(operation, (client, call) => client.kv.range(request, call), options);
  }

  /**
   * One attempt at each host, one after the other, for what concerns a member by itself. One that does not answer is
   * passed over; rejects when none of them does.
   */
  async each<T>(
    operation: EtcdOperation,
    attempt: Attempt<T>,
    { signal, timeoutMs = this.requestTimeoutMs }: CallOptions = {},
    among: (url: string) => boolean = () => true,
  ): Promise<readonly { readonly url: string; readonly answer: T }[]> {
    const answers: { readonly url: string; readonly answer: T }[] = [];
    let failure: StoreError | null = null;
    for (const host of this.#hosts.filter(({ url }) => among(url))) {
      const { url } = host;
      signal?.throwIfAborted();
      try {
        const call = this.#call(host, attempt, timeoutMs);
        answers.push({ url, answer: await untilAborted(call, signal) });
      } catch (error) {
        signal?.throwIfAborted();
        failure = storeErrorOf(error, `${operation} at ${url}`);
        if (isOldLogin(failure)) host.login?.invalidateMetadata();
        this.logger.warn("etcd member is passed over", { url, error: failure.message });
      }
    }
    if (failure !== null && answers.length === 0) throw failure;
    return answers;
  }

  /** The host in use, for a stream, with a signal that aborts when calls have moved on to another. */
  stream(): { readonly client: Etcd3; readonly moved: AbortSignal; failed(error: unknown): void } {
    const index = this.#current;
    const moved = this.#failover.signal;
    const { client, login } = this.#host(index);
    const failed = (error: unknown): void => {
      // Whatever the error says: etcd 3.4 answers a watch with a void token by "permission denied".
      login?.invalidateMetadata();
      this.#failed(index, storeErrorOf(error, "stream"));
    };
    return { client, moved, failed };
  }

  /** Where the members are; holds no password. */
  get urls(): readonly string[] {
    return this.#hosts.map(({ url }) => url);
  }

  close(): void {
    for (const { client, login } of this.#hosts) {
      login?.close();
      client.close();
    }
  }

  #call<T>({ client, login }: Host, attempt: Attempt<T>, timeoutMs: number): Promise<T> {
    // grpc takes a Date or ms since the epoch, by the machine's own clock.
    const call = attempt(client, { deadline: Date.now() + timeoutMs });
    if (login === null) return call;
    // That deadline does not end the wait for a login, which calls with different deadlines share.
    return new Promise<T>((resolve, reject) => {
      const cancelTimer = this.#clock.schedule(Math.max(0, timeoutMs), () =>
        reject(new GRPCDeadlineExceededError(`no answer within ${Math.round(timeoutMs)} ms`)),
      );
      call.finally(cancelTimer).then(resolve, reject);
    });
  }

  #host(index: number): Host {
    const host = this.#hosts[index];
    assert(host !== undefined, "the index is of a host");
    return host;
  }

  #failed(index: number, failure: StoreError): void {
    // Of many calls that fail together only the first moves on.
    if (index !== this.#current || this.#hosts.length === 1) return;
    const from = this.#host(index).url;
    this.#current = (index + 1) % this.#hosts.length;
    const to = this.#host(this.#current).url;
    this.logger.warn("etcd host failed, using the next", { from, to, error: failure.message });
    const before = this.#failover;
    this.#failover = new AbortController();
    before.abort();
  }
}

const PORTS: Readonly<Record<string, string>> = { "http:": "80", "https:": "443" };

/**
 * Reads a member's address in any usual spelling. Where certificates are set TLS is spoken, whatever the address says.
 * @returns a URL that holds no secret, always with its port: gRPC has defaults of its own
 * @throws StoreError REFUSED, without the address
 */
function memberAddress(text: string, security: ServerSecurity) {
  const parsed = parseHttpUrl(text);
  if (!parsed.ok) throw refused(`an address in etcd.hosts ${parsed.error}`);
  const { url, credentials } = splitCredentials(parsed.value);
  const port = url.port === "" ? PORTS[url.protocol] : url.port;
  const hasCertificates =
    security.rootCertificate !== undefined || security.certificateChain !== undefined;
  const protocol = hasCertificates ? "https:" : url.protocol;
  return { url: `${protocol}//${url.hostname}:${port}`, user: credentials };
}

/** Without an authority of its own gRPC takes the public ones. */
function tlsOptions(security: ServerSecurity): Pick<IOptions, "credentials"> {
  const { rootCertificate, privateKey, certificateChain } = security;
  if (rootCertificate === undefined && certificateChain === undefined) return {};
  const authorities = rootCertificate ?? Buffer.from(rootCertificates.join("\n"));
  return {
    credentials: {
      rootCertificate: Buffer.from(authorities),
      ...(privateKey === undefined ? {} : { privateKey: Buffer.from(privateKey) }),
      ...(certificateChain === undefined ? {} : { certChain: Buffer.from(certificateChain) }),
    },
  };
}
