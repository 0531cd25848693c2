import { execFile } from "node:child_process";
import { hash } from "node:crypto";
import { openAsBlob } from "node:fs";
import { writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { createNodeClient, type NodeClient } from "@quorate/api";
import { deployListPayout, type ListPayout } from "@quorate/bridge/chain";
import { appCommand, type LocalNode } from "@quorate/dev/cluster";
import { type Part, table } from "../bench/part.ts";
import { peakMiBOf } from "../bench/usage.ts";
import { quantile } from "../load/quantile.ts";

const PROOFS = 200;
const IDLE_QUESTIONS = 5;
/** An account of Anvil that no process of the cluster uses. */
const OWNER = 4;

const addressOf = (at: number): string => `0x${hash("sha1", String(at))}`;
const amountOf = (at: number): bigint => 10n ** 12n + BigInt(at);

function* linesOf(rows: number, wrongAt = -1): Generator<string> {
  yield "address,amount\n";
  for (let first = 0; first < rows; first += 1_000) {
    const lineOf = (at: number) => `${addressOf(at)},${amountOf(at) + BigInt(at === wrongAt)}\n`;
    const length = Math.min(1_000, rows - first);
    yield Array.from({ length }, (_, at) => lineOf(first + at)).join("");
  }
}

export const payout: Part = {
  name: "payout",
  question: "How long does each step take from a list's file to a paid claim?",
  minutesMax: 20,
  measure: async (context, { ids: sizes = [1_000, 100_000, 1_000_000] }) => {
    const size = { trustees: 4, threshold: 3, valueBits: 256 } as const;
    const cluster = await context.cluster({ ...size, stepsDirectory: null });
    const { rpcUrl, accounts } = (await context.servers()).anvil;
    const contract = await deployListPayout({
      owner: { rpcUrl, ...accounts[OWNER] },
      guardian: accounts[OWNER].address,
      recorder: cluster.recorder.address,
      clusterId: cluster.clusterId,
      delaySeconds: 1,
      lifetimeSeconds: 86_400,
    });
    const columns: Record<string, number>[] = [];
    for (const rows of sizes) {
      context.say(`paying a list of ${rows} rows`);
      columns.push(await measureList(cluster.nodes, contract, rows));
    }
    const steps = Object.keys(columns[0]).map((step) => ({
      step,
      ...Object.fromEntries(sizes.map((rows, at) => [`${rows} rows`, columns[at][step]])),
    }));
    return { figures: { payout: steps }, lines: table(steps) };
  },
};

async function measureList(nodes: readonly LocalNode[], contract: ListPayout, rows: number) {
  const figures: Record<string, number> = {};
  const time = async <T>(step: string, work: () => Promise<T>): Promise<T> => {
    const beganMs = performance.now();
    const outcome = await work();
    figures[`${step}, s`] = (performance.now() - beganMs) / 1_000;
    return outcome;
  };
  let commandMiB = 0;
  const quorate = async (node: LocalNode, ...words: string[]): Promise<string> => {
    const line = [...appCommand("@quorate/cli"), ...words, "--config", node.configFile];
    const running = promisify(execFile)(process.execPath, line);
    const sample = () => (commandMiB = Math.max(commandMiB, peakMiBOf(running.child) || 0));
    using _sampling = setInterval(sample, 20);
    return (await running).stdout;
  };
  const clients = nodes.map((node) => createNodeClient(node));
  const [first, , , last] = nodes;
  const period = BigInt(rows);
  const name = await contract.nameOf(period);
  const [right, wrong, site] = ["right.csv", "wrong.csv", `site-${rows}`].map((file) =>
    join(dirname(first.configFile), file),
  );
  await writeFile(right, linesOf(rows));
  await writeFile(wrong, linesOf(rows, rows - 1));
  await contract.fund(period, amountOf(0));

  const idleMs: number[] = [];
  while (idleMs.length < IDLE_QUESTIONS) idleMs.push(await askAnother(clients));
  await time("ask --list --dry-run", () =>
    quorate(first, "ask", name, "--list", right, "--dry-run"),
  );
  const given = new AbortController();
  const giving = time("ask --list --no-wait", () =>
    quorate(last, "ask", name, "--list", wrong, "--no-wait"),
  ).finally(() => given.abort());
  const busyMs: number[] = [];
  const askMeanwhile = async (): Promise<void> => {
    while (!given.signal.aborted) busyMs.push(await askAnother(clients));
  };
  await Promise.all([giving, askMeanwhile()]);
  figures["another question, idle, s"] = quantile(idleMs, 0.5) / 1_000;
  figures["another question, meanwhile, s"] = quantile(busyMs, 0.5) / 1_000;

  const file = await openAsBlob(right);
  const { value } = await time("storeList", () => clients[0].storeList(name, file));
  // The others have the same list, so its value is enough for this measurement.
  for (const client of clients.slice(0, -1)) await client.give(name, value);
  while ((await clients[0].question(name))?.state !== "disputed") await sleep(50);
  const { others } = await time("diff, with the fetch", () => clients[0].diff(name));
  const [{ difference }] = others;
  if (difference?.kind !== "list" || difference.rows.length !== 1)
    throw new Error(`diff does not name the one wrong row: ${JSON.stringify(others)}`);
  await time("diff again", () => clients[0].diff(name));
  await time("ask --list --replace, to the result", () =>
    quorate(last, "ask", name, "--list", right, "--replace"),
  );
  await Promise.all(clients.map((client) => client.ask(name, value)));

  await time("first row at a node without the list", () => clients[1].row(name, addressOf(0)));
  const proofMs: number[] = [];
  for (let at = 0; at < PROOFS; at++) {
    const beganMs = performance.now();
    await clients[1].row(name, addressOf(Math.floor((at * rows) / PROOFS)));
    proofMs.push(performance.now() - beganMs);
  }
  figures["a row with its proof, ms"] = quantile(proofMs, 0.5);
  await time("documents save", () => quorate(first, "documents", "save", name, wrong));
  await time("documents publish", () => quorate(first, "documents", "publish", name, site));
  const proven = await time("documents row --from", () =>
    quorate(first, "documents", "row", name, addressOf(0), "--from", site, "--json"),
  );
  await contract.open(period);
  while ((await contract.claim(period, JSON.parse(proven))).kind !== "paid") await sleep(500);
  figures["a node's peak memory so far, MiB"] = Math.max(...nodes.map(peakMiBOf));
  figures["a command's peak memory, MiB"] = commandMiB;
  return figures;
}

/** @returns how long a question without a file takes to its result, in ms */
async function askAnother(clients: readonly NodeClient[]): Promise<number> {
  const [name, beganMs] = [`other-${crypto.randomUUID()}`, performance.now()];
  await Promise.all(clients.map((client) => client.ask(name, "1")));
  return performance.now() - beganMs;
}
