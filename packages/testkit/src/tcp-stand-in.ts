import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";

/**
 * Listens on a free port in the place of a server, for proxies that misbehave on demand.
 * @param url of the server; the stand-in's is the same with another port
 * @param serve gets each client, and a way to a connection to the server that ends with the client's
 */
export async function tcpStandIn(
  url: string,
  serve: (client: Socket, dial: () => Socket) => void,
  host: "127.0.0.1" | "::1" = "127.0.0.1",
) {
  const own = new URL(url);
  const target = { host: own.hostname, port: Number(own.port), noDelay: true };
  const clients = new Set<Socket>();
  const listener = createServer({ noDelay: true }, (client) => {
    clients.add(client);
    client.on("error", () => {}).on("close", () => clients.delete(client));
    serve(client, () => {
      const server = connect(target).on("error", () => {});
      client.on("close", () => server.destroy());
      return server.on("close", () => client.destroy());
    });
  });
  await once(listener.listen(0, host), "listening");
  if (host === "::1") own.hostname = "[::1]";
  own.port = String((listener.address() as AddressInfo).port);
  const breakAll = (): void => clients.forEach((client) => client.destroy());
  const close = async (): Promise<void> => {
    breakAll();
    await new Promise((resolve) => listener.close(resolve));
  };
  return { url: own.href, breakAll, close };
}
