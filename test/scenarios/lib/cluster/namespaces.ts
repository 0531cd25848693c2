import { execFileSync, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, readdirSync } from "node:fs";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import type { AppPlace } from "@quorate/dev/cluster";
import type { ScenarioContext } from "../scenario.ts";
import { type Cluster, LEDGER } from "./cluster.ts";

// Two halves of a network, each in a Linux network namespace of its own. Between them there is a bridge, over which nodes
// gossip (in a third namespace, where no firewall of this machine has a say); from each half to this process there is a line of its own, over which it is asked, and reaches etcd through relays.
// So gossip between the halves and a half's way to etcd are cut independently, and silently, as a broken network does it:
// nobody is told, packets just no longer arrive.

const HALVES = ["a", "b"] as const;
type Half = (typeof HALVES)[number];
export type Halves = Awaited<ReturnType<typeof makeHalves>>;

const locate = (...names: readonly string[]): string | undefined =>
  names
    .flatMap((name) =>
      ["/usr/sbin", "/sbin", "/usr/bin", "/bin"].map((place) => `${place}/${name}`),
    )
    .find(existsSync);
export const IP = locate("ip") ?? "ip";
export const IPTABLES = locate("iptables", "iptables-nft", "iptables-legacy");

/** @throws Error with what the program said */
export const ip = (words: string): string =>
  execFileSync(IP, words.split(" "), { encoding: "utf8", stdio: "pipe" });
/** With a namespace go its ends of the wires, and with them the others. */
export const remove = (namespace: string): void => void spawnSync(IP, ["netns", "del", namespace]);

const namespaceOf = (half: Half | "h"): string => `qc${process.pid}${half}`;
const HUB = namespaceOf("h");
/** A half's wires end at the bridge (g), in its gossip (n), at this process (h) and in its line (l). */
const device = (end: "g" | "n" | "h" | "l", half: Half): string => `qc${end}${process.pid}${half}`;
/** Free for private use (RFC 1918), and a different one for each process. */
const NET = `10.${100 + (process.pid % 100)}`;
/** Where a half gossips, where it is asked, and this process as the half sees it. */
const AT = {
  a: { gossip: `${NET}.1.1`, line: `${NET}.2.2`, host: `${NET}.2.1` },
  b: { gossip: `${NET}.1.2`, line: `${NET}.2.6`, host: `${NET}.2.5` },
};
/** The lines carry tokens without TLS, in both directions. */
const PLAIN_HOSTS = HALVES.flatMap((half) => [AT[half].line, AT[half].host]).join(",");

/** Why no namespaces can be made here; null when they can. Tries it once. */
export function namespacesUnfit(): string | null {
  try {
    ip(`netns add ${HUB}`);
    ip(`-n ${HUB} link add trial type bridge`);
    return null;
  } catch (error) {
    return `network namespaces with bridges need Linux, root and iproute2: ${String(error).trim()}`;
  } finally {
    remove(HUB);
  }
}

function wire(): void {
  // What a run that was killed could not put away.
  for (const name of existsSync("/run/netns") ? readdirSync("/run/netns") : []) {
    const pid = /^qc(\d+)[abh]$/.exec(name)?.[1];
    if (pid !== undefined && !existsSync(`/proc/${pid}`)) remove(name);
  }
  ip(`netns add ${HUB}`);
  ip(`-n ${HUB} link add qcbridge type bridge forward_delay 0`);
  ip(`-n ${HUB} link set qcbridge up`);
  for (const half of HALVES) {
    const namespace = namespaceOf(half);
    const pair = (outside: string, inside: string, address: string): void => {
      ip(`link add ${outside} type veth peer name ${inside}`);
      ip(`link set ${inside} netns ${namespace}`);
      ip(`-n ${namespace} addr add ${address} dev ${inside}`);
      ip(`-n ${namespace} link set ${inside} up`);
      ip(`link set ${outside} up`);
    };
    ip(`netns add ${namespace}`);
    ip(`-n ${namespace} link set lo up`);
    pair(device("g", half), device("n", half), `${AT[half].gossip}/24`);
    ip(`link set ${device("g", half)} netns ${HUB}`);
    ip(`-n ${HUB} link set ${device("g", half)} master qcbridge up`);
    pair(device("h", half), device("l", half), `${AT[half].line}/30`);
    ip(`addr add ${AT[half].host}/30 dev ${device("h", half)}`);
  }
}

