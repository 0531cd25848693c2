import { hash } from "node:crypto";
import {
  fieldsOf,
  listOf,
  nullable,
  parseJson,
  textLike,
  unwrap,
  wholeNumber,
} from "@quorate/core";
import type { AbortOptions, TallyContinuity } from "@quorate/core/ports";
import type { IKeyValue } from "etcd3";
import type { EtcdHosts } from "./etcd-hosts.ts";
import { keyBytes, put, textOf } from "./ops.ts";
import { hasCode } from "./store-error.ts";
import type { WatchEvent } from "./watch-response.ts";

/** One event of a past revision. */
interface Sample {
  readonly revision: number;
  readonly key: string;
  /** The digest of the value that was put, or null if the key was deleted. */
  readonly digest: string | null;
}

/**
 * Revisions per bookmark. One is too few, because after a rollback the same lease may expire, or
 * the same vote be sent again, at the same revision.
 */
const REVISIONS = 4;
/** Other keys are not sampled. A forged one may be huge, or may not survive decoding. */
const PLAIN_KEY = /^[!-~]{1,400}$/;

const storedBookmark = fieldsOf({
  samples: listOf(
    fieldsOf({
      revision: wholeNumber,
      key: textLike(PLAIN_KEY, "a key"),
      digest: nullable(textLike(/^[\w-]{43}$/, "a digest")),
    }),
    REVISIONS + 1,
  ),
});

const digestOf = (value: Buffer): string => hash("sha256", value, "base64url");

/**
 * Recognises etcd's history by samples of past revisions. No writer can change a past revision, so
 * a sample that etcd contradicts proves a rollback. Every read is a plain range, which a full etcd
 * still answers.
 */
export class Bookmarks {
  readonly #hosts: EtcdHosts;
  readonly #beaconKey: string;
  /** One sample from each of the newest revisions that any watch has delivered, oldest first. */
  #recent: readonly Sample[] = [];
  #beacon: Sample | null = null;

  constructor(hosts: EtcdHosts, beaconKey: string) {
    this.#hosts = hosts;
    this.#beaconKey = beaconKey;
  }

  /** Call with the events of each revision, before they are delivered. */
  note(events: readonly WatchEvent[]): void {
    const revision = events[0]?.revision ?? 0;
    if (revision <= (this.#recent.at(-1)?.revision ?? 0)) return;
    const sample = sampleOf(events);
    if (sample !== null) this.#add(sample);
  }

  /**
   * Takes over the samples of another client in this process, as if this client's watch had
   * delivered their revisions.
   */
  adopt(bookmark: string): void {
    const { samples } = unwrap(parseJson(bookmark, "the bookmark", storedBookmark));
    for (const sample of samples.toSorted((a, b) => a.revision - b.revision)) this.#add(sample);
  }

  #add(sample: Sample): void {
    if (sample.key === this.#beaconKey) this.#noteBeacon(sample);
    if (sample.revision > (this.#recent.at(-1)?.revision ?? 0))
      this.#recent = [...this.#recent, sample].slice(-REVISIONS);
  }

  /**
   * Call whenever a watch connects, since etcd may have been rolled back meanwhile.
   * @returns the evidence of a rollback, or null
   */
  async verify(options: AbortOptions): Promise<string | null> {
    const evidence = await this.#contradiction(this.#samples, options);
    if (evidence !== null || this.#beacon !== null) return evidence;
    const { kv } = await this.#read(this.#beaconKey, 0, options);
    if (kv === undefined) return null;
    const revision = Number(kv.mod_revision);
    this.#noteBeacon({ revision, key: this.#beaconKey, digest: digestOf(kv.value) });
    return null;
  }

  readonly port: TallyContinuity = {
    bookmark: async () =>
      this.#recent.length === 0 ? null : JSON.stringify({ samples: this.#samples }),

    findRollback: async (bookmark, options) => {
      const stored = parseJson(bookmark, "the bookmark", storedBookmark);
      return stored.ok ? await this.#contradiction(stored.value.samples, options) : null;
    },

    writeBeacon: async (rollbackAtMs, options) => {
      const value = Math.max(rollbackAtMs, await this.port.readBeacon(options));
      await this.#hosts.write("election", { success: [put(this.#beaconKey, `${value}`)] }, options);
    },

    readBeacon: async (options) => {
      const { kv } = await this.#read(this.#beaconKey, 0, options);
      const text = kv === undefined ? "" : textOf(kv.value);
      return /^\d{1,15}$/.test(text) ? Number(text) : 0;
    },
  };

  get #samples(): readonly Sample[] {
    return this.#beacon === null ? this.#recent : [this.#beacon, ...this.#recent];
  }

  #noteBeacon(sample: Sample): void {
    if (sample.revision > (this.#beacon?.revision ?? 0)) this.#beacon = sample;
  }

  async #contradiction(samples: readonly Sample[], options?: AbortOptions): Promise<string | null> {
    if (samples.length === 0) return null;
    const newest = Math.max(...samples.map(({ revision }) => revision));
    const { current } = await this.#read(this.#beaconKey, 0, options);
    if (current < newest) return `it ends at revision ${current}, and had reached ${newest}`;
    const verdicts = await Promise.all(samples.map((one) => this.#isContradicted(one, options)));
    const lost = samples.find((_, at) => verdicts[at]);
    return lost === undefined ? null : `its revision ${lost.revision} is not what it was`;
  }

  async #isContradicted({ revision, key, digest }: Sample, options?: AbortOptions) {
    const isSampled = (kv: IKeyValue): boolean =>
      Number(kv.mod_revision) === revision && digestOf(kv.value) === digest;
    try {
      const { kv } = await this.#read(key, revision, options);
      if (digest !== null) return kv === undefined || !isSampled(kv);
      return kv !== undefined || (await this.#read(key, revision - 1, options)).kv === undefined;
    } catch (error) {
      if (!hasCode(error, "CORRUPT")) throw error;
    }
    // The revision is compacted. The key may have been rewritten or deleted since, but no write can
    // make it older.
    const { kv } = await this.#read(key, 0, options);
    if (kv === undefined || Number(kv.mod_revision) > revision) return false;
    return !isSampled(kv);
  }

  /** @param revision 0 for the present */
  async #read(key: string, revision: number, options?: AbortOptions) {
    const request = { key: keyBytes(key), revision };
    const { kvs, header } = await this.#hosts.range("revision", request, options);
    return { kv: kvs[0], current: Number(header.revision) };
  }
}

/** Picks the event with the longest value, which is the least likely to recur. */
function sampleOf(events: readonly WatchEvent[]): Sample | null {
  let longest = events[0];
  for (const event of events)
    if (event.value.length > (longest?.value.length ?? 0)) longest = event;
  if (longest === undefined || !PLAIN_KEY.test(longest.key)) return null;
  const { revision, key, value, isDelete } = longest;
  // Nested Txns can put and delete one key in one revision. A read would then contradict the event.
  if (events.some((event) => event.key === key && event !== longest)) return null;
  return { revision, key, digest: isDelete ? null : digestOf(value) };
}
