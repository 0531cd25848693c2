import { type ClusterId, fromBase64, toBase64, utf8 } from "@quorate/core";
import {
  type AbortOptions,
  type Presence,
  STALE_JOURNAL_ADVICE,
  type StaleMark,
  type TallyStore,
} from "@quorate/core/ports";
import { News } from "@quorate/core/runtime";
import { signFormats } from "../../shared/tally/announced-formats.ts";
import type { NodeUses } from "../uses.ts";

export interface AnnouncerOptions
  extends Omit<Presence, "addresses" | "answers" | "signature" | "formats"> {
  readonly clusterId: ClusterId;
  /** The TTL of the presence lease, in seconds. */
  readonly presenceTtlSeconds: number;
}

export interface AnnouncerDependencies extends NodeUses<"clock" | "logger" | "verify" | "signer"> {
  readonly store: Pick<TallyStore, "announce" | "readPresence">;
  readonly staleMark: StaleMark;
  /** Called once for each process with this key that started later, and may have signed. */
  readonly onDouble?: () => void;
}

/**
 * Minimum interval, in ms, between rewrites of this node's presence record, and between polls for a
 * second process with the same key.
 */
const INTERVAL_MS = 500;
/** How long a second process stays reported, in ms. A refused one lives only for seconds. */
const REPORTED_MS = 3_600_000;

/**
 * Keeps this node's presence in etcd, and detects a double: another process with the same key,
 * which could sign a conflicting value.
 *
 * An existing presence does not prove a double, since a crash leaves one and any trustee can write
 * an old one back. So a starting process overwrites it with its own. A running process then
 * restores its presence, and includes the newcomer's start time under its signature. Only this
 * answer proves a double, because it needs the key and can't predate that start.
 */
export class Announcer {
  readonly #options: AnnouncerOptions;
  readonly #deps: AnnouncerDependencies;
  /**
   * The latest value of this node's presence key since `run` last checked. Null if the key was
   * deleted, undefined if unchanged.
   */
  #stored: Presence | null | undefined;
  /** The latest presence of another process with this key since `run` last checked. */
  #other: Presence | undefined;
  /** When the newest process with this key started, of those that have passed `refuseDouble`. */
  #newestStartMs: number;
  /** The last process with this key that started after this one, and when it was first seen. */
  #second: { readonly presence: Presence; readonly seenAtMs: number } | undefined;
  readonly #news = new News();

  constructor(options: AnnouncerOptions, dependencies: AnnouncerDependencies) {
    this.#options = options;
    this.#deps = dependencies;
    this.#newestStartMs = options.startedAtMs;
  }

