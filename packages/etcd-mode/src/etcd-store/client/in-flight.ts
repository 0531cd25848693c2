// Maximum concurrent requests. This keeps the leader's disk busy while replies are in transit, and
// more would only queue inside etcd.
const IN_FLIGHT_MAX = 4;

/**
 * Maps items with limited concurrency, and returns the results in the items' order. After a failure
 * no further item is started, and the call rejects once the running ones have ended.
 */
export async function mapInFlight<Item, Result>(
  items: readonly Item[],
  work: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  const waiting = (function* () {
    yield* items.entries();
  })();
  const worker = async (): Promise<void> => {
    // An error leaves the loop, which ends the generator for the other workers too.
    for (const [index, item] of waiting) results[index] = await work(item);
  };
  const workers = Math.min(IN_FLIGHT_MAX, items.length);
  const ends = await Promise.allSettled(Array.from({ length: workers }, worker));
  const failure = ends.find((end) => end.status === "rejected");
  if (failure !== undefined) throw failure.reason;
  return results;
}
