import { chmod, mkdtemp, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { inspect } from "node:util";
import { parseEvmAddress, unwrap } from "@quorate/core";
import type { UnsignedTransaction } from "@quorate/ports";
import { TEST_KEYSTORE } from "@quorate/testkit";
import { afterAll, beforeAll, expect, test } from "vitest";
import { KeyError } from "./key-error.ts";
import { createLocalSigner } from "./local-signer.ts";
import { openSigner } from "./open-signer.ts";
import { createListLogger, systemClock } from "../testing/test-world.ts";

// Anvil's first account: public knowledge.
const KEY = "0xac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80";
const ADDRESS = unwrap(parseEvmAddress("0xf39fd6e51aad88f6f4ce6ab8827279cfffb92266"));
const transaction: UnsignedTransaction = {
  chainId: 31_337,
  nonce: 7n,
  to: ADDRESS,
  data: "0xdeadbeef",
  valueWei: 0n,
  gasLimit: 100_000n,
  fees: { maxFeePerGasWei: 30n, maxPriorityFeePerGasWei: 2n },
};
const dependencies = { clock: systemClock, logger: createListLogger() };

let directory = "";
beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), "quorate-signer-"));
  const secrets = {
    key: KEY,
    "ks.json": JSON.stringify(TEST_KEYSTORE.file),
    "ks.password": `${TEST_KEYSTORE.password}\n`,
    token: "Bearer t0ken\n",
  };
  for (const [name, text] of Object.entries(secrets)) {
    await writeFile(join(directory, name), text);
    await chmod(join(directory, name), 0o600);
  }
});
afterAll(() => rm(directory, { recursive: true }));

const at = (name: string): string => join(directory, name);

test.each([
  ["key file", () => ({ kind: "keyFile", file: at("key") }) as const],
  [
    "keystore",
    () => ({ kind: "keystore", file: at("ks.json"), passwordFile: at("ks.password") }) as const,
  ],
])("the key of a %s signs in memory", async (_what, source) => {
  const { signer, check } = await openSigner(source(), dependencies);
  await check();
  expect([signer.kind, signer.address]).toEqual(["local", ADDRESS]);
  expect(await signer.sign(transaction)).toEqual(
    await createLocalSigner({ privateKey: KEY }).sign(transaction),
  );
});

test("a key in another process is asked with the authorization of its file, and checked at start", async () => {
  const { raw } = await createLocalSigner({ privateKey: KEY }).sign(transaction);
  const seen: (string | undefined)[] = [];
  const server = createServer((request, response) => {
    seen.push(request.headers.authorization);
    let body = "";
    request.setEncoding("utf8").on("data", (chunk: string) => {
      body += chunk;
    });
    request.on("end", () => {
      const { id, method } = JSON.parse(body) as { id: number; method: string };
      const result =
        method === "eth_accounts" ? [ADDRESS] : `0x${Buffer.from(raw).toString("hex")}`;
      response.end(JSON.stringify({ jsonrpc: "2.0", id, result }));
    });
  });
  await new Promise<void>((resolve) => {
    server.listen(0, "127.0.0.1", resolve);
  });
  try {
    const address = server.address();
    if (address === null || typeof address === "string") throw new Error("no port");
    const { signer, check } = await openSigner(
      {
        kind: "remote",
        url: `http://127.0.0.1:${address.port}`,
        address: ADDRESS,
        timeoutMs: 5_000,
        authorizationFile: at("token"),
      },
      dependencies,
    );
    expect(seen).toEqual([]);
    await check();
    expect([signer.kind, signer.address]).toEqual(["remote", ADDRESS]);
    expect((await signer.sign(transaction)).raw).toEqual(raw);
    expect(seen).toEqual(["Bearer t0ken", "Bearer t0ken"]);
  } finally {
    server.closeAllConnections();
    server.close();
  }
});

test("an authorization file that others may read is refused", async () => {
  const exposed = join(directory, "exposed");
  await writeFile(exposed, "Bearer t0ken");
  await chmod(exposed, 0o644);
  const remote = {
    kind: "remote",
    url: "http://127.0.0.1:1",
    address: ADDRESS,
    timeoutMs: 100,
    authorizationFile: exposed,
  } as const;
  await expect(openSigner(remote, dependencies)).rejects.toMatchObject({
    code: "KEY_FILE_EXPOSED",
  });
});

test.each([
  ["a wrong password", "ks.json", "token"],
  ["a key where a keystore should be", "key", "token"],
  ["a keystore where a key should be", "ks.json", null],
])("%s is refused without showing it", async (_what, file, password) => {
  const source =
    password === null
      ? ({ kind: "keyFile", file: at(file) } as const)
      : ({ kind: "keystore", file: at(file), passwordFile: at(password) } as const);
  const error: unknown = await openSigner(source, dependencies).catch((thrown: unknown) => thrown);
  expect(error).toBeInstanceOf(KeyError);
  for (const secret of [KEY.slice(2, 14), TEST_KEYSTORE.password, "t0ken"])
    expect(inspect(error, { depth: 10 })).not.toContain(secret);
});
