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
