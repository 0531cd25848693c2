import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { threadId } from "node:worker_threads";

// Loaded into each thread before the product. It counts the hashes of core, which all end in
// hash-wasm's `Hash_Final`. It is no TypeScript, because stripping types would add to the process's memory.

const WRITE_MS = 250;
const file = join(process.env.BENCH_HASHES_DIRECTORY, `${process.pid}-${threadId}`);
const instantiate = WebAssembly.instantiate.bind(WebAssembly);
let hashes = 0;

WebAssembly.instantiate = async (...args) => {
  const instance = await instantiate(...args);
  const finish = instance.exports?.Hash_Final;
  if (finish === undefined) return instance;
  const counted = (padding) => {
    hashes++;
    return finish(padding);
  };
  return { exports: { ...instance.exports, Hash_Final: counted } };
};

// Overwritten in place, so that a reader never finds it empty.
writeFileSync(file, "0");
setInterval(() => writeFileSync(file, `${hashes}`, { flag: "r+" }), WRITE_MS).unref();
