import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { createServer as createHttpServer } from "node:http";
import { type AddressInfo, createServer, type Server, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createServer as createTlsServer, TLSSocket } from "node:tls";
import { openAuthority } from "@quorate/devkit";
import { afterAll, beforeAll, expect, test } from "vitest";
import { quorate } from "../testing/fixtures.ts";
import type { DoctorCheck } from "./check.ts";

// What operators meet and must change something about; servers are as much of one as shows it.

const SECRET = "s3cret";
const AWAY = "127.0.0.1:9";

const servers: Server[] = [];
let directory: string;
let places: Record<"TLS" | "POSTGRES_TLS" | "POOLER" | "OLD_CHAIN", string>;

async function listen(server: Server): Promise<string> {
  servers.push(server);
  await new Promise<void>((resolve) => void server.listen(0, "127.0.0.1", resolve));
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), "quorate-situations-"));
  const authority = await openAuthority(directory);
  const { certFile, keyFile } = await authority.issue("server", { hosts: ["127.0.0.1"] });
  const own = { cert: await readFile(certFile), key: await readFile(keyFile) };
  places = {
    TLS: await listen(createTlsServer(own)),
    POSTGRES_TLS: await listen(
      createServer((socket) => {
        socket.once("data", () => {
          socket.write("S");
          new TLSSocket(socket, { isServer: true, ...own }).on("error", () => {});
        });
      }),
    ),
    POOLER: await listen(createServer(lendOneConnection)),
    OLD_CHAIN: await listen(
      createHttpServer(async (request, response) => {
        const { id, method } = JSON.parse(Buffer.concat(await request.toArray()).toString());
        const block = { number: "0x1", hash: `0x${"ab".repeat(32)}`, timestamp: "0x1" };
        const result = method === "eth_chainId" ? "0x1" : block;
        response.end(JSON.stringify({ jsonrpc: "2.0", id, result }));
      }),
    ),
  };
  await writeFile(join(directory, "tokens.json"), "[]", { mode: 0o600 });
  await writeFile(
    join(directory, "submitter.json"),
    JSON.stringify({
      clusterId: "demo",
      charter: `0x${"1c".repeat(32)}`,
      keyFile: "submitter.key",
      etcd: { hosts: [`http://${AWAY}`] },
      postgres: { url: `postgres://quorate@${AWAY}/quorate` },
      chain: {
        rpcUrls: [`http://${AWAY}`],
        chainId: 1,
        contractAddress: `0x${"c0".repeat(20)}`,
      },
    }),
  );
});
afterAll(async () => {
  for (const server of servers) server.close();
  await rm(directory, { recursive: true });
});

/** A message of PostgreSQL's: its type, its length, and what it holds. */
function message(type: string, ...parts: readonly (string | number)[]): Buffer {
  const body = parts.map((part) => {
    if (typeof part === "string") return Buffer.from(part, "latin1");
    const number = Buffer.alloc(4);
    number.writeInt32BE(part);
    return number;
  });
  const length = 4 + body.reduce((sum, { length: bytes }) => sum + bytes, 0);
  const size = Buffer.alloc(4);
  size.writeInt32BE(length);
  return Buffer.concat([Buffer.from(type), size, ...body]);
}

/** PostgreSQL behind a pooler in transaction mode: whoever asks is served by the same process. */
function lendOneConnection(socket: Socket): void {
  const INT4 = 23;
  const TEXT = 25;
  const BOOL = 16;
  const row = [
    ["pid", INT4, "7"],
    ["version", INT4, "170000"],
    ["encoding", TEXT, "UTF8"],
    ["standby", BOOL, "f"],
    ["triggers", TEXT, "origin"],
  ] as const;
  const count = `\0${String.fromCharCode(row.length)}`;
  const ready = message("Z", "I");
  const answer = Buffer.concat([
    message(
      "T",
      count,
      ...row.flatMap(([name, type]) => [`${name}\0`, 0, "\0\0", type, "\0\0", -1, "\0\0"]),
    ),
    message("D", count, ...row.flatMap(([, , value]) => [value.length, value])),
    message("C", "SELECT 1\0"),
    ready,
  ]);
  socket.on("error", () => {});
  socket.once("data", () => {
    socket.write(Buffer.concat([message("R", 0), message("K", 1, 1), ready]));
    socket.on("data", (request) => {
      if (request.toString("latin1", 0, 1) === "Q") socket.write(answer);
    });
  });
}

test.concurrent.each([
  [
    "a pooler in transaction mode",
    "postgres.url=postgres://quorate@POOLER/quorate",
    /^fail postgres: .*in transaction or statement mode.*: use one in session mode/,
  ],
  [
    "a PostgreSQL with a certificate by an own authority",
    "postgres.url=postgres://quorate@POSTGRES_TLS/quorate?sslmode=verify-full",
    /^fail postgres: .*authority that is not known here: set postgres\.caFile/,
  ],
  [
    "an etcd with a certificate by an own authority",
    "etcd.hosts=https://TLS",
    /^fail etcd: .*authority that is not known here: set etcd\.caFile/,
  ],
  [
    "a chain endpoint with a certificate by an own authority",
    "chain.rpcUrls=https://TLS",
    /^fail rpc .*authority that is not known here: .*NODE_EXTRA_CA_CERTS/,
  ],
  [
    "an etcd that is away",
    `etcd.hosts=http://${AWAY}`,
    /^fail etcd: no endpoint answers: 127\.0\.0\.1:9 \((connect ECONNREFUSED|it can't be connected to)/,
  ],
  [
    "an etcd URL that can't be used",
    `etcd.hosts=htp://quorate:${SECRET}@db:2379`,
    /^fail config: etcd\.hosts.*: must be a URL that begins with http/,
  ],
  [
    "a PostgreSQL URL that can't be used",
    `postgres.url=postgres://quorate:${SECRET}@db:port/quorate`,
    /^fail config: postgres\.url: .*percent-encoded/,
  ],
  [
    "a PostgreSQL URL that names a file",
    `postgres.url=postgres://quorate:${SECRET}@db/quorate?sslrootcert=ca.pem`,
    /^fail config: postgres\.url: .*set postgres\.caFile instead/,
  ],
  ["a chain without EIP-1559", "chain.rpcUrls=http://OLD_CHAIN", /^fail rpc .*it lacks EIP-1559/],
])("%s is named, with what to change", async (_what, setting, said) => {
  const given = setting.replace(/[A-Z_]{3,}/g, (name) => Reflect.get(places, name) ?? name);
  const { code, stdout } = await quorate(
    "doctor",
    "-c",
    join(directory, "submitter.json"),
    "--set",
    given,
    "--json",
  );
  expect(code).toBe(1);
  expect(stdout).not.toContain(SECRET);
  const checks: readonly DoctorCheck[] = JSON.parse(stdout).checks;
  const lines = checks.map(
    ({ name, level, detail, advice }) => `${level} ${name}: ${detail} → ${advice}`,
  );
  expect(lines).toContainEqual(expect.stringMatching(said));
});
