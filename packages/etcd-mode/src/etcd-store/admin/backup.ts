import { addAbortSignal, Readable } from "node:stream";
import { assert } from "@quorate/core";
import {
  type AbortOptions,
  type Clock,
  type Logger,
  type ServerSecurity,
  StoreError,
} from "@quorate/core/ports";
import type { ICallable } from "etcd3";
import { EtcdHosts } from "../client/etcd-hosts.ts";
import { keyBytes } from "../client/ops.ts";
import { storeErrorOf } from "../client/store-error.ts";

export interface EtcdSnapshotParameters extends AbortOptions {
  /**
   * The member to take the snapshot from. Any member that answers will do, because the snapshot
   * waits until that member has caught up.
   */
  readonly host: string;
  /** Idle timeout, in ms. */
  readonly timeoutMs: number;
  readonly security?: ServerSecurity | undefined;
}

export interface EtcdSnapshot {
  /** The etcd cluster's own id. */
  readonly lineage: string;
  /**
   * A lower bound on the snapshot's revision. Writes made while the snapshot was starting may be
   * included too.
   */
  readonly revisionAtLeast: bigint;
  /** The database file and a SHA-256 of it, as `etcdctl snapshot save` writes them. */
  readonly content: AsyncIterable<Uint8Array>;
}

/**
 * Streams a snapshot of one member's whole database, including every Quorate cluster in it. With
 * etcd's authentication on, this needs the role `root`, which the submitter's user has.
 * @throws StoreError UNAVAILABLE, TIMEOUT, REFUSED, also while the content is read
 */
export async function withEtcdSnapshot<T>(
  parameters: EtcdSnapshotParameters,
  dependencies: { readonly clock: Clock; readonly logger: Logger },
  task: (snapshot: EtcdSnapshot) => Promise<T>,
): Promise<T> {
  const { host, timeoutMs, security, signal } = parameters;
  const settings = { hosts: [host], requestTimeoutMs: timeoutMs, security };
  const hosts = new EtcdHosts(settings, dependencies);
  try {
    // A linearizable read at this member ensures that it has caught up to the returned revision.
    const range = { key: keyBytes("quorate"), count_only: true };
    const { header } = await hosts.range("revision", range, { signal });
    return await task({
      lineage: header.cluster_id,
      revisionAtLeast: BigInt(header.revision),
      content: chunks(hosts, { ...parameters, ...dependencies }),
    });
  } finally {
    hosts.close();
  }
}

async function* chunks(
  hosts: EtcdHosts,
  { clock, timeoutMs, signal }: EtcdSnapshotParameters & { readonly clock: Clock },
): AsyncGenerator<Uint8Array, void, void> {
  signal?.throwIfAborted();
  const { client } = await hosts.stream(signal);
  // Call gRPC directly. etcd3's own `snapshot()` passes the user's token in place of the request,
  // so etcd never sees the token.
  const pool: ICallable<unknown> = client.maintenance["client"];
  const stream: unknown = await pool.withConnection("Maintenance", ({ client, metadata }) =>
    Reflect.apply(Reflect.get(client, "snapshot"), client, [{}, metadata]),
  );
  assert(stream instanceof Readable, "a grpc server stream is a Node stream");
  const silent = new StoreError("TIMEOUT", `etcd sent nothing for ${timeoutMs} ms`, {
    retryable: true,
  });
  if (signal !== undefined) addAbortSignal(signal, stream);
  let cancelTimer = clock.schedule(timeoutMs, () => stream.destroy(silent));
  try {
    for await (const item of stream) {
      cancelTimer();
      const response: { readonly blob: Uint8Array } = item;
      yield response.blob;
      cancelTimer = clock.schedule(timeoutMs, () => stream.destroy(silent));
    }
  } catch (error) {
    signal?.throwIfAborted();
    throw storeErrorOf(error, "snapshot");
  } finally {
    cancelTimer();
    if ("cancel" in stream && typeof stream.cancel === "function") stream.cancel();
    stream.destroy();
  }
}
