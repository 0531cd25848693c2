import { chmod, mkdtemp, rm, writeFile } from "node:fs/promises";
import { createServer, type Server } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { isRecord, type ResultItem } from "@quorate/core";
import type { UnsignedTransaction } from "@quorate/ports";
import { memoryLogger, realClock, txIdOf, valueOf } from "@quorate/testkit";
import { onTestFinished } from "vitest";

import { toEvmAddress } from "../rpc/hex.ts";
import { createLocalSigner } from "../signer/local-signer.ts";

// What this package's tests share. Nothing of it is exported from the package.

export const systemClock = realClock;

/** A logger that shows each line as JSON. */
export function createListLogger() {
  const logger = memoryLogger();
  return {
    ...logger,
    get lines(): string[] {
      return logger.records.map(({ fields, ...line }) => JSON.stringify({ ...line, ...fields }));
    },
  };
}

/** Makes a function that gives the error of this class with which some work fails. */
export const failureAs =
  <E extends Error>(kind: abstract new (...parameters: never[]) => E) =>
  async (work: Promise<unknown> | (() => unknown)): Promise<E> => {
    const running = typeof work === "function" ? Promise.resolve().then(work) : work;
    const error = await running.catch((thrown: unknown) => thrown);
    if (!(error instanceof kind)) throw new Error(`expected a ${kind.name}, got ${String(error)}`);
    return error;
  };

/** A file that lasts until the test ends. @returns its path */
export async function secretFile(text: string, mode = 0o600): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), "quorate-secret-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const path = join(directory, "file");
  await writeFile(path, text);
  await chmod(path, mode);
  return path;
}

/** An item to record. */
export function item(txId: string, value: bigint): ResultItem {
  return { txId: txIdOf(txId), value: valueOf(value) };
}

/** `count` items with ids that start with `prefix`. */
export function items(prefix: string, count: number): readonly ResultItem[] {
  return Array.from({ length: count }, (_, index) => item(`${prefix}-${index}`, BigInt(index)));
}

// Anvil's first account: public knowledge.
export const KEY = "0xac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80";
export const ADDRESS = toEvmAddress("0xf39fd6e51aad88f6f4ce6ab8827279cfffb92266");

export const transaction: UnsignedTransaction = {
  chainId: 31_337,
  nonce: 7n,
  to: toEvmAddress("0x00000000000000000000000000000000000000AA"),
  data: "0xdeadbeef",
  valueWei: 5n,
  gasLimit: 100_000n,
  fees: { maxFeePerGasWei: 30n, maxPriorityFeePerGasWei: 2n },
};

/** A signed transaction that offers a tip. */
export function rawTransaction(tipWei: bigint) {
  const fees = { maxFeePerGasWei: 2n * tipWei, maxPriorityFeePerGasWei: tipWei };
  return createLocalSigner({ privateKey: KEY }).sign({ ...transaction, fees });
}

/** Sends one JSON-RPC request, past all code under test. Throws on an error answer. */
export async function rpc(url: string, method: string, ...params: unknown[]): Promise<unknown> {
  const response = await fetch(url, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ jsonrpc: "2.0", id: 1, method, params }),
  });
  const body: unknown = await response.json();
  if (!isRecord(body) || !("result" in body)) {
    throw new Error(`${method} failed: ${JSON.stringify(body)}`);
  }
  return body["result"];
}

/** What a scripted endpoint does with one request. */
export type Scripted =
  | { readonly result: unknown }
  | { readonly error: { readonly code: number; readonly message: string; readonly data?: unknown } }
  | { readonly status: number; readonly text: string; readonly location?: string }
  | { readonly hang: true };

export interface ScriptedRpc {
  readonly url: string;
  /** Every request so far. */
  readonly seen: {
    readonly method: string;
    readonly params: readonly unknown[];
    readonly authorization: string | undefined;
  }[];
  close(): Promise<void>;
}

/** An HTTP endpoint that answers what a test wants: the lying and failing endpoints that no real node can play. It closes when the test ends. */
export async function startScriptedRpc(
  answer: (method: string, params: readonly unknown[]) => Scripted | Promise<Scripted>,
): Promise<ScriptedRpc> {
  const seen: ScriptedRpc["seen"] = [];
  const server: Server = createServer((request, response) => {
    const chunks: Buffer[] = [];
    request.on("data", (chunk: Buffer) => chunks.push(chunk));
    request.on("end", () => {
      void (async () => {
        const body: unknown = JSON.parse(Buffer.concat(chunks).toString("utf8"));
        if (!isRecord(body) || !Array.isArray(body["params"])) throw new Error("bad request");
        const method = String(body["method"]);
        seen.push({ method, params: body["params"], authorization: request.headers.authorization });
        const scripted = await answer(method, body["params"]);
        if ("hang" in scripted) return;
        if ("status" in scripted) {
          const { status, text, location } = scripted;
          response.writeHead(status, location === undefined ? {} : { location }).end(text);
          return;
        }
        response
          .writeHead(200, { "content-type": "application/json" })
          .end(JSON.stringify({ jsonrpc: "2.0", id: body["id"], ...scripted }));
      })();
    });
  });
  await new Promise<void>((resolve) => {
    server.listen(0, "127.0.0.1", resolve);
  });
  const address = server.address();
  if (address === null || typeof address === "string") throw new Error("no port");
  const close = (): Promise<void> =>
    new Promise((resolve) => {
      server.close(() => resolve());
      server.closeAllConnections();
    });
  onTestFinished(close);
  return { url: `http://127.0.0.1:${address.port}`, seen, close };
}
