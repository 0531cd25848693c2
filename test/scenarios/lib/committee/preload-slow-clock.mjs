// Loaded into each thread of a node or submitter before the product. Its clocks and timers then run
// BENCH_SLOWDOWN times slower, so the machine seems that many times faster.
// It is JavaScript, because stripping types would add 33 MiB to each process.

import http from "node:http";
import http2 from "node:http2";
import { syncBuiltinESMExports } from "node:module";
import net from "node:net";
import perfHooks from "node:perf_hooks";
import timers from "node:timers";
import timerPromises from "node:timers/promises";

const slowdown = Number(process.env["BENCH_SLOWDOWN"]);
/** The instant at which the slow clock and the real one agree. All processes share it. */
const originMs = Number(process.env["BENCH_ORIGIN_MS"]);
const TIMER_MS_MAX = 2 ** 31 - 1;

const realMsOf = (ms = 0) => Math.min(TIMER_MS_MAX, Math.ceil(ms * slowdown));

function slowClocks() {
  const realNow = Date.now;
  const slowNow = () => originMs + Math.floor((realNow() - originMs) / slowdown);
  Date.now = slowNow;
  globalThis.Date = new Proxy(Date, {
    construct: (target, args, newTarget) =>
      Reflect.construct(target, args.length === 0 ? [slowNow()] : args, newTarget),
  });
  const realElapsed = performance.now.bind(performance);
  performance.now = () => realElapsed() / slowdown;
}

/** Wraps a function whose argument at `index` is a delay. The wrapper keeps its other properties. */
function slowed(start, index) {
  return new Proxy(start, {
    apply: (target, self, args) => {
      args[index] = realMsOf(args[index]);
      return Reflect.apply(target, self, args);
    },
  });
}

function slowTimers() {
  const callbacks = {
    setTimeout: slowed(timers.setTimeout, 1),
    setInterval: slowed(timers.setInterval, 1),
  };
  Object.assign(globalThis, callbacks);
  Object.assign(timers, callbacks);
  Object.assign(timerPromises, {
    setTimeout: slowed(timerPromises.setTimeout, 0),
    setInterval: slowed(timerPromises.setInterval, 0),
  });
  AbortSignal.timeout = slowed(AbortSignal.timeout.bind(AbortSignal), 0);
  // Its timer is native, and would wake the main thread that many times as often.
  const { monitorEventLoopDelay } = perfHooks;
  perfHooks.monitorEventLoopDelay = ({ resolution = 10 } = {}) =>
    monitorEventLoopDelay({ resolution: realMsOf(resolution) });
}

/** Node's sockets and HTTP servers use timers of their own. */
function slowSocketTimeouts() {
  const socket = net.Socket.prototype;
  socket.setTimeout = slowed(Reflect.get(socket, "setTimeout"), 0);
  const server = http.Server.prototype;
  server.listen = new Proxy(Reflect.get(server, "listen"), {
    apply: (listen, self, args) => {
      self.requestTimeout = realMsOf(self.requestTimeout);
      self.headersTimeout = realMsOf(self.headersTimeout);
      return Reflect.apply(listen, self, args);
    },
  });
}

/** A lease's request has gRPC's header of five bytes, the tag of the TTL, and its seconds as a varint. */
function withSlowTtl(message) {
  const end = 1 + message.findIndex((byte, i) => i > 5 && byte < 128);
  const seconds = message.subarray(6, end).reduceRight((sum, byte) => 128 * sum + (byte % 128), 0);
  const varint = [];
  let rest = seconds * slowdown;
  for (; rest >= 128; rest = Math.floor(rest / 128)) varint.push(128 + (rest % 128));
  const slow = Buffer.from([...message.subarray(0, 6), ...varint, rest, ...message.subarray(end)]);
  slow.writeUInt32BE(slow.length - 5, 1);
  return slow;
}

/** etcd keeps real time, so it must be given longer deadlines for calls, and longer leases. */
function slowEtcdTimes() {
  const { connect } = http2;
  http2.connect = (...args) => {
    const session = connect(...args);
    const request = session.request.bind(session);
    session.request = (headers = {}, options) => {
      const [, ms] = /^(\d+)m$/.exec(String(headers["grpc-timeout"])) ?? [];
      const timeout = ms && { "grpc-timeout": `${Math.ceil(realMsOf(Number(ms)) / 1_000)}S` };
      const stream = request(Object.assign({}, headers, timeout), options);
      if (headers[":path"] === "/etcdserverpb.Lease/LeaseGrant")
        stream.write = new Proxy(stream.write.bind(stream), {
          apply: (write, self, [message, ...rest]) =>
            Reflect.apply(write, self, [withSlowTtl(message), ...rest]),
        });
      return stream;
    };
    return session;
  };
}

slowClocks();
slowTimers();
slowSocketTimeouts();
slowEtcdTimes();
syncBuiltinESMExports();
