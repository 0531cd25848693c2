import { writeFileSync } from "node:fs";
import { Session } from "node:inspector";
import { BroadcastChannel, isMainThread, threadId } from "node:worker_threads";

// Loaded into each thread of a node or submitter before the product. One SIGUSR2 starts a CPU
// profile, and the next writes it. A worker thread's file has the thread's number in its name.
// With BENCH_PROFILE_HEAP, a `.heapprofile` beside it samples all that was allocated meanwhile.

const named = process.env["BENCH_PROFILE_FILE"] ?? "";
const file = isMainThread ? named : named.replace(/(\.cpuprofile)?$/, `-thread-${threadId}$1`);
const session = new Session();
const toggles = new BroadcastChannel("profile");
const withHeap = Boolean(process.env["BENCH_PROFILE_HEAP"]);
const ALL_ALLOCATIONS = {
  samplingInterval: 262_144,
  includeObjectsCollectedByMajorGC: true,
  includeObjectsCollectedByMinorGC: true,
};
let isOn = false;
let startMicros = 0;

function threadMicros(): number {
  const { user, system } = process.threadCpuUsage();
  return user + system;
}

function toggle(): void {
  isOn = !isOn;
  if (isOn) start();
  else stop();
}

function start(): void {
  if (withHeap) session.post("HeapProfiler.startSampling", ALL_ALLOCATIONS);
  session.post("Profiler.start", () => writeFileSync(`${file}.started`, ""));
  startMicros = threadMicros();
}

function stop(): void {
  const cpuMicros = threadMicros() - startMicros;
  session.post("Profiler.stop", (_, { profile }) => {
    writeFileSync(file, JSON.stringify({ ...profile, cpuMicros }));
  });
  if (withHeap)
    session.post("HeapProfiler.stopSampling", (_, { profile }) => {
      writeFileSync(file.replace(/cpuprofile$/, "heapprofile"), JSON.stringify(profile));
    });
  writeFileSync(`${file}.written`, "");
}

session.connect();
session.post("Profiler.enable");
// Only the main thread receives signals.
toggles.addEventListener("message", toggle);
toggles.unref();
process.on("SIGUSR2", () => {
  toggles.postMessage("toggle");
  toggle();
});