/** All of it goes with the scenario. @param second the trustees that live in the second half */
export async function makeHalves(
  context: ScenarioContext,
  second: readonly string[] = ["trustee-4", "trustee-5"],
) {
  // As `underLoad` asks for them, or it would replace the servers behind the relays.
  const servers = await context.servers({ etcdMembers: context.short ? 1 : 3 });
  const hasEtcd = servers.order === "etcd";
  const endpoints = hasEtcd ? servers.etcd.endpoints : [];
  context.atEnd(async () => [...HALVES.map(namespaceOf), HUB].forEach(remove));
  wire();
  // For this process's own clients of the nodes.
  const plainHosts = process.env["QUORATE_PLAIN_HOSTS"];
  process.env["QUORATE_PLAIN_HOSTS"] = PLAIN_HOSTS;
  context.atEnd(async () => {
    if (plainHosts === undefined) delete process.env["QUORATE_PLAIN_HOSTS"];
    else process.env["QUORATE_PLAIN_HOSTS"] = plainHosts;
  });
  const relaysOf = (half: Half) =>
    Promise.all(endpoints.map((endpoint) => openRelay(context, AT[half].host, () => endpoint)));
  const relays = { a: await relaysOf("a"), b: await relaysOf("b") };
  let submitter = "";
  const relaysTo = async (target: () => string) => ({
    a: await openRelay(context, AT.a.host, target),
    b: await openRelay(context, AT.b.host, target),
  });
  const [toSubmitter, toChain] = [
    await relaysTo(() => submitter),
    await relaysTo(() => servers.anvil.rpcUrl),
  ];
  const iptables = (half: Half, words: string): string =>
    ip(`netns exec ${namespaceOf(half)} ${IPTABLES} ${words}`);
  return {
    placeOf(name: string): AppPlace {
      const env = { QUORATE_PLAIN_HOSTS: PLAIN_HOSTS };
      if (!name.startsWith("trustee")) return { env };
      const number = Number(name.split("-").at(-1));
      const half = second.includes(name) ? "b" : "a";
      const listen = `/ip4/${AT[half].gossip}/tcp/${4_000 + number}`;
      return {
        addresses: {
          listen,
          reachable: listen,
          api: { host: AT[half].line, port: 7_700 + number },
        },
        settings: [
          { chain: { rpcUrls: [toChain[half].url], quorum: 1 } },
          hasEtcd
            ? {
                etcd: { hosts: relays[half].map(({ url }) => url) },
                ledger: { sources: LEDGER ? [toSubmitter[half].url] : [] },
              }
            : {},
        ],
        command: [IP, "netns", "exec", namespaceOf(half)],
        env,
      };
    },
    /** Lets the nodes fetch the ledger. */
    reach(cluster: Cluster): void {
      if (hasEtcd) submitter = cluster.submitter.url;
    },
    /** While it is cut, no packet passes between the halves; nobody is told. */
    setGossip(how: "cut" | "whole"): void {
      ip(
        `-n ${HUB} link set ${device("g", "b")} ${how === "cut" ? "nomaster" : "master qcbridge"}`,
      );
    },
    /** While it is cut, the second half's connections with etcd stay open, and nothing comes through. */
    setEtcd(how: "cut" | "whole"): void {
      for (const relay of relays.b) relay.hold(how === "cut");
    },
    /** Every packet of the gossip that comes in at either half is lost with this probability. */
    lose(probability: number): void {
      for (const half of HALVES) {
        const match = `-i ${device("n", half)} -m statistic --mode random --probability ${probability}`;
        iptables(half, probability === 0 ? "-F INPUT" : `-A INPUT ${match} -j DROP`);
      }
    },
    /** How many packets `lose` has dropped so far. */
    lostPackets: (): number =>
      HALVES.map((half) =>
        /^\s*(\d+)\s+\d+\s+DROP/m.exec(iptables(half, "-L INPUT -v -x -n")),
      ).reduce((sum, found) => sum + Number(found?.[1] ?? 0), 0),
  };
}

/** Passes TCP connections on to a server of this machine, and can hold everything back. */
export async function openRelay(
  context: Pick<ScenarioContext, "atEnd">,
  host: string,
  target: () => string,
) {
  const sockets = new Set<Socket>();
  let held = false;
  const join = (from: Socket, to: Socket): void => {
    sockets.add(from);
    from.on("error", () => from.destroy());
    from.on("data", (data) => void to.write(data));
    from.once("end", () => to.end());
    from.once("close", () => {
      sockets.delete(from);
      to.destroy();
    });
    if (held) from.pause();
  };
  const server = createServer((near) => {
    if (target() === "") return void near.destroy();
    const far = connect(Number(new URL(target()).port), "127.0.0.1");
    join(near, far);
    join(far, near);
  });
  await once(server.listen(0, host), "listening");
  context.atEnd(async () => {
    for (const socket of sockets) socket.destroy();
    await once(server.close(), "close");
  });
  return {
    url: `http://${host}:${(server.address() as AddressInfo).port}`,
    hold(hold: boolean): void {
      held = hold;
      for (const socket of sockets) socket[hold ? "pause" : "resume"]();
    },
  };
}
