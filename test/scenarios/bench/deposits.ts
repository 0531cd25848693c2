import { createHash } from "node:crypto";
import { statSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { createNodeClient } from "@quorate/api";
import { DEPOSIT_EVENT, deployGuardedBridge } from "@quorate/bridge/chain";
import { waitUntil } from "@quorate/dev/servers";
import { chromium } from "playwright-core";
import { toEventSelector } from "viem";
import { nameOfRoute } from "../../../packages/bridge/src/deposits/rules/route.ts";
import { DepositBook } from "../../../packages/bridge/src/observer/tracker/deposit-book.ts";
import { startObserver } from "../../../packages/cli/src/local/demo/observers.ts";
import { CHROMIUM } from "../../kit/chromium.ts";
import { NotRunError, type Scenario } from "../lib/scenario.ts";

const RATIO_MAX = 2;
/** An observer pauses between two answers, which would hide the time that a query takes. */
const PAUSE_MS = 30;

const hashOf = (text: string): string => `0x${createHash("sha256").update(text).digest("hex")}`;
/** Every other deposit goes to one busy recipient. */
const recipientOf = (at: number): string => hashOf(`to ${at % 2 === 0 ? 0 : at}`).slice(0, 42);

/** One deposit a second, of which every tenth is unpaid. None is due, so the observer leaves them as they are. */
function writeDeposits(file: string, route: string, count: number): void {
  const book = new DepositBook(file, route);
  const firstMs = Date.now() - 1_000 * count;
  book.atomically(() => {
    for (let at = 0; at < count; at++) {
      const seenMs = firstMs + 1_000 * at;
      const isPaid = at % 10 !== 0;
      book.put({
        key: hashOf(`key ${at}`),
        logHash: hashOf(`log ${at}`),
        transactionHash: hashOf(`source ${at}`),
        block: at,
        attempt: 1,
        seenMs,
        stage: isPaid ? "paid" : "reverts",
        stageSinceMs: seenMs,
        dueMs: null,
        log: null,
        to: recipientOf(at),
        amount: BigInt(at) * 10n ** 15n,
        asset: `0x${"0".repeat(40)}`,
        detail: {},
        recordedMs: seenMs,
        heldMs: null,
        paidMs: isPaid ? seenMs : null,
        paidIn: isPaid ? hashOf(`payment ${at}`) : null,
      });
    }
  });
  book.close();
}

const medianOf = (times: number[]): number => times.toSorted((a, b) => a - b)[times.length >> 1];

export const scenario: Scenario = {
  name: "deposits",
  summary: `the web page and its searches, at two trustees of which one has ten times the deposits: at most ${RATIO_MAX} times as long`,
  short: false,
  settings: { deposits: 100_000, rounds: 15 },
  play: async (context) => {
    if (CHROMIUM === null) throw new NotRunError("it needs Chromium on the PATH");
    const { deposits = 0, rounds = 0 } = context.settings;
    const { rpcUrl, accounts } = (await context.servers()).anvil;
    const cluster = await context.cluster({ trustees: 4, threshold: 3, valueBits: 256 });
    const { route } = await deployGuardedBridge({
      source: { rpcUrl, ...accounts[7] },
      destination: { rpcUrl, ...accounts[8] },
      recorder: cluster.recorder.address,
      clusterId: cluster.clusterId,
      owner: accounts[8].address,
      guardians: [accounts[9].address],
      fundsWei: 1n,
      allowanceWei: 1n,
      refillSeconds: 3_600,
      delaySeconds: 3_600,
    });
    // Every scenario's run is replayed against the model, which needs at least one recorded vote.
    await Promise.all(cluster.nodes.map((node) => createNodeClient(node).vote("first", "1")));
    const browser = await chromium.launch(CHROMIUM);
    context.atEnd(() => browser.close());
    const sides = [];
    for (const [at, count] of [deposits / 10, deposits].entries()) {
      context.say(`an observer with ${count} deposits`);
      const node = cluster.nodes[at];
      const file = join(dirname(node.configFile), "observer.deposits.db");
      writeDeposits(file, nameOfRoute(route, toEventSelector(DEPOSIT_EVENT)), count);
      const bytes = Math.round(statSync(file).size / count);
      const observer = await startObserver(node, route, rpcUrl, context.signal);
      context.atEnd(() => observer.stop());
      const client = createNodeClient(node);
      const isListed = async () => (await client.status()).bridges[0]?.paid === 0.9 * count;
      await waitUntil(isListed, { what: "its report", timeoutMs: 60_000, signal: context.signal });
      sides.push({ count, bytes, node, client, page: await browser.newPage() });
    }

    const ask = (queryOf) => async (side, at) => {
      const found = await side.client.deposits(queryOf(at));
      if (found.deposits.length === 0) throw new Error("a query has found nothing");
    };
    const measures = {
      "the page in Chromium, until it lists deposits": async ({ page, node }) => {
        await page.goto(node.pageUrl);
        await page.locator("[data-deposit]").first().waitFor();
      },
      "the counts in the status": ({ client }) => client.status(),
      "the newest deposits": ask(() => ({})),
      "the unpaid deposits": ask(() => ({ only: "unpaid" })),
      "a search by source hash": ask((at) => ({ search: hashOf(`source ${at}`) })),
      "a search by id": ask((at) => ({ search: `${hashOf(`key ${at}`)}:1` })),
      "a search by recipient": ask((at) => ({ search: recipientOf(at | 1) })),
      "a search for a recipient of half of them": ask(() => ({ search: recipientOf(0) })),
    };
    const problems: string[] = [];
    const detail = { "file, bytes a deposit": sides[1].bytes };
    for (const [name, measure] of Object.entries(measures)) {
      const times = sides.map(() => []);
      for (let round = 0; round < rounds; round++)
        for (const [at, side] of sides.entries()) {
          await sleep(PAUSE_MS);
          const startMs = performance.now();
          await measure(side, Math.floor((round * side.count) / rounds));
          times[at].push(performance.now() - startMs);
          if (side.page.url() !== "about:blank") await side.page.goto("about:blank");
        }
      const [fewMs, manyMs] = times.map(medianOf);
      const ratio = manyMs / fewMs;
      detail[`${name}, ms`] =
        `${fewMs.toFixed(1)} and ${manyMs.toFixed(1)}, ratio ${ratio.toFixed(2)}`;
      if (ratio > RATIO_MAX) problems.push(`${name} takes ${ratio.toFixed(1)} times as long`);
    }
    return { problems, detail };
  },
};
