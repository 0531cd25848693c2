import { generateKeyPairSync, sign, verify } from "node:crypto";
import { cpus } from "node:os";

/** The machine a figure comes from. Figures of other machines compare by the time of one Ed25519 verification. */
export function measureMachine() {
  const { publicKey, privateKey } = generateKeyPairSync("ed25519");
  const message = Buffer.alloc(160, 7);
  const signature = sign(null, message, privateKey);
  const micros = (times: number) => {
    const [startedMs, before] = [performance.now(), process.cpuUsage()];
    for (let i = 0; i < times; i++) verify(null, message, publicKey, signature);
    const { user, system } = process.cpuUsage(before);
    return {
      verifyMicros: Math.round(((performance.now() - startedMs) * 1_000) / times),
      /** The same in CPU time, which does not grow while other processes have the core. */
      verifyCpuMicros: Math.round((user + system) / times),
    };
  };
  micros(1_000);
  const model = cpus()[0]?.model ?? "unknown";
  return { ...micros(5_000), cpus: cpus().length, model, node: process.version };
}
