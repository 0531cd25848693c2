import { subscribe } from "node:diagnostics_channel";
import { appendFileSync } from "node:fs";
import type { Socket } from "node:net";

// Loaded into a node before the product. It appends the TCP payload that the node has received so far to a file.
// Connections from or to the other ports are not those of peers.

const file = process.env["BENCH_BYTES_FILE"] ?? "";
const otherPorts = (process.env["BENCH_OTHER_PORTS"] ?? "").split(",").map(Number);
const WRITE_MS = 100;
const sockets: Socket[] = [];

function count(socket: Socket, port = 0): void {
  if (!otherPorts.includes(port)) sockets.push(socket);
}

subscribe("net.server.socket", (message) => {
  const { socket } = message as { socket: Socket };
  count(socket, socket.localPort);
});
subscribe("net.client.socket", (message) => {
  const { socket } = message as { socket: Socket };
  socket.once("connect", () => count(socket, socket.remotePort));
});
setInterval(() => {
  appendFileSync(file, `${sockets.reduce((sum, { bytesRead }) => sum + bytesRead, 0)}\n`);
}, WRITE_MS).unref();
