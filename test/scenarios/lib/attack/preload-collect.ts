// Loaded into a node before the product. On SIGUSR2 it collects all garbage, and writes the bytes
// that the heap still holds beside the configuration file, which is the node's last argument.

import { writeFileSync } from "node:fs";
import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

process.on("SIGUSR2", () => {
  setFlagsFromString("--expose-gc");
  runInNewContext("gc")();
  writeFileSync(`${process.argv.at(-1)}.heap`, String(getHeapStatistics().used_heap_size));
});
