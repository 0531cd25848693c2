import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import type { AppPlace, LocalServers } from "@quorate/dev/cluster";
import { freePort } from "@quorate/dev/servers";
import type { ScenarioContext } from "../scenario.ts";

// The kernel has no netem. These relays run in the bench's process, so their CPU counts as the driver's.

const HOST = "127.0.0.1";

/** Puts a relay in front of each node's peers' port, and of each etcd member. HTTP to a node, and links within etcd, stay direct. */
export async function delayedPlaces(
  context: ScenarioContext,
  servers: LocalServers,
  { nodes, delayMs }: { readonly nodes: number; readonly delayMs: number },
): Promise<readonly AppPlace[]> {
  const hosts: string[] = [];
  for (const url of servers.order === "etcd" ? servers.etcd.endpoints : [])
    hosts.push(await delayedUrl(context, () => url, delayMs));
  const places: AppPlace[] = [];
  while (places.length < nodes) {
    const [own, api] = [await freePort(), { host: HOST, port: await freePort() }];
    const [listen, reachable] = [
      `/ip4/${HOST}/tcp/${own}`,
      `/ip4/${HOST}/tcp/${await relayTo(context, () => own, delayMs)}`,
    ];
    const settings = hosts.length === 0 ? [] : [{ etcd: { hosts } }];
    places.push({ addresses: { listen, reachable, api }, settings });
  }
  return places;
}

/** The URL of a relay to an HTTP server, whose own URL is needed only once a client connects. */
export async function delayedUrl(
  context: ScenarioContext,
  urlOf: () => string,
  delayMs: number,
): Promise<string> {
  return `http://${HOST}:${await relayTo(context, () => Number(new URL(urlOf()).port), delayMs)}`;
}

/** @returns the relay's port */
async function relayTo(
  context: ScenarioContext,
  targetOf: () => number,
  delayMs: number,
): Promise<number> {
  const port = await freePort();
  const sockets = new Set<Socket>();
  const server = createServer({ noDelay: true }, (near) => {
    const far = connect({ host: HOST, port: targetOf(), noDelay: true });
    forward(near, far, delayMs);
    forward(far, near, delayMs);
    sockets.add(near.on("close", () => sockets.delete(near)));
  });
  await once(server.listen(port, HOST), "listening");
  context.atEnd(async () => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return port;
}

/** Timers of one length fire in order. The end of a connection is late too. */
function forward(from: Socket, to: Socket, delayMs: number): void {
  from.on("data", (chunk) => setTimeout(() => to.write(chunk), delayMs));
  from.on("error", () => {}).on("close", () => setTimeout(() => to.destroySoon(), delayMs));
}
