import { statSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { recordKeyOf } from "@quorate/core";
import type { LocalNode } from "@quorate/dev/cluster";
import { createFeedFile } from "../../../../packages/platform/src/journals/feed-file.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { within } from "../within.ts";
import { type Part, rounded, table } from "./part.ts";

const GOAL_TIMES = 2;
const STARTS = 5;
const PAGES = 60;
const PAGE = 100;
/** Stays below the route's rate limit. */
const PAUSE_MS = 20;
const WRITTEN_AT_ONCE = 50_000;

const median = (figures: readonly number[]): number =>
  rounded(figures.toSorted((a, b) => a - b)[figures.length >> 1] ?? Number.NaN);

export const feed: Part = {
  name: "feed",
  question: "Does an outcome feed with a million entries work like one with a thousand?",
  minutesMax: 20,
  measure: async (context, { ids = [1_000, 1_000_000] }) => {
    const { signal, say } = context;
    const cluster = await context.cluster({ trustees: 3, threshold: 3, stepsDirectory: null });
    const [node] = cluster.nodes;
    const path = join(dirname(node.configFile), "votes.journal.feed");
    const rows = [];
    for (const outcomes of ids.toSorted((a, b) => a - b)) {
      say(`filling the feed with ${outcomes} outcomes`);
      await node.stop({ signal });
      const places = await fill(cluster, path, outcomes);
      const bytesPerId = rounded(statSync(path).size / outcomes);
      const startsMs: number[] = [];
      for (let start = 0; start < STARTS; start++) {
        if (start > 0) await node.stop({ signal });
        const beganMs = performance.now();
        await node.start({ signal });
        const isOpen = async (): Promise<boolean> => (await ask(node, "")).ok;
        if (!(await within(60_000, isOpen, { pollMs: PAUSE_MS, signal })))
          throw new Error("the feed does not open");
        startsMs.push(performance.now() - beganMs);
      }
      const pageMs = await timePages(node, places);
      rows.push({ outcomes, startMs: median(startsMs), pageMs, bytesPerId });
    }
    const [first, last] = [rows[0], rows[rows.length - 1]];
    const times = {
      start: rounded(last.startMs / first.startMs),
      page: rounded(last.pageMs / first.pageMs),
    };
    return {
      figures: { feed: { rows, times } },
      lines: [
        ...table(
          rows.map((row) => ({
            outcomes: row.outcomes,
            "start to the first page, ms": row.startMs,
            [`a page of ${PAGE}, ms`]: row.pageMs,
            "bytes an id": row.bytesPerId,
          })),
        ),
        "",
        `A start takes ${times.start} times as long, and a page ${times.page} times. The goal is at most ${GOAL_TIMES}.`,
        `Medians of ${STARTS} starts, and of ${PAGES} pages from all over the feed. An id has 21 characters.`,
        "The results are written straight into the feed's file, so tally and contract lack them.",
      ],
    };
  },
};

/**
 * Adds results to a stopped node's feed until it has this many.
 * @returns the last two parts of cursors that are spread evenly over the feed
 */
async function fill({ set }: Cluster, path: string, count: number): Promise<string[]> {
  const file = createFeedFile(path, { cluster: set.fingerprint });
  await file.open();
  const result = { kind: "result", reason: null, forgedAtMs: null, singleEndpoint: false };
  for (let first = file.size(); first < count; first += WRITTEN_AT_ONCE)
    file.transact(() => {
      for (let i = first; i < Math.min(count, first + WRITTEN_AT_ONCE); i++) {
        const txId = `order-${String(i).padStart(15, "0")}`;
        const key = recordKeyOf(set.clusterId, txId);
        const block = BigInt(20_000_000 + i);
        file.append({ ...result, key, txId, value: 1_000_000n, block, txHash: key });
      }
    });
  const places = Array.from({ length: PAGES }, (_, i) => {
    const position = Math.floor((i * Math.max(0, count - PAGE)) / PAGES);
    return `${position}-${file.stampAt(position)?.toString(16).padStart(12, "0")}`;
  });
  await file.close();
  return places;
}

async function timePages(node: LocalNode, places: readonly string[]): Promise<number> {
  const [owner] = (await (await ask(node, "")).json()).next.split("-");
  const timesMs: number[] = [];
  for (const place of places) {
    const beganMs = performance.now();
    const page = await (await ask(node, `&after=${owner}-${place}`)).json();
    timesMs.push(performance.now() - beganMs);
    if (!page.outcomes?.length) throw new Error(`a page is missing: ${JSON.stringify(page)}`);
    await sleep(PAUSE_MS);
  }
  return median(timesMs);
}

function ask({ url, token }: LocalNode, query: string): Promise<Response> {
  const headers = { authorization: `Bearer ${token}` };
  return fetch(`${url}/v1/outcomes?limit=${PAGE}${query}`, { headers });
}