  /**
   * Checks that no other process uses this key. Call before any vote or outcome is signed. Takes a
   * third of the lease's TTL if a presence record exists, and otherwise one read.
   * @throws Error if another process with this key answers
   */
  async refuseDouble(options: AbortOptions): Promise<void> {
    const { store, clock } = this.#deps;
    const self = this.#options;
    const read = async () =>
      (await store.readPresence(options)).find(({ peerId }) => peerId === self.peerId);
    if ((await read()) === undefined) return;
    const withdraw = this.#announce(this.#signed([], undefined));
    try {
      for (let leftMs = (self.presenceTtlSeconds * 1_000) / 3; leftMs > 0; leftMs -= INTERVAL_MS) {
        await clock.sleep(INTERVAL_MS, options);
        const found = await read();
        if (found?.answers === self.startedAtMs && this.#isOther(found))
          throw this.#giveWayTo(found, "This process has signed no vote or outcome");
      }
    } finally {
      await withdraw();
    }
  }

  /** Describes a process that has started with this key within the last hour. Null if none has. */
  get secondProcess(): string | null {
    if (this.#second === undefined) return null;
    const { presence, seenAtMs } = this.#second;
    if (this.#deps.clock.monotonicMs() - seenAtMs >= REPORTED_MS) return null;
    return `another process was started with this key, ${whereAndWhen(presence)}`;
  }

  /** Call when the watch reports a change of this node's presence key. */
  onPresence(presence: Presence | null): void {
    this.#stored = presence;
    this.#news.tell();
    if (presence === null || !this.#isOther(presence)) return;
    this.#other = presence;
    this.#noteSecond(presence);
    // A process announces no addresses while it still checks for a double.
    if (presence.addresses.length === 0 || presence.startedAtMs <= this.#newestStartMs) return;
    this.#newestStartMs = presence.startedAtMs;
    this.#deps.onDouble?.();
  }

  /**
   * Publishes this node's presence record until aborted, and again whenever the record is changed
   * or deleted.
   * @throws Error if an older process with the same key answers. So if two processes missed each
   * other at start-up, the older one continues
   */
  async run(
    addresses: readonly string[],
    options: { readonly signal: AbortSignal },
  ): Promise<void> {
    const { startedAtMs } = this.#options;
    let own = this.#signed(addresses, undefined);
    const leases = [this.#announce(own)];
    try {
      for (;;) {
        if (this.#stored === undefined) await this.#news.next(options);
        await this.#deps.clock.sleep(INTERVAL_MS, options);
        const [stored, other] = [this.#stored, this.#other];
        this.#stored = undefined;
        this.#other = undefined;
        if (stored === undefined) continue;
        if (other?.answers === startedAtMs && other.startedAtMs < startedAtMs)
          throw this.#giveWayTo(other, "This process may have signed too");
        // Revoke the older leases only now. Revoking a lease that still holds the key would delete
        // the presence.
        for (const withdraw of leases.splice(0, leases.length - 1)) await withdraw();
        if (other === undefined && stored !== null && isSame(stored, own)) continue;
        own = this.#signed(addresses, other?.startedAtMs ?? own.answers);
        leases.push(this.#announce(own));
      }
    } finally {
      await Promise.all(leases.map((withdraw) => withdraw()));
    }
  }

  /** Only a later start counts, because any trustee can write an earlier presence back. */
  #noteSecond(presence: Presence): void {
    const known = this.#second?.presence;
    const isLater = presence.startedAtMs > (known ?? this.#options).startedAtMs;
    const addsAddress =
      presence.startedAtMs === known?.startedAtMs &&
      presence.addresses.length > known.addresses.length;
    if (!isLater && !addsAddress) return;
    this.#second = { presence, seenAtMs: this.#deps.clock.monotonicMs() };
    const { addresses, apiUrl, startedAtMs } = presence;
    this.#deps.logger.warn("another process was started with this key", {
      addresses,
      apiUrl,
      startedAtMs,
      remedy: STALE_JOURNAL_ADVICE,
    });
  }

  /** Marks this directory as refused. @returns the error with which this process ends */
  #giveWayTo(double: Presence, ownState: string): Error {
    const reason = `another process runs with this key, ${whereAndWhen(double)}. ${ownState}`;
    this.#deps.staleMark.setRefused(reason);
    return new Error(`${reason}. ${STALE_JOURNAL_ADVICE}`);
  }

  /** @returns a function that revokes the presence's lease */
  #announce(presence: Presence): () => Promise<unknown> {
    const over = new AbortController();
    const { signal } = over;
    // `announce` rejects only when the store has stopped, which ends the lease too.
    const ended = Promise.allSettled([
      this.#deps.store.announce(presence, this.#options.presenceTtlSeconds, { signal }),
    ]);
    return () => {
      over.abort(new Error("this node no longer announces its presence"));
      return ended;
    };
  }

  #signed(addresses: readonly string[], answers: number | undefined): Presence {
    const { peerId, nodeId, apiUrl, version, startedAtMs } = this.#options;
    const presence = { peerId, nodeId, apiUrl, version, startedAtMs, addresses, answers };
    const { signer } = this.#deps;
    const formats = signFormats(this.#options.clusterId, startedAtMs, signer);
    return { ...presence, signature: toBase64(signer.sign(this.#bytesOf(presence))), formats };
  }

  #isOther(presence: Presence): boolean {
    const { signer, verify } = this.#deps;
    const signature = fromBase64(presence.signature ?? "");
    if (presence.startedAtMs === this.#options.startedAtMs || signature === null) return false;
    return verify(signer.publicKey, this.#bytesOf(presence), signature);
  }

  #bytesOf(presence: Presence): Uint8Array {
    return utf8(`quorate/presence/v1 ${this.#options.clusterId} ${textOf(presence)}`);
  }
}

const textOf = (p: Presence): string =>
  JSON.stringify([p.nodeId, p.addresses, p.apiUrl, p.version, p.startedAtMs, p.answers]);

const isSame = (a: Presence, b: Presence): boolean =>
  textOf(a) === textOf(b) && a.signature === b.signature;

function whereAndWhen({ addresses, startedAtMs }: Presence): string {
  const where = addresses.length === 0 ? "" : `at ${addresses.join(", ")}, `;
  return `${where}since ${new Date(startedAtMs).toISOString()}`;
}
