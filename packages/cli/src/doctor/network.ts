import { once } from "node:events";
import { connect } from "node:net";
import { oneLine, problemList, unknownProblems } from "@quorate/api";
import { findUnservedAddress, httpOrigin, isLoopback } from "@quorate/core/connections";
import type { Presence } from "@quorate/core/ports";
import { listenProblem } from "@quorate/dev/servers";
import type { NodeSettings } from "@quorate/platform/settings";
import type { ApiAddress } from "../shell/find-tokens.ts";
import { check, type DoctorCheck, probe, verdicts } from "./check.ts";
import { fetchOwn, fetchOwnReadiness, type OwnApi } from "./process/own-api.ts";
import { askStorage } from "./storage.ts";

const TIMEOUT_MS = 3_000;
const MULTIADDR = /^\/(?:ip4|ip6|dns|dns4|dns6)\/([^/]+)\/tcp\/(\d+)(?:\/p2p\/[^/]+)?$/;

/** The host and port of each TCP multiaddr. Other multiaddrs are skipped. */
function targetsOf(multiaddrs: readonly string[]) {
  return multiaddrs.flatMap((multiaddr) => {
    const [, host, port] = MULTIADDR.exec(multiaddr) ?? [];
    return host === undefined ? [] : [{ host, port: Number(port) }];
  });
}

/**
 * The URL at which this machine can reach another node's API. Null if there is none, as when the
 * API listens only on that node's loopback.
 */
export function apiFrom({ apiUrl, addresses }: Pick<Presence, "apiUrl" | "addresses">) {
  if (apiUrl === null || !URL.canParse(apiUrl)) return null;
  const { hostname, port } = new URL(apiUrl);
  const hosts = targetsOf(addresses).map(({ host }) => host);
  // A remote node's loopback URL would reach this machine, and we would read our own clock.
  if (isLoopback(hostname)) return hosts.every(isLoopback) ? apiUrl : null;
  if (hostname !== "0.0.0.0" && hostname !== "[::]") return apiUrl;
  const host = hosts.find((one) => !isLoopback(one)) ?? hosts[0];
  return host === undefined ? null : httpOrigin(host, port);
}

/** Whether the target accepts a TCP connection. No data is sent. */
export async function canDial(target: { host: string; port: number }): Promise<boolean> {
  const socket = connect(target);
  const answer = await probe(() => once(socket, "connect"), TIMEOUT_MS);
  socket.destroy();
  return answer.ok;
}

/** Whether any of a peer's addresses accepts a TCP connection. */
export async function reach({ nodeId, addresses }: Pick<Presence, "nodeId" | "addresses">) {
  const answers = await Promise.all(targetsOf(addresses).map(canDial));
  return { name: String(nodeId), reachable: answers.includes(true), addresses };
}

/**
 * Checks the links between nodes in etcd mode. Plain votes also arrive through etcd, but pre-votes do
 * not. The check needs no running node, so it works before an upgrade.
 * @param live the nodes that etcd lists as online
 */
export function checkPeers(live: readonly Awaited<ReturnType<typeof reach>>[]): DoctorCheck {
  const { ok, warn, fail } = verdicts("peers");
  const open =
    "allow this machine to dial the other nodes' network ports (firewall, DNS), and check their network.announce: a question gets no result unless t nodes are connected with each other, directly or through a relay";
  const away = live.filter(({ reachable }) => !reachable);
  const names = away.map(({ name, addresses }) => `${name} (${addresses.join(" ")})`).join(", ");
  if (live.length === 0)
    return warn(
      "no other node is up, according to etcd",
      "start the others; a node alone waits for them",
    );
  if (away.length === live.length)
    return fail(`none of ${live.length} live nodes can be reached: ${names}`, open);
  return away.length > 0
    ? warn(`not reached: ${names}`, open)
    : ok(`${live.length} live nodes reached`);
}

/** A warning if the node announces an IP version that it does not listen on, else nothing. */
export function checkAnnounced(network: NodeSettings["network"]): readonly DoctorCheck[] {
  const unserved = findUnservedAddress(network);
  return unserved === null ? [] : [check("announced", "warn", unserved.problem, unserved.remedy)];
}

const LISTEN_PROBLEMS: Readonly<Record<string, string>> = {
  EADDRINUSE: "is taken by another program",
  EADDRNOTAVAIL: "is not an address of this machine",
  EACCES: "needs privileges that this user lacks",
};

/** Checks that the process's ports are free, or are held by the running process itself. */
export async function lookAtPorts(api: ApiAddress, listen: readonly string[] = []) {
  const { ok, fail } = verdicts("ports");
  const wanted = [
    { setting: "api.port", host: api.host, port: api.port },
    ...targetsOf(listen).map((target) => ({ setting: "network.listen", ...target })),
  ];
  const problems = await Promise.all(wanted.map(({ host, port }) => listenProblem(port, host)));
  const runsHere = problems[0] === "EADDRINUSE" && (await isQuorateAt(api));
  const bad = wanted.flatMap((entry, i) => {
    const problem = problems[i];
    return problem && !(runsHere && problem === "EADDRINUSE") ? [{ ...entry, problem }] : [];
  });
  const names = wanted.map(({ host, port }) => `${host}:${port}`).join(", ");
  const [first] = bad;
  const state = runsHere ? ": in use by this process, which is running" : " free";
  if (first === undefined) return { runsHere, ports: ok(`${names}${state}`) };
  const said = bad.map(
    ({ setting, host, port, problem }) =>
      `${setting} ${host}:${port} ${LISTEN_PROBLEMS[problem] ?? `can't be listened on (${problem})`}`,
  );
  const advice = {
    EADDRINUSE: `ss -ltnp 'sport = :${first.port}' shows which program; stop it, or change ${first.setting}`,
    EADDRNOTAVAIL:
      "listen on an address of this machine, or 0.0.0.0, and announce the external address",
  }[first.problem];
  return { runsHere, ports: fail(said.join(", "), advice ?? `change ${first.setting}`) };
}

/** Asks the running process for its storage growth and its current problems. */
export async function askProcess(api: OwnApi): Promise<DoctorCheck[]> {
  return (await Promise.all([askStorage(api), askProblems(api)])).flat();
}

/** The problems that the running process reports at `/ready`, one check each. */
async function askProblems(api: OwnApi): Promise<DoctorCheck[]> {
  const answer = await probe(async (signal) =>
    problemList.parse(await (await fetchOwnReadiness(api, signal)).json()),
  );
  const problems = answer.ok ? answer.value.problems : unknownProblems(new Error(answer.problem));
  if (problems.length === 0) return [check("problems", "ok", "the process reports no problems")];
  return problems.map(({ alert, severity, cause, remedy, since }) => {
    const detail = since === null ? cause : `${cause}, since ${since}`;
    const level = severity === "critical" ? "fail" : "warn";
    return check(oneLine(alert), level, oneLine(detail), oneLine(remedy));
  });
}

/**
 * Whether a Quorate API listens on the port. No token is sent, because another program may hold the
 * port.
 */
async function isQuorateAt(api: ApiAddress): Promise<boolean> {
  const answer = await probe((signal) => fetchOwn(api, "/v1/status", { method: "HEAD", signal }));
  return answer.ok && answer.value.headers.get("www-authenticate") === 'Bearer realm="quorate"';
}
