import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { loopbackServer, scratchFile, TEST_KEYSTORE } from "@quorate/testkit";
import { expect, test } from "vitest";

// The program itself, run until it ends: whatever it says on the way must hold no secret.

// Anvil's first account: public knowledge.
const ADDRESS = "0xf39fd6e51aad88f6f4ce6ab8827279cfffb92266";
const SETTINGS = {
  clusterId: "secrets",
  charter: `0x${"1c".repeat(32)}`,
  etcd: { hosts: ["http://127.0.0.1:1"] },
  postgres: { url: "postgres://localhost:1/none" },
  chain: {
    rpcUrls: ["http://127.0.0.1:1"],
    chainId: 31_337,
    contractAddress: `0x${"c0".repeat(20)}`,
  },
  log: { level: "debug" },
};

test.each([
  ["a good keystore, and nobody to connect to", "keystore", /no chain endpoint can be used/, 0],
  ["a remote signer that repeats what it was sent", "remote", /go away/, 1],
])("with %s a submitter shows no secret", async (_what, kind, says, exitCode) => {
  const { url } = await loopbackServer((request, response) => {
    const message = `go away, ${request.resume().headers.authorization}, from ${request.url}`;
    response.end(JSON.stringify({ jsonrpc: "2.0", id: 1, error: { code: -32_000, message } }));
  });
  const signer =
    kind === "keystore"
      ? { kind, file: "ks.json", passwordFile: "ks.password" }
      : { kind, url: `${url}/v1/s3cr3t-path`, address: ADDRESS, authorizationFile: "token" };
  const config = scratchFile("submitter.json");
  for (const [name, text] of Object.entries({
    "submitter.json": JSON.stringify({ ...SETTINGS, signer }),
    "ks.json": JSON.stringify(TEST_KEYSTORE.file),
    "tokens.json": "[]",
    "ks.password": TEST_KEYSTORE.password,
    token: "Bearer t0ken-of-the-signer",
  }))
    writeFileSync(join(dirname(config), name), text, { mode: 0o600 });
  const main = ["--conditions=@quorate/source", join(import.meta.dirname, "main.ts")];
  const run = promisify(execFile)(process.execPath, [...main, "--config", config], {
    timeout: 30_000,
  });
  // A submitter waits for an unreachable chain until it is stopped.
  for (const output of [run.child.stdout, run.child.stderr])
    output.on("data", (text) => {
      if (text.includes("waiting for a server") && !run.child.killed) run.child.kill("SIGTERM");
    });
  const { stdout, stderr } = await run.catch((failure) => failure);
  expect(run.child.exitCode).toBe(exitCode);
  expect(stdout + stderr).toMatch(says);
  expect(stdout + stderr).not.toMatch(new RegExp(TEST_KEYSTORE.key.slice(2, 14), "i"));
  expect(stdout + stderr).not.toMatch(/c0rrect|t0ken|s3cr3t/);
});
