import { lookup } from "node:dns/promises";
import { once } from "node:events";
import { createServer, isIP, type ListenOptions, type Server, type Socket } from "node:net";
import type { FastifyInstance } from "fastify";
import { HTTP_LIMITS } from "./limits.ts";

/**
 * Listens with many sockets on one port, where the system allows it. Node accepts one connection
 * per socket in each turn of the event loop, and a busy process has only a few turns a second.
 *
 * SO_REUSEPORT would also let a second process of the same user share the port. So a trial bind
 * without it must succeed first, under a lock that keeps another starting process from binding in
 * between. If the lock is unavailable, the server uses one ordinary listener, which can't share its
 * port.
 * @returns a function that closes the extra listeners, and resolves when their connections have
 * ended
 */
export async function listenWidely(
  app: FastifyInstance,
  address: { readonly host: string; readonly port: number },
): Promise<() => Promise<void>> {
  const [host = address.host, ...otherHosts] = await hostsOf(address.host);
  const options = { ...address, host, backlog: HTTP_LIMITS.httpBacklog };
  const further: Server[] = [];
  const close = async (): Promise<void> => void (await Promise.all(further.map(closed)));
  // Share the port only if the host is an IP address. A name may have several
  // addresses, which the trial bind does not cover.
  const mayShare = process.platform === "linux" && address.port !== 0 && isIP(address.host) !== 0;
  // The lock is an abstract socket: it is scoped to the network namespace, like the port, and is
  // released when its process ends.
  const lock = mayShare ? await tryListen({ path: `\0quorate/listen/${address.port}` }) : null;
  try {
    const shared = { ...options, reusePort: true };
    const isShared = lock !== null && (await canListen(address)) && (await canListen(shared));
    await app.listen(isShared ? shared : options);
    const bound = app.server.address();
    if (bound === null || typeof bound === "string") return close;
    const pass = (socket: Socket): void => void app.server.emit("connection", socket);
    for (const other of otherHosts) {
      // This fails for ::1 on a machine without IPv6.
      const server = await tryListen({ ...options, host: other, port: bound.port }, pass);
      if (server !== null) further.push(server);
    }
    if (!isShared) return close;
    while (1 + further.length < HTTP_LIMITS.httpListeners) {
      const server = await tryListen({ ...shared, host: bound.address }, pass);
      if (server === null) break;
      further.push(server);
    }
    return close;
  } finally {
    if (lock !== null) await closed(lock);
  }
}

/**
 * The hosts to listen on. Given "localhost", Fastify would serve each further address with a server
 * of its own, which has neither our limits on connections nor our answers to unreadable requests.
 */
async function hostsOf(host: string): Promise<string[]> {
  if (host !== "localhost") return [host];
  const found = await lookup(host, { all: true });
  return [...new Set(found.map(({ address }) => address))];
}

async function tryListen(
  options: ListenOptions,
  onConnection = (socket: Socket): void => void socket.destroy(),
): Promise<Server | null> {
  // Use the same socket options as node:http's own server.
  const server = createServer({ allowHalfOpen: true, noDelay: true }, onConnection);
  try {
    await once(server.listen(options), "listening");
  } catch {
    return null;
  }
  // A failed accept loses one connection, and must not end the process.
  return server.on("error", () => undefined);
}

async function canListen(options: ListenOptions): Promise<boolean> {
  const trial = await tryListen(options);
  if (trial !== null) await closed(trial);
  return trial !== null;
}

const closed = (server: Server): Promise<unknown> => new Promise((done) => server.close(done));
