import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { doctorAction } from "../commands/doctor-action.ts";
import { recordingTerminal } from "../testing/test-terminal.ts";
import type { Diagnosis } from "./check.ts";

const AWAY = "127.0.0.1:9";

let directory = "";
let provider: Server;
let host = "";

beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), "quorate-doctor-"));
  provider = createServer((_request, response) => response.writeHead(401).end("{}"));
  await new Promise<void>((resolve) => void provider.listen(0, "127.0.0.1", resolve));
  const address = provider.address();
  host = `127.0.0.1:${typeof address === "object" ? address?.port : 0}`;
});
afterEach(() => {
  provider.close();
  rmSync(directory, { recursive: true });
});

async function doctor(file: string): Promise<readonly string[]> {
  const terminal = recordingTerminal();
  const options = { config: join(directory, file), set: [], json: true } as const;
  expect(await doctorAction(options, terminal)).toBe(1);
  const { checks }: Diagnosis = JSON.parse(terminal.stdout());
  return checks.map(({ name, level, detail }) => `${level} ${name}: ${detail}`);
}

test("servers are looked at although the contract's address is missing", async () => {
  const settings = {
    etcd: { hosts: [`http://${AWAY}`] },
    postgres: { url: `postgres://quorate@${AWAY}/quorate` },
    chain: { rpcUrls: [`http://${host}/s3cret-key`], chainId: 1 },
  };
  writeFileSync(join(directory, "submitter.json"), JSON.stringify(settings));
  const told = await doctor("submitter.json");
  expect(told).toContainEqual(
    expect.stringMatching(/^fail config: chain\.contractAddress: is missing/),
  );
  expect(told.slice(-3)).toEqual([
    expect.stringMatching(/^fail etcd: no endpoint answers: 127\.0\.0\.1:9 \(/),
    expect.stringMatching(/^fail postgres: PostgreSQL at 127\.0\.0\.1:9: .*ECONNREFUSED/),
    `fail rpc ${host}: ${host}: it refuses the key in this URL (HTTP 401)`,
  ]);
});

test("a file that is not there is the only thing that is told", async () => {
  expect(await doctor("nowhere.json")).toEqual([
    "fail config: (file): can't be read: there is no such file",
  ]);
});
