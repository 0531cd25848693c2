import { writeFileSync } from "node:fs";
import { Session } from "node:inspector";

// Loaded into a node before the product. One SIGUSR2 starts a CPU profile, and the next writes it.

const file = process.env["BENCH_PROFILE_FILE"] ?? "";
const session = new Session();
let isOn = false;

session.connect();
session.post("Profiler.enable");
process.on("SIGUSR2", () => {
  isOn = !isOn;
  if (isOn) session.post("Profiler.start", () => writeFileSync(`${file}.started`, ""));
  else
    session.post("Profiler.stop", (_, { profile }) => {
      writeFileSync(file, JSON.stringify(profile));
      writeFileSync(`${file}.written`, "");
    });
});
