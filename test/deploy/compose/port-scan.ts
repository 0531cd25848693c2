import { strict as assert } from "node:assert";
import { readFileSync } from "node:fs";
import { BlockList, connect, type Socket } from "node:net";
import { networkInterfaces } from "node:os";
import { join } from "node:path";
import { connect as connectTls } from "node:tls";
import type { ContainerState } from "./container-state.ts";
import { run } from "./program.ts";

interface Target {
  readonly host: string;
  readonly port: number;
}

/** Throws when a stranger gets more than the port is meant to give. */
type Probe = (target: Target, clusterDirectory: string) => Promise<void>;

const TIMEOUT_MS = 20_000;
const CURL_NOT_CONNECTED = [7, 28];
const OPEN_PATHS = ["/health", "/ready", "/metrics"];

/** Every port that may answer. Each must be found, so that a scan that reaches nothing fails. */
const KNOWN: readonly (readonly [RegExp, Probe])[] = [
  [/^trustee-\d 4001\/tcp$/, speaksNoise],
  [/^trustee-\d 8080\/tcp$/, answers(401, routesOf("openapi.json"))],
  [/^submitter 8080\/tcp$/, answers(401, routesOf("openapi-submitter.json"))],
  [
    /^etcd-\d 2379\/tcp$/,
    wantsCertificate({ "trustee-1/etcd": true, "etcd-members/etcd-1/peer": false }),
  ],
  [/^etcd-\d 2380\/tcp$/, wantsCertificate({ "trustee-1/etcd": false, "submitter/etcd": false })],
  [/^etcd-\d 2381\/tcp$/, answers(404, ["POST /v3/kv/range", "GET /v2/keys", "GET /debug/vars"])],
  [/^postgres 5432\/tcp$/, asksForPassword],
  [/^gate (3000|9090|9093|16686)\/tcp$/, answers(401, ["GET /", "POST /api/v2/silences"])],
];

/** Tries every port that a container listens on from this machine: where it is published, and at its own addresses. */
export async function scanPorts(
  states: readonly ContainerState[],
  clusterDirectory: string,
): Promise<string> {
  const reached = new Set<string>();
  const unreached = new Set<string>();
  const problems: string[] = [];
  const forced: Promise<void>[] = [];
  for (const state of states.filter(({ status }) => status === "running"))
    for (const { name, targets, unrouted } of listenersOf(state)) {
      (targets.length > 0 ? reached : unreached).add(name);
      const probe = KNOWN.find(([pattern]) => pattern.test(name))?.[1];
      for (const target of probe === undefined ? unrouted : [])
        forced.push(
          ...state.bridges.map(async (bridge) => {
            const problem = await tryThrough(bridge, target);
            if (problem !== null) problems.push(`${name} through ${bridge}: ${problem}`);
          }),
        );
      for (const target of targets)
        try {
          assert(probe !== undefined, "this port is open and unknown");
          await probe(target, clusterDirectory);
        } catch (error) {
          problems.push(`${name} at ${target.host}:${target.port}: ${String(error)}`);
        }
    }
  await Promise.all(forced);
  for (const [pattern] of KNOWN)
    if (![...reached].some((name) => pattern.test(name))) problems.push(`${pattern} not reached`);
  assert(problems.length === 0, problems.join("\n"));
  return `${reached.size} ports tried; no way leads to ${[...unreached].toSorted().join(", ")}`;
}

/** What listens beyond loopback, by the kernel's tables, and the ways from this machine to it. */
function listenersOf({ service, pid, addresses, published }: ContainerState) {
  // An address in none of this machine's networks is not dialled in the usual way: the packet would leave the machine.
  const near = new BlockList();
  for (const one of Object.values(networkInterfaces()).flat())
    if (one?.family === "IPv4") near.addSubnet(one.address, Number(one.cidr?.split("/")[1]));
  return ["tcp", "tcp6", "udp", "udp6"].flatMap((table) => {
    const text = readFileSync(`/proc/${pid}/net/${table}`, "utf8");
    // A socket without a remote address. Of an IPv6 address only the last four bytes are read.
    const rows = text.matchAll(/^ *\d+: \w*(\w{8}):(\w{4}) 0+:0000 /gm);
    return [...rows].flatMap(([, address = "", portHex = ""]) => {
      const bound = Buffer.from(address, "hex").toReversed().join(".");
      if (bound.startsWith("127.") || bound === "0.0.0.1") return [];
      const port = Number.parseInt(portHex, 16);
      const key = `${port}/${table.slice(0, 3)}`;
      const own = (bound === "0.0.0.0" ? addresses : [bound]).map((host) => ({ host, port }));
      const unrouted = own.filter(({ host }) => !near.check(host));
      const targets: readonly Target[] = [
        ...own.filter(({ host }) => near.check(host)),
        ...(published[key] ?? []).map((outer) => ({ host: "127.0.0.1", port: outer })),
      ];
      return [{ name: `${service} ${key}`, targets, unrouted }];
    });
  });
}

