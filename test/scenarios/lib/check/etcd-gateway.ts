import { setTimeout as sleep } from "node:timers/promises";

// etcd by its own JSON gateway and plain fetch, past the product's client: what is checked must not be read by what is checked.

const READ_TIMEOUT_MS = 5_000;
/** The votes of a long load do not fit one answer. */
const PAGE_KEYS = 5_000;
const ROUNDS_MAX = 20;
const PAUSE_MS = 250;

/** The gateway writes bytes as base64 and 64-bit numbers as text. It leaves out what is empty. */
interface KeyValue {
  readonly key: string;
  readonly value?: string;
  readonly mod_revision: string;
}

const textOf = (base64 = ""): string => Buffer.from(base64, "base64").toString();

/** A range ends at the first key that no longer begins with the prefix. */
function rangeOf(prefix: string) {
  const bytes = Buffer.from(prefix);
  const end = Buffer.from(bytes.with(-1, bytes.at(-1)! + 1));
  return { key: bytes.toString("base64"), range_end: end.toString("base64") };
}

/** If the URL has a user and a password, it logs in first. */
async function post(url: string, body: object, signal: AbortSignal): Promise<Response> {
  const { origin, pathname, username: name, password } = new URL(url);
  const headers = new Headers();
  if (name !== "") {
    const login = await post(`${origin}/v3/auth/authenticate`, { name, password }, signal);
    headers.set("authorization", JSON.parse(await login.text()).token);
  }
  const request = { method: "POST", headers, body: JSON.stringify(body), signal };
  const response = await fetch(`${origin}${pathname}`, request);
  if (!response.ok) throw new Error(`etcd answered ${response.status}: ${await response.text()}`);
  return response;
}

/** Every key under a prefix and its value. @see readPrefixes */
export const readPrefix = async (endpoints: readonly string[], prefix: string) =>
  (await readPrefixes(endpoints, { prefix })).prefix;

/** Every key under each prefix and its value, all as of one revision, from the first member that answers. Linearizable. */
export async function readPrefixes<Name extends string>(
  endpoints: readonly string[],
  prefixes: Readonly<Record<Name, string>>,
): Promise<Readonly<Record<Name, ReadonlyMap<string, string>>>> {
  let cause: unknown;
  for (let round = 0; round < ROUNDS_MAX; round++, await sleep(PAUSE_MS))
    for (const endpoint of endpoints)
      try {
        const at = { revision: "0" };
        const found = [];
        for (const [name, prefix] of Object.entries<string>(prefixes))
          found.push([name, await readPages(endpoint, prefix, at)]);
        return Object.fromEntries(found);
      } catch (error) {
        cause = error;
      }
  throw new Error(`no etcd member answers a read of ${JSON.stringify(prefixes)}`, { cause });
}

/** @param at its revision 0 stands for the present one, and the first answer replaces it */
async function readPages(endpoint: string, prefix: string, at: { revision: string }) {
  const found = new Map<string, string>();
  for (let range = rangeOf(prefix); ;) {
    const signal = AbortSignal.timeout(READ_TIMEOUT_MS);
    const request = { ...range, ...at, limit: PAGE_KEYS };
    const answer = await post(`${endpoint}/v3/kv/range`, request, signal);
    const page = JSON.parse(await answer.text());
    const kvs: readonly KeyValue[] = page.kvs ?? [];
    if (at.revision === "0") at.revision = page.header.revision;
    for (const kv of kvs) found.set(textOf(kv.key).slice(prefix.length), textOf(kv.value));
    if (page.more !== true) return found;
    range = { ...range, key: Buffer.from(`${textOf(kvs.at(-1)?.key)}\0`).toString("base64") };
  }
}

async function* linesOf(body: NonNullable<Response["body"]>): AsyncIterable<string> {
  let rest = "";
  for await (const text of body.pipeThrough(new TextDecoderStream())) {
    const lines = (rest + text).split("\n");
    rest = lines.pop() ?? "";
    yield* lines;
  }
}

/** One change as etcd tells it. */
export interface Change {
  readonly key: string;
  /** Null when it was deleted. */
  readonly value: string | null;
}

/**
 * Follows everything under a prefix from now on, in order and without gap: it goes on at another member, from the revision
 * after the last one seen, when one goes away. Resolves when the watch stands; ends with the signal.
 */
export async function watchPrefix(
  endpoints: readonly string[],
  prefix: string,
  onChange: (change: Change) => void,
  signal: AbortSignal,
): Promise<{ readonly ended: Promise<void> }> {
  // To etcd, 0 means "from now on".
  let next = 0n;
  const standing = Promise.withResolvers<void>();
  const once = async (endpoint: string): Promise<void> => {
    const create_request = { ...rangeOf(prefix), start_revision: next.toString() };
    const { body } = await post(`${endpoint}/v3/watch`, { create_request }, signal);
    for await (const line of linesOf(body!)) {
      const { header, canceled, events = [] } = JSON.parse(line).result;
      if (canceled === true) throw new Error("etcd ended the watch");
      for (const { type, kv } of events as readonly { type?: string; kv: KeyValue }[]) {
        const value = type === "DELETE" ? null : textOf(kv.value);
        if (BigInt(kv.mod_revision) >= next)
          onChange({ key: textOf(kv.key).slice(prefix.length), value });
      }
      // A resumed watch is told the present revision before the events that it has missed.
      const seen = events.at(-1)?.kv.mod_revision ?? (next === 0n ? header.revision : null);
      if (seen !== null) next = BigInt(seen) + 1n;
      standing.resolve();
    }
  };
  const follow = async (): Promise<void> => {
    for (let turn = 0; !signal.aborted; turn++) {
      // It may break off at any time; the next member goes on where it ended.
      await once(endpoints[turn % endpoints.length] ?? "").catch(() => {});
      await sleep(50, undefined, { signal }).catch(() => {});
    }
    standing.resolve();
  };
  const ended = follow();
  await standing.promise;
  return { ended };
}
