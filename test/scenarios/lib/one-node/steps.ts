import { existsSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { sum } from "../bench/usage.ts";
import { within } from "../within.ts";

/** What one vote costs in a step. */
interface StepCost {
  readonly step: string;
  micros: number;
  bytes: number;
}

export interface ThreadCost {
  readonly name: string;
  readonly all: StepCost;
  /** The costliest first. */
  readonly steps: readonly StepCost[];
}

const WRITE_MS_MAX = 120_000;

/** Waits for the profiles of one ordering mode, and divides each thread's costs by the votes. */
export async function readThreads(directory: string, order: string, votes: number) {
  const files = readdirSync(directory)
    .filter((name) => name.startsWith(order) && name.endsWith(".started"))
    .map((name) => name.replace(/\.cpuprofile\.started$/, ""));
  const threads: ThreadCost[] = [];
  for (const name of files) {
    const file = join(directory, name);
    if (!(await within(WRITE_MS_MAX, () => existsSync(`${file}.cpuprofile.written`))))
      throw new Error(`${name} has written no profile`);
    const read = (kind: string) => JSON.parse(readFileSync(`${file}.${kind}`, "utf8"));
    threads.push({ name, ...costsOf(read("cpuprofile"), read("heapprofile"), votes) });
    for (const mark of ["started", "written"]) rmSync(`${file}.cpuprofile.${mark}`);
  }
  return threads;
}

function costsOf(cpu, heap, votes: number): Omit<ThreadCost, "name"> {
  const costs = new Map<string, StepCost>();
  const costOf = (step: string): StepCost =>
    costs.get(step) ?? costs.set(step, { step, micros: 0, bytes: 0 }).get(step);

  const byId = new Map(cpu.nodes.map((node) => [node.id, node]));
  const busy = cpu.nodes.filter(({ callFrame }) => callFrame.functionName !== "(idle)");
  // Samples count time on the clock, so they only divide up the thread's CPU time.
  const microsPerHit = cpu.cpuMicros / sum(busy.map(({ hitCount }) => hitCount)) / votes;
  const addTime = ({ callFrame, hitCount, children = [] }, outer: Step): void => {
    if (callFrame.functionName === "(idle)") return;
    const step = stepOf(callFrame, outer);
    costOf(step.name).micros += hitCount * microsPerHit;
    for (const id of children) addTime(byId.get(id), step);
  };
  const addBytes = ({ callFrame, selfSize, children }, outer: Step): void => {
    const step = stepOf(callFrame, outer);
    costOf(step.name).bytes += selfSize / votes;
    for (const child of children) addBytes(child, step);
  };
  addTime(cpu.nodes[0], NODE);
  addBytes(heap.head, NODE);

  const steps = [...costs.values()].sort((a, b) => b.micros - a.micros);
  const totalOf = (key: "micros" | "bytes"): number => sum(steps.map((one) => one[key]));
  return { all: { step: "all", micros: totalOf("micros"), bytes: totalOf("bytes") }, steps };
}

/** A call belongs to its caller's step, unless its own rank is at least as high. */
interface Step {
  readonly name: string;
  readonly rank: number;
}

const NODE: Step = { name: "Node.js", rank: 0 };

function stepOf({ url, functionName }, outer: Step): Step {
  if (functionName === "(garbage collector)") return { name: "garbage collection", rank: 1 };
  const [, library] = /.*\/node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(url) ?? [];
  if (library !== undefined) return outer.rank === 0 ? { name: library, rank: 1 } : outer;
  const [, name, folder] = /\/packages\/([^/]+)\/src(.*)\/[^/]+$/.exec(url) ?? [];
  if (name === undefined) return outer;
  const rank = name === "core" || name === "platform" ? 2 : 3;
  return rank === 3 || rank > outer.rank ? { name: `${name}${folder}`, rank } : outer;
}
