import { renameSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { LocalNode } from "@quorate/dev/cluster";
import { createQuestionFile, questionsPathOf } from "@quorate/platform/journals";
import type { Cluster } from "../cluster/cluster.ts";
import { quantile } from "../load/quantile.ts";
import { within } from "../within.ts";
import { type Part, rounded, table } from "./part.ts";
import { cpuMsOf } from "./usage.ts";

const GOAL_TIMES = 2;
const STARTS = 5;
/** Requests of each kind after each start. */
const REQUESTS = 20;
/** Stays below the rate limit of the list. */
const PAUSE_MS = 12;
const SETTLE_MS = 60_000;
const WRITTEN_AT_ONCE = 50_000;
/** The file that the others are compared with has enough questions for a page. */
const FEW = 100;
const HASH = 2n ** 256n - 1n;

const nameOf = (number: number): string => `order-${String(number).padStart(15, "0")}`;

type Times = Record<string, number[]>;

/** One file of questions, and the times in ms that a node took with it. */
interface Trial {
  readonly label: string;
  readonly count: number;
  readonly path: string;
  readonly bytes: number;
  /** A start, and the requests that follow it at once. */
  readonly early: Times;
  /** The requests after the node has finished the work of its start. */
  readonly settled: Times;
}

export const manyQuestions: Part = {
  name: "many-questions",
  question: "Does a node with many finished or waiting questions start and answer as fast?",
  measure: async (context, { ids: [finished = 1_000_000, waiting = 20_000] = [] }) => {
    const { signal, say } = context;
    const size = { trustees: 3, threshold: 3, valueBits: 256 } as const;
    const cluster = await context.cluster({ ...size, stepsDirectory: null });
    const [node] = cluster.nodes;
    await node.stop({ signal });
    const path = questionsPathOf(join(dirname(node.configFile), "votes.journal"));
    const prepare = async (count: number, state: "finished" | "waiting"): Promise<Trial> => {
      const label = `${count} ${state}`;
      say(`writing ${label} questions`);
      const own = `${path}.${count}-${state}`;
      await fill(cluster, own, count, state);
      return { label, count, path: own, bytes: statSync(own).size, early: {}, settled: {} };
    };
    const few = await prepare(FEW, "finished");
    const old = await prepare(finished, "finished");
    const open = await prepare(waiting, "waiting");
    // The waiting questions come last, because the peers keep their pre-votes.
    const turns = [
      ...Array.from({ length: STARTS }, () => [few, old]).flat(),
      ...Array.from({ length: STARTS }, () => open),
    ];
    for (const [turn, trial] of turns.entries()) {
      move(trial.path, path);
      await time(trial.early, "start", () => start(node, signal));
      await timeRequests(node, trial.count, trial.early, `early-${turn}`);
      if (turn === turns.lastIndexOf(trial)) {
        await settle(node, signal);
        await timeRequests(node, trial.count, trial.settled, `settled-${turn}`);
        if (trial === open) await expectPending(cluster.nodes[1], waiting, signal);
      }
      await node.stop({ signal });
      move(path, trial.path);
    }

    const [early, settled] = (["early", "settled"] as const).map((phase) =>
      [few, old, open].map((trial) => rowOf(trial.label, trial[phase], few[phase])),
    );
    const bytes = {
      finished: rounded(old.bytes / finished),
      waiting: rounded(open.bytes / waiting),
    };
    return {
      figures: { manyQuestions: { early, settled, bytes } },
      lines: [
        `Medians of ${STARTS} starts, and of the first ${REQUESTS} requests of each kind after each:`,
        ...table(early),
        "",
        `Medians of ${REQUESTS} requests, once the node is idle:`,
        ...table(settled),
        "",
        `The goal is a ratio of at most ${GOAL_TIMES}.`,
        `A finished question takes ${bytes.finished} bytes, and a waiting one ${bytes.waiting}, with a name of 21 characters and a hash as its value.`,
        "The questions are written straight into the file, so feed, tally and contract lack the finished ones.",
      ],
    };
  },
};

function move(from: string, to: string): void {
  for (const part of ["", ".synced"]) renameSync(from + part, to + part);
}

function rowOf(label: string, times: Times, usual: Times) {
  const medians = Object.keys(times).map((what) => ({
    what,
    ms: quantile(times[what], 0.5),
    usualMs: quantile(usual[what], 0.5),
  }));
  return {
    questions: label,
    ...Object.fromEntries(medians.map(({ what, ms }) => [`${what}, ms`, ms])),
    "largest ratio": Math.max(...medians.map(({ ms, usualMs }) => ms / usualMs)),
  };
}

async function fill({ set }: Cluster, path: string, count: number, state: string): Promise<void> {
  const file = createQuestionFile(path, { cluster: set.fingerprint });
  await file.open();
  const nowMs = Date.now();
  const question = {
    value: HASH,
    correctedOn: 0,
    attempt: 1,
    isReady: false,
    earlyVote: null,
    earlierVoters: [],
    pausedAtMs: null,
    returned: [],
    dissent: [],
    confirmed: [],
    outliers: [],
    isOldDispute: false,
    stopped: null,
    result: state === "finished" ? { attempt: 1, value: HASH } : null,
    secondRecord: null,
    askedAtMs: nowMs,
    expiresAtMs: nowMs + 86_400_000,
    changedAtMs: nowMs,
  };
  for (let first = 0; first < count; first += WRITTEN_AT_ONCE) {
    const length = Math.min(WRITTEN_AT_ONCE, count - first);
    const questions = Array.from({ length }, (_, i) => ({ ...question, name: nameOf(first + i) }));
    file.write({ questions });
  }
  await file.close();
}

async function time(times: Times, what: string, work: () => Promise<void>): Promise<void> {
  const beganMs = performance.now();
  await work();
  (times[what] ??= []).push(performance.now() - beganMs);
}

/** Starts the node, and waits for its first answer about a question. */
async function start(node: LocalNode, signal: AbortSignal): Promise<void> {
  await node.start({ signal });
  const answers = async (): Promise<boolean> => (await call(node, `questions/${nameOf(0)}`)).ok;
  if (!(await within(60_000, answers, { pollMs: PAUSE_MS, signal })))
    throw new Error("the node does not answer for its questions");
}

/** A peer must have heard of the waiting questions, or the node has not done the work of a start. */
async function expectPending(peer: LocalNode, count: number, signal: AbortSignal): Promise<void> {
  const hasAll = async (): Promise<boolean> =>
    (await (await call(peer, "pending?limit=1")).json()).total >= count;
  if (!(await within(SETTLE_MS, hasAll, { pollMs: 1_000, signal })))
    throw new Error("the node has not shared its waiting questions");
}

/** Waits until the node has used under a tenth of a core for a second. */
async function settle(node: LocalNode, signal: AbortSignal): Promise<void> {
  const isIdle = async (): Promise<boolean> => {
    const beforeMs = cpuMsOf(node);
    await sleep(1_000, null, { signal });
    return cpuMsOf(node) - beforeMs < 100;
  };
  if (!(await within(SETTLE_MS, isIdle, { pollMs: 1, signal })))
    throw new Error("the node does not become idle");
}

async function timeRequests(node: LocalNode, count: number, times: Times, prefix: string) {
  const request = (what: string, path: string, body?: object): Promise<void> =>
    time(times, what, async () => {
      const response = await call(node, path, body);
      const text = await response.text();
      if (!response.ok) throw new Error(`${path} was refused: ${text}`);
    });
  for (let i = 0; i < REQUESTS; i++) {
    const name = nameOf(Math.floor((i * (count - FEW)) / REQUESTS));
    await request("read", `questions/${name}`);
    await request("page", `questions?limit=${FEW - 1}&after=${name}`);
    await request("status", "status");
    await request("ask", `questions/${prefix}-${i}`, { value: "7" });
    await sleep(PAUSE_MS);
  }
}

function call({ url, token }: LocalNode, path: string, body?: object): Promise<Response> {
  const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" };
  const put = body && { method: "PUT", body: JSON.stringify(body) };
  return fetch(`${url}/v1/${path}`, { headers, ...put });
}
