import { writeFileSync } from "node:fs";
import { Session } from "node:inspector";
import { BroadcastChannel, isMainThread, threadId } from "node:worker_threads";

// Loaded into each thread of a node or submitter before the product. One SIGUSR2 starts a CPU
// profile, and the next writes it. A worker thread's file has the thread's number in its name.

const named = process.env["BENCH_PROFILE_FILE"] ?? "";
const file = isMainThread ? named : named.replace(/(\.cpuprofile)?$/, `-thread-${threadId}$1`);
const session = new Session();
const toggles = new BroadcastChannel("profile");
let isOn = false;

function toggle(): void {
  isOn = !isOn;
  if (isOn) session.post("Profiler.start", () => writeFileSync(`${file}.started`, ""));
  else
    session.post("Profiler.stop", (_, { profile }) => {
      writeFileSync(file, JSON.stringify(profile));
      writeFileSync(`${file}.written`, "");
    });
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
