// Gives each machine of a test its own network namespace, so that its 127.0.0.1 reaches no other
// machine. The machines have names such as anna.example, and use the ports that the manual shows.

import { existsSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { undo } from "../../../kit/undo.ts";
import { IP, ip, openRelay, remove } from "../../../scenarios/lib/cluster/namespaces.ts";

export interface Network {
  /** The words that run a program on a machine. */
  enter(machine: string): readonly string[];
  /** Replaces the manual's addresses in a command, if they do not exist on this network. */
  adapt(line: string): string;
  /** Lets the machines reach a server of the test's process. Returns the URL that they must use. */
  expose(url: string, name: ServerName): Promise<string>;
}

/** The manual's chain providers and its database, which all run in the test's process. */
export const PROVIDERS = ["one.example", "two.example", "three.example"] as const;
type ServerName = (typeof PROVIDERS)[number] | "db.example";

/** A private range that differs between processes, and from the ranges of the scenarios. */
const SUBNET = `10.${100 + (process.pid % 100)}.3`;
const GATEWAY = `${SUBNET}.1`;
const namespaceOf = (name: string): string => `qf${process.pid}-${name}`;

/** Connects one namespace for each machine, and the test's process, to a bridge. */
export function makeNamespaces(machines: readonly string[], directory: string): Network {
  removeAbandonedNamespaces();
  const hub = namespaceOf("hub");
  const uplink = `qf${process.pid}`;
  undo.push(async () => ["hub", ...machines].map(namespaceOf).forEach(remove));
  ip(`netns add ${hub}`);
  ip(`-n ${hub} link add switch up type bridge forward_delay 0`);
  ip(`link add ${uplink} up type veth peer name uplink netns ${hub}`);
  ip(`addr add ${GATEWAY}/24 dev ${uplink}`);
  ip(`-n ${hub} link set uplink master switch up`);
  const hosts = ["127.0.0.1 localhost", `${GATEWAY} ${PROVIDERS.join(" ")} db.example`];
  for (const [index, machine] of machines.entries()) {
    const namespace = namespaceOf(machine);
    const address = `${SUBNET}.${10 + index}`;
    ip(`netns add ${namespace}`);
    ip(`-n ${namespace} link set lo up`);
    ip(`-n ${namespace} link add eth0 up type veth peer name port${index} netns ${hub}`);
    ip(`-n ${namespace} addr add ${address}/24 dev eth0`);
    ip(`-n ${hub} link set port${index} master switch up`);
    hosts.push(`${address} ${machine}.example`);
  }
  const hostsFile = join(directory, "hosts");
  writeFileSync(hostsFile, `${hosts.join("\n")}\n`);
  // `ip netns exec` gives each program its own mounts, so no other process sees this file.
  const withHosts = ["sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', hostsFile];
  return {
    enter: (machine) => [IP, "netns", "exec", namespaceOf(machine), ...withHosts],
    adapt: (line) => line,
    async expose(url, name) {
      const relay = await openRelay({ atEnd: (end) => void undo.push(end) }, GATEWAY, () => url);
      return url.replace(new URL(url).host, `${name}:${new URL(relay.url).port}`);
    },
  };
}

/** Removes the namespaces of runs that were killed. */
function removeAbandonedNamespaces(): void {
  for (const name of existsSync("/run/netns") ? readdirSync("/run/netns") : []) {
    const pid = /^qf(\d+)-/.exec(name)?.[1];
    if (pid !== undefined && !existsSync(`/proc/${pid}`)) remove(name);
  }
}

/** The fallback without namespaces: each machine has its own address in 127.0.0.0/8. */
export function shareLoopback(machines: readonly string[]): Network {
  const addressOf = (machine: string): string =>
    `${SUBNET.replace(/^10/, "127")}.${10 + machines.indexOf(machine)}`;
  return {
    enter: (machine) => [
      "env",
      `QUORATE_API_HOST=${addressOf(machine)}`,
      `QUORATE_NETWORK_LISTEN=/ip4/${addressOf(machine)}/tcp/4001`,
    ],
    adapt: (line) =>
      line
        .replaceAll("/dns4/", "/ip4/")
        .replaceAll(/([\w-]+)\.example/g, (_, machine) => addressOf(machine)),
    expose: async (url) => url,
  };
}
