import { renameSync, writeFileSync } from "node:fs";
import { findPackageJSON } from "node:module";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { prng } from "../../../../packages/testkit/src/prng.ts";

// Loaded into one node's process before anything else (node --import): of the gossip messages that arrive there, each copy is
// dropped with a probability, before the program sees anything of it. The peer that sent it believes it was delivered.

const probability = Number(process.env["CHAOS_LOSS"] ?? 0);
const countFile = process.env["CHAOS_LOSS_COUNT"];
const random = prng(Number(process.env["CHAOS_LOSS_SEED"] ?? 1));
if (!(probability >= 0 && probability < 1)) throw new Error("CHAOS_LOSS must be from 0 to 1");

// The class itself is not exported: it is in the module beside the package's entry, and is the very one that the program uses.
const manifest = findPackageJSON(
  "@chainsafe/libp2p-gossipsub",
  import.meta.resolve("@quorate/node/network"),
);
if (manifest === undefined) throw new Error("GossipSub is not installed");
const file = pathToFileURL(join(dirname(manifest), "dist", "src", "gossipsub.js"));
const prototype = (await import(file.href)).GossipSub?.prototype;
const handle = prototype?.handleReceivedMessage;
if (typeof handle !== "function")
  throw new Error("GossipSub has no handleReceivedMessage any more: nothing can be lost here");

let arrived = 0;
let lost = 0;
prototype.handleReceivedMessage = async function lossy(this: object, ...message: unknown[]) {
  arrived++;
  if (random.next() >= probability) await handle.apply(this, message);
  else lost++;
};

const timer = setInterval(() => {
  if (countFile === undefined) return;
  // Renamed into its place: whoever reads it meanwhile sees all of it.
  writeFileSync(`${countFile}.new`, JSON.stringify({ arrived, lost }));
  renameSync(`${countFile}.new`, countFile);
}, 500);
timer.unref();
process.stderr.write(`chaos: this process loses ${probability * 100} % of gossip messages\n`);
