import type { Places } from "../check/find.ts";

/** The cluster's keys in etcd, without their common prefix. */
export async function readKeys(places: Places): Promise<string[]> {
  const { kvs = [] } = await readRange(places, { keys_only: true });
  return kvs.map(({ key }) => atob(key).slice(`/quorate/${places.clusterId}/`.length));
}

export const countKeys = async (places: Places): Promise<number> =>
  Number((await readRange(places, { count_only: true })).count);

async function readRange({ etcd, clusterId }: Places, options: object) {
  // "0" is the character after "/".
  const range = { key: btoa(`/quorate/${clusterId}/`), range_end: btoa(`/quorate/${clusterId}0`) };
  const body = JSON.stringify({ ...range, ...options });
  const response = await fetch(`${etcd[0]}/v3/kv/range`, { method: "POST", body });
  if (!response.ok) throw new Error(`etcd answered ${response.status}: ${await response.text()}`);
  return await response.json();
}

/** Sections with a few keys for each member, and a bound for all of them at five trustees. */
const FIXED = { sections: ["config", "nodes", "locks", "ledger", "cosignatures"], keysMax: 50 };

/**
 * The keys by which etcd would grow for ever, other than the decision and the violations of each abort.
 * @param live the ids whose retention has not run out
 */
export function leftoverKeys(
  keys: readonly string[],
  live: ReadonlySet<string>,
  aborts: ReadonlySet<string>,
): string[] {
  const isFixed = (key: string) =>
    FIXED.sections.includes(key.split("/")[0]) && !key.startsWith("locks/open/");
  const mayStay = (key: string): boolean => {
    const [section, ...parts] = key.split("/");
    // Receipts expire with their lease, after an hour.
    if (isFixed(key) || section === "receipts") return true;
    if (section === "batches" || section === "signatures" || section === "proofs")
      return live.size > 0;
    if (["decisions", "violations"].includes(section) && aborts.has(parts[0])) return true;
    return parts.some((part) => live.has(part));
  };
  return [...keys.filter((key) => !mayStay(key)), ...keys.filter(isFixed).slice(FIXED.keysMax)];
}

/** Compares the medians of the first and the last fifth, because collectors make a sawtooth. */
export function growthOf(samples: readonly number[]) {
  const count = Math.ceil(samples.length / 5);
  const median = (some: readonly number[]) => some.toSorted((a, b) => a - b)[Math.floor(count / 2)];
  const from = median(samples.slice(0, count));
  const to = median(samples.slice(-count));
  return {
    from: Math.round(from),
    to: Math.round(to),
    percent: Math.round(1_000 * (to / from - 1)) / 10,
  };
}
