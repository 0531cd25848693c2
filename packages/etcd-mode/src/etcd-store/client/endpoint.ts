import { randomUUID, X509Certificate } from "node:crypto";
import { rootCertificates } from "node:tls";
import { type Clock, currentSecurity, type ServerSecurity } from "@quorate/core/ports";
import { noop } from "cockatiel";
import {
  type Etcd3,
  EtcdPermissionDeniedError,
  GRPCDeadlineExceededError,
  type ICallable,
  type IMember,
  type IOptions,
} from "etcd3";
import type { Identity, Member } from "./choose-cluster.ts";
import { type Account, Login } from "./login.ts";
import { openClient } from "./open-client.ts";
import { keyBytes } from "./ops.ts";
import {
  certificateExpired,
  connectionClosed,
  isOldLogin,
  isSilence,
  storeErrorOf,
} from "./store-error.ts";

export type Attempt<T> = (client: Etcd3, call: { readonly deadline: number }) => Promise<T>;

export interface EndpointOptions {
  readonly security: ServerSecurity;
  readonly account: Account | null;
  /**
   * Keys whose presence shows that an etcd holds the Quorate cluster's data. One is enough. If
   * undefined, any etcd is accepted.
   */
  readonly dataKeys: readonly string[] | undefined;
  readonly requestTimeoutMs: number;
  readonly clock: Clock;
}

interface Connection {
  /** The TLS certificates that this connection was opened with. */
  readonly security: ServerSecurity;
  readonly client: Etcd3;
  readonly login: Login | null;
  /** Creates another client for this address, which does not log in. */
  readonly openAnonymous: () => Etcd3;
}

// Maximum reply size. It exceeds any reply with honest trustees' data, for which grpc-js's default
// of 4 MiB is too small.
export const REPLY_BYTES_MAX = 64 * 1024 * 1024;

/** All gRPC options that matter here, set explicitly. */
const CHANNEL_OPTIONS = {
  // A dead peer is noticed after 13 s even if nothing is sent. etcd drops clients that ping more often than every 5 s.
  "grpc.keepalive_time_ms": 10_000,
  "grpc.keepalive_timeout_ms": 3_000,
  "grpc.keepalive_permit_without_calls": 0,
  // Reconnect quickly. By default gRPC would wait up to two minutes before it retries a restarted
  // etcd.
  "grpc.initial_reconnect_backoff_ms": 100,
  "grpc.min_reconnect_backoff_ms": 100,
  "grpc.max_reconnect_backoff_ms": 1_000,
  "grpc.max_receive_message_length": REPLY_BYTES_MAX,
  "grpc.max_send_message_length": REPLY_BYTES_MAX,
  // Enlarge the HTTP/2 window. The default of 64 KiB limits a watch to about 600 kB/s at a round
  // trip of 100 ms.
  "grpc-node.flow_control_window": 8 * 1024 * 1024,
  "grpc.enable_retries": 0,
  "grpc.enable_channelz": 0,
  // Keep gRPC from querying DNS for a TXT record. If no resolver answers, that query keeps a
  // finished command from exiting.
  "grpc.service_config_disable_resolution": 1,
  // Ignore `http_proxy`. It is meant for web traffic, and gRPC's errors would not mention the
  // proxy.
  "grpc.enable_http_proxy": 0,
};

/** gRPC's `connectivityState.READY`. */
const READY = 2;

/**
 * Timeout of `isRunning`. A running member answers from memory, so this only needs to cover a
 * handshake.
 */
const RUNNING_TIMEOUT_MS = 2_000;

/**
 * Maximum member list entries that are read, to bound the cost of a forged list. etcd advises at
 * most seven members.
 */
const MEMBERS_MAX = 32;

/**
 * One etcd address. gRPC reconnects silently, and another server may then be behind the address. So
 * the member's identity is discarded whenever its TCP connection ends.
 */
export class Endpoint {
  /** The member's URL, without a password. */
  readonly url: string;
  readonly #options: EndpointOptions;
  #connection: Connection;
  #identity: Identity | null = null;
  #identifying: Promise<Identity> | null = null;
  #watchedChannel: unknown = null;
  #isClosed = false;

  constructor(url: string, options: EndpointOptions) {
    this.url = url;
    this.#options = options;
    this.#connection = this.#open(currentSecurity(options.security));
  }

  get client(): Etcd3 {
    return this.#connection.client;
  }

  /**
   * The identity of the etcd member at this address. Null until `identify` has succeeded on the
   * current TCP connection.
   */
  get identity(): Identity | null {
    return this.#identity;
  }

