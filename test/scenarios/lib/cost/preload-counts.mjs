import { subscribe } from "node:diagnostics_channel";
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { threadId } from "node:worker_threads";

// Loaded into a node before the product, so that every release is counted alike. It writes the
// totals of its peer messages, syncs and TCP bytes to a file. It is not TypeScript, because
// stripping types would add to the process's memory.

const WRITE_MS = 500;
// A submitter's history thread must not write the main thread's file.
const file = process.env.BENCH_COUNTS_FILE + (threadId === 0 ? "" : `.${threadId}`);
const totals = { messages: 0, syncs: 0 };

function countCalls(owner, method, total) {
  const original = owner[method];
  owner[method] = function (...args) {
    totals[total]++;
    return original.apply(this, args);
  };
}

for (const method of ["fsync", "fsyncSync", "fdatasync", "fdatasyncSync"])
  countCalls(fs, method, "syncs");
syncBuiltinESMExports();
const handle = await fs.promises.open(import.meta.filename);
for (const method of ["sync", "datasync"])
  countCalls(Object.getPrototypeOf(handle), method, "syncs");
await handle.close();

// Each message is one `send` on a libp2p stream. A bundle does not export the streams' class, so
// it is taken from the first stream that dispatches an event.
const dispatchEvent = Reflect.get(EventTarget.prototype, "dispatchEvent");
EventTarget.prototype.dispatchEvent = function (event) {
  if (String(this.protocol).startsWith("/meshsub") && typeof this.send === "function") {
    countCalls(Object.getPrototypeOf(this), "send", "messages");
    EventTarget.prototype.dispatchEvent = dispatchEvent;
  }
  return dispatchEvent.call(this, event);
};

/** Each socket with the port of its listening side, which identifies the service. */
const sockets = new Map();
/** Bytes by port, of the sockets that have closed. */
const closed = {};

function addBytes(ports, socket, port) {
  const { received = 0, sent = 0 } = ports[port] ?? {};
  ports[port] = { received: received + socket.bytesRead, sent: sent + socket.bytesWritten };
}

function follow(socket, port) {
  sockets.set(socket, port);
  socket.once("close", () => {
    sockets.delete(socket);
    addBytes(closed, socket, port);
  });
}

subscribe("net.server.socket", ({ socket }) => follow(socket, socket.localPort));
subscribe("net.client.socket", ({ socket }) => {
  socket.once("connect", () => follow(socket, socket.remotePort));
});

setInterval(() => {
  const ports = { ...closed };
  for (const [socket, port] of sockets) addBytes(ports, socket, port);
  fs.writeFileSync(`${file}.new`, JSON.stringify({ ...totals, ports }));
  fs.renameSync(`${file}.new`, file);
}, WRITE_MS).unref();
