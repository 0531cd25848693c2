import assert from "node:assert";
import { generateKeyPairSync, sign, verify } from "node:crypto";
import { cpus } from "node:os";

const { publicKey, privateKey } = generateKeyPairSync("ed25519");
const message = Buffer.alloc(160, 7);
const signature = sign(null, message, privateKey);

function timeVerifications(times: number) {
  const [startedMs, before] = [performance.now(), process.threadCpuUsage()];
  for (let i = 0; i < times; i++) verify(null, message, publicKey, signature);
  const { user, system } = process.threadCpuUsage(before);
  return {
    verifyMicros: Math.round(((performance.now() - startedMs) * 1_000) / times),
    /** The same in CPU time, which does not grow while other processes have the core. */
    verifyCpuMicros: Math.round((user + system) / times),
  };
}

/** The machine a figure comes from. Figures of other machines compare by the time of one Ed25519 verification. */
export function measureMachine() {
  timeVerifications(1_000);
  const model = cpus()[0]?.model ?? "unknown";
  return { ...timeVerifications(5_000), cpus: cpus().length, model, node: process.version };
}

/**
 * The CPU time of one read from 16 MiB at random, in ns. A verification fits the core's own cache, and a cluster does not.
 * Neighbours that fill the shared cache show only here.
 */
export function measureMemoryRead(): number {
  const [lines, stride, reads] = [2 ** 18, 16, 1_000_000];
  const next = new Int32Array(lines * stride);
  // A linear congruential generator of full period: one cycle through all cache lines.
  for (let i = 0; i < lines; i++)
    next[i * stride] = ((i * 1_664_525 + 1_013_904_223) % lines) * stride;
  const before = process.threadCpuUsage();
  let at = 0;
  for (let i = 0; i < reads; i++) at = next[at] ?? 0;
  const { user, system } = process.threadCpuUsage(before);
  assert(at % stride === 0);
  return Math.round((1_000 * (user + system)) / reads);
}

/**
 * Times verifications during a measurement, with 0.5 % of a core. A shared machine changes its speed within seconds.
 * @returns ends it, and gives their mean CPU time in µs
 */
export function sampleYardstick(): () => number {
  const samples: number[] = [];
  const sample = () => samples.push(timeVerifications(25).verifyCpuMicros);
  const timer = setInterval(sample, 1_000).unref();
  return () => {
    clearInterval(timer);
    sample();
    return Math.round(samples.reduce((a, b) => a + b) / samples.length);
  };
}