  /** Makes one call without retrying. It rejects with etcd3's original error. */
  call<T>(attempt: Attempt<T>, timeoutMs: number): Promise<T> {
    const { client, login } = this.#connection;
    // grpc takes a Date or ms since the epoch, by the machine's own clock.
    const call = attempt(client, { deadline: Date.now() + timeoutMs });
    // Add our own deadline, because gRPC's does not cover the wait for a login, which several calls
    // share.
    return login === null ? call : withDeadline(call, timeoutMs, this.#options.clock);
  }

  /**
   * Asks the member which cluster it is in, after reloading the certificates. Only a member with a
   * quorum answers. Concurrent callers share one request.
   * @throws StoreError
   */
  identify(): Promise<Identity> {
    this.#identifying ??= this.#identify().finally(() => {
      this.#identifying = null;
    });
    return this.#identifying;
  }

  /** Whether the server answers a question that needs neither a quorum nor a login. */
  async isRunning(): Promise<boolean> {
    const anonymous = this.#connection.openAnonymous();
    try {
      await anonymous.maintenance.status({ deadline: Date.now() + RUNNING_TIMEOUT_MS });
      return true;
    } catch (error) {
      return !isSilence(storeErrorOf(error, "status"));
    } finally {
      anonymous.close();
    }
  }

  forgetLogin(): void {
    this.#connection.login?.invalidateMetadata();
  }

  forgetIdentity(): void {
    this.#identity = null;
  }

  /** Opens a new TCP connection, which a load balancer may pass to another member. */
  reconnect(security = this.#connection.security): void {
    if (this.#isClosed) return;
    this.#disconnect();
    this.#connection = this.#open(security);
  }

  close(): void {
    this.#isClosed = true;
    this.#disconnect();
  }

  #disconnect(): void {
    this.#identity = null;
    this.#connection.login?.close();
    this.#connection.client.close();
  }

  #open(security: ServerSecurity): Connection {
    // A random option forces a separate TCP connection, because gRPC shares one among all channels
    // with equal options.
    const grpcOptions = { ...CHANNEL_OPTIONS, "quorate.connection": randomUUID() };
    const connect = (): Etcd3 =>
      openClient(this.url, {
        grpcOptions,
        faultHandling: { global: noop, host: () => noop },
        ...tlsOptions(security),
      });
    const client = connect();
    const { account, requestTimeoutMs: timeoutMs } = this.#options;
    const login = account && new Login(client, { url: this.url, account, timeoutMs, connect });
    return { security, client, login, openAnonymous: connect };
  }

  async #identify(): Promise<Identity> {
    const security = currentSecurity(this.#options.security);
    if (!hasSameCertificates(security, this.#connection.security)) this.reconnect(security);
    const ask = () => this.call(this.#readIdentity, this.#options.requestTimeoutMs);
    try {
      return await ask().catch((error: unknown) => {
        if (!isOldLogin(storeErrorOf(error, "status"))) throw error;
        this.forgetLogin();
        return ask();
      });
    } catch (error) {
      this.#identity = null;
      const failure = storeErrorOf(error, "status");
      // Check our own certificate's expiry, because etcd may just close the connection without
      // saying why.
      const endedOn =
        failure.code === "UNAVAILABLE" ? expiryOf(security, this.#options.clock) : null;
      throw endedOn === null ? failure : certificateExpired(endedOn);
    }
  }

  readonly #readIdentity: Attempt<Identity> = async (client, call) => {
    const { dataKeys } = this.#options;
    const pool: ICallable<unknown> = Reflect.get(client, "pool");
    const channel = await pool.withConnection("KV", (kv) => kv.client.getChannel());
    const count = (key: string) => client.kv.range({ key: keyBytes(key), count_only: true }, call);
    const [first = "quorate", ...others] = dataKeys ?? [];
    const read = await count(first);
    // List the members after the linearizable read above, so that the list is current.
    const [members, ...reads] = await Promise.all([
      listMembers(client, call),
      ...others.map(count),
    ]);
    const { cluster_id: clusterId, member_id: memberId } = read.header;
    const isSameConnection =
      channel.getConnectivityState(false) === READY &&
      reads.every(({ header }) => header.cluster_id === clusterId);
    if (!isSameConnection) throw connectionClosed();
    const hasData = dataKeys === undefined || [read, ...reads].some((one) => one.count !== "0");
    if (this.#watchedChannel !== channel) {
      this.#watchedChannel = channel;
      channel.watchConnectivityState(READY, Number.POSITIVE_INFINITY, () => {
        if (this.#watchedChannel !== channel) return;
        this.#watchedChannel = null;
        this.#identity = null;
      });
    }
    this.#identity = { clusterId, memberId, members, hasData };
    return this.#identity;
  };
}

/** Rejects with gRPC's deadline error after `timeoutMs`. The work itself is not cancelled. */
export function withDeadline<T>(work: Promise<T>, timeoutMs: number, clock: Clock): Promise<T> {
  return new Promise<T>((resolve, reject) => {
    const cancelTimer = clock.schedule(Math.max(0, timeoutMs), () =>
      reject(new GRPCDeadlineExceededError(`no answer within ${Math.round(timeoutMs)} ms`)),
    );
    work.finally(cancelTimer).then(resolve, reject);
  });
}

const hasSameCertificates = (a: ServerSecurity, b: ServerSecurity): boolean =>
  a.rootCertificate === b.rootCertificate && a.certificateChain === b.certificateChain;

/** The expiry date of this process's TLS certificate if it has expired, and otherwise null. */
function expiryOf({ certificateChain }: ServerSecurity, clock: Clock): string | null {
  try {
    const end = certificateChain && new X509Certificate(certificateChain).validToDate;
    return end && end.getTime() < clock.nowMs() ? end.toISOString().slice(0, 10) : null;
  } catch {
    // Ignore a damaged certificate here, because the handshake's own error reports it.
    return null;
  }
}

const listMembers: Attempt<readonly Member[] | null> = async (client, call) => {
  try {
    const { members } = await client.cluster.memberList({}, call);
    return membersOf(members);
  } catch (error) {
    if (error instanceof EtcdPermissionDeniedError) return null;
    throw error;
  }
};

/**
 * Parses etcd's member list. Null if it comes from etcd's gRPC proxy, which lists proxies without
 * ids instead of the members.
 */
export function membersOf(
  listed: readonly Pick<IMember, "ID" | "name" | "clientURLs" | "isLearner">[],
): readonly Member[] | null {
  if (listed.every(({ ID }) => ID === "0")) return null;
  return listed.slice(0, MEMBERS_MAX).map(({ ID, name, clientURLs, isLearner }) => ({
    id: ID,
    name,
    clientUrls: clientURLs,
    isLearner,
  }));
}

/** TLS credentials for gRPC. Without a configured CA, the public root certificates are trusted. */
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
