// Loaded before a foreign program, which then can connect to nothing but this machine's chains.

import { Socket } from "node:net";

const connect = Reflect.get(Socket.prototype, "connect");

Socket.prototype.connect = function (...args) {
  // Node passes on its own calls' arguments as one list.
  const { host } = args.flat()[0];
  if (host === "127.0.0.1") return connect.apply(this, args);
  process.stderr.write(`a connection to ${host} was refused\n`);
  process.nextTick(() => this.destroy(new Error(`${host} is not on loopback`)));
  return this;
};
