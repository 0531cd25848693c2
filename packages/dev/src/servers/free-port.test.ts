import { createServer } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { freePort } from "./free-port.ts";
import { squat } from "./testing/scratch.ts";

test("no port is given out twice, one after another or side by side", async () => {
  const ports = await Promise.all(Array.from({ length: 100 }, () => freePort()));
  for (let index = 0; index < 400; index++) ports.push(await freePort());
  expect(new Set(ports).size).toBe(500);
});

test("a port given out can be listened on and lies below the ephemeral range", async () => {
  const port = await freePort();
  expect(port).toBeLessThan(32_768);
  await squat(port);
});

test("an aborted search does not answer", async () => {
  await expect(freePort({ signal: AbortSignal.abort(new Error("no")) })).rejects.toThrow("no");
});

test.runIf(process.platform === "linux")(
  "ports that another process has leased are passed over",
  async () => {
    const blockOf = (port: number) => Math.floor(port / 16);
    const next = blockOf(await freePort()) + 1;
    // If this fails, a real process has the lease.
    const other = createServer()
      .on("error", () => {})
      .listen(`\0quorate/ports/${next}`);
    onTestFinished(() => void other.close());
    const ports = await Promise.all(Array.from({ length: 40 }, () => freePort()));
    expect(ports.map(blockOf)).not.toContain(next);
  },
);