/** Any user of the machine can bind a socket to a bridge, and then needs no route. Node can't, and curl can. */
async function tryThrough(bridge: string, { host, port }: Target): Promise<string | null> {
  const words = `-sS -m 3 --noproxy * -o /dev/null -w %{time_connect} --interface if!${bridge}`;
  const { code, stdout, stderr } = await run("curl", [...words.split(" "), `${host}:${port}`]);
  if (Number(stdout) > 0) return "this port is open and unknown";
  return CURL_NOT_CONNECTED.includes(code) ? null : `it could not be tried: ${stderr}`;
}

function routesOf(file: string): readonly string[] {
  const text = readFileSync(join(import.meta.dirname, "../../../docs", file), "utf8");
  return Object.entries<object>(JSON.parse(text).paths)
    .filter(([path]) => !OPEN_PATHS.includes(path))
    .flatMap(([path, methods]) =>
      Object.keys(methods).map((method) => `${method} ${path.replace(/\{\w+\}/g, "1")}`),
    );
}

function answers(status: number, routes: readonly string[]): Probe {
  return async ({ host, port }) => {
    for (const route of routes) {
      const [method = "", path] = route.split(" ");
      const signal = AbortSignal.timeout(TIMEOUT_MS);
      const response = await fetch(`http://${host}:${port}${path}`, { method, signal });
      await response.body?.cancel();
      assert(response.status === status, `${route} gives ${response.status}`);
    }
  };
}

function wantsCertificate(isAdmitted: Readonly<Record<string, boolean>>): Probe {
  return async (target, directory) => {
    const isServed = async (socket: Socket): Promise<boolean> =>
      (await exchange(socket, "GET /version HTTP/1.0\r\n\r\n")).includes("etcdserver");
    const anybody = { ...target, rejectUnauthorized: false };
    const as = (name: string): Socket =>
      connectTls({
        ...anybody,
        cert: readFileSync(join(directory, `${name}.pem`)),
        key: readFileSync(join(directory, `${name}.key`)),
      });
    assert(!(await isServed(connect(target))), "it answers without TLS");
    assert(!(await isServed(connectTls(anybody))), "it answers without a certificate");
    for (const [name, expected] of Object.entries(isAdmitted))
      assert(
        (await isServed(as(name))) === expected,
        `it ${expected ? "refuses" : "admits"} ${name}`,
      );
  };
}

export async function speaksNoise(target: Target): Promise<void> {
  const said = await exchange(connect(target), "\x13/multistream/1.0.0\n\x07/noise\n", "/noise");
  assert(said.includes("/noise"), "it does not offer libp2p's handshake");
}

async function asksForPassword(target: Target): Promise<void> {
  const said = await exchange(connect(target), "\0\0\0\x16\0\x03\0\0user\0quorate\0\0", "R");
  assert(said.includes("SCRAM-SHA-256"), "it asks for no password");
}

/** What a server says until it hangs up or has said `last`. Silence is an error: it proves no refusal. */
function exchange(socket: Socket, question: string, last?: string): Promise<string> {
  return new Promise<string>((resolve, reject) => {
    let said = "";
    socket.setTimeout(TIMEOUT_MS, () => reject(new Error("it neither answers nor refuses")));
    socket.on("data", (chunk) => {
      said += String(chunk);
      if (last !== undefined && said.includes(last)) resolve(said);
    });
    for (const event of ["error", "close"]) socket.on(event, () => resolve(said));
    socket.write(question);
  }).finally(() => socket.destroy());
}
