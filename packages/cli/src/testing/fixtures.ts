import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo, Server } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { text } from "node:stream/consumers";
import { parseClusterId, unwrap } from "@quorate/core";
import { appCommand } from "@quorate/dev/apps";
import type { LocalServers, StartClusterParameters } from "@quorate/dev/cluster";
import { stopAll } from "@quorate/dev/servers";
import { afterAll, beforeAll, beforeEach, expect, onTestFinished } from "vitest";
import type { DoctorCheck } from "../doctor/check.ts";
import { run } from "../program.ts";
import { recordingTerminal } from "./test-terminal.ts";

/** Runs one command line in this process. */
export async function quorate(...argv: readonly string[]) {
  const terminal = recordingTerminal();
  const code = await run(argv, terminal);
  return { code, stdout: terminal.stdout(), stderr: terminal.stderr() };
}

/** The same; all that it says. */
export async function saidBy(...argv: readonly string[]): Promise<string> {
  const { stdout, stderr } = await quorate(...argv);
  return `${stdout}\n${stderr}`;
}

/** The same, and it must succeed. @returns its stdout */
export async function done(...argv: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await quorate(...argv);
  expect(code, stderr).toBe(0);
  return stdout;
}

/** Matches the end of a command that says only why it failed. */
export const failure = (code: 1 | 2, said: string) => ({
  code,
  stdout: "",
  stderr: expect.stringContaining(said),
});

/** A doctor's check as one line to match. */
export const lineOf = ({ name, level, detail, advice }: DoctorCheck): string =>
  `${level} ${name}: ${detail} → ${advice}`;

export const readJson = (file: string) => JSON.parse(readFileSync(file, "utf8"));

/** What starts the command as a process, before its own words. */
export const quorateProgram = () => [process.execPath, ...appCommand("@quorate/cli")];

/** Runs a program to its end. */
export async function runProcess([program = "", ...args]: readonly string[], cwd?: string) {
  const child = spawn(program, args, { cwd, stdio: ["ignore", "pipe", "pipe"] });
  const [stdout, stderr] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, "close"),
  ]);
  return { code: child.exitCode, stdout, stderr };
}

/** A directory for the file's tests, or for each. @returns the path of something in it */
export function useScratch(scope: "file" | "test" = "file") {
  let directory = "";
  const make = () => {
    directory = mkdtempSync(join(tmpdir(), "quorate-cli-"));
    return () => rmSync(directory, { recursive: true, force: true });
  };
  if (scope === "file") beforeAll(make);
  else beforeEach(make);
  return (...path: readonly string[]): string => join(directory, ...path);
}

/** @returns its host and port */
export async function listen(server: Server): Promise<string> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** An HTTP server until the test ends. @returns its URL */
export async function serve(answer: RequestListener): Promise<string> {
  const server = createServer(answer);
  onTestFinished(() => server.close().closeAllConnections());
  return `http://${await listen(server)}`;
}

/** A JSON-RPC endpoint until the test ends. @returns its host and port */
export async function serveRpc(resultOf: (method: string, params: string[]) => unknown) {
  const url = await serve(async (request, response) => {
    const { id, method, params } = JSON.parse(await text(request));
    response.end(JSON.stringify({ jsonrpc: "2.0", id, result: resultOf(method, params) }));
  });
  return new URL(url).host;
}

/** Real servers and a cluster for a file's tests; the command finds its tokens. Await it at the file's top. */
export async function startWorld(
  parameters: (
    servers: LocalServers,
  ) => Omit<StartClusterParameters, "servers" | "directory" | "clusterId">,
) {
  const { startCluster, startLocalServers } = await import("@quorate/dev/cluster");
  const scratch = mkdtempSync(join(tmpdir(), "quorate-cli-"));
  const servers = await startLocalServers({ directory: join(scratch, "servers"), etcdMembers: 1 });
  const [directory, clusterId] = [join(scratch, "cluster"), unwrap(parseClusterId("test"))];
  const cluster = await startCluster({ servers, directory, clusterId, ...parameters(servers) });
  process.env["QUORATE_CLUSTER_DIR"] = directory;
  afterAll(async () => {
    await cluster.stop();
    await stopAll();
    for (const path of [scratch, dirname(servers.postgres.databaseDir)])
      rmSync(path, { recursive: true, force: true });
  });
  const node = (number: number) => cluster.nodes[number - 1] ?? expect.fail("no such node");
  return { scratch, servers, cluster, node };
}
