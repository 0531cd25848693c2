// Loaded into each thread of a node or submitter before the product. Its clocks and timers then run
// BENCH_SLOWDOWN times slower, so the machine seems that many times faster.

import http from "node:http";
import http2 from "node:http2";
import { syncBuiltinESMExports } from "node:module";
import net from "node:net";
import timers from "node:timers";
import timerPromises from "node:timers/promises";

const slowdown = Number(process.env["BENCH_SLOWDOWN"]);
/** The instant at which the slow clock and the real one agree. All processes share it. */
const originMs = Number(process.env["BENCH_ORIGIN_MS"]);
const TIMER_MS_MAX = 2 ** 31 - 1;

const realMsOf = (ms = 0): number => Math.min(TIMER_MS_MAX, Math.ceil(ms * slowdown));

function slowClocks(): void {
  const realNow = Date.now;
  const slowNow = (): number => originMs + Math.floor((realNow() - originMs) / slowdown);
  Date.now = slowNow;
  globalThis.Date = new Proxy(Date, {
    construct: (target, args, newTarget) =>
      Reflect.construct(target, args.length === 0 ? [slowNow()] : args, newTarget),
  });
  const realElapsed = performance.now.bind(performance);
  performance.now = () => realElapsed() / slowdown;
}

/** Wraps a function whose argument at `index` is a delay. The wrapper keeps its other properties. */
function slowed<F extends (...args: never[]) => unknown>(start: F, index: number): F {
  return new Proxy(start, {
    apply: (target, self, args) => {
      args[index] = realMsOf(args[index]);
      return Reflect.apply(target, self, args);
    },
  });
}

function slowTimers(): void {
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
}

/** Node's sockets and HTTP servers use timers of their own. */
function slowSocketTimeouts(): void {
  const socket: { setTimeout: (ms: number) => unknown } = net.Socket.prototype;
  socket.setTimeout = slowed(socket.setTimeout, 0);
  const server: { listen: () => unknown } = http.Server.prototype;
  server.listen = new Proxy(server.listen, {
    apply: (listen, self: http.Server, args) => {
      self.requestTimeout = realMsOf(self.requestTimeout);
      self.headersTimeout = realMsOf(self.headersTimeout);
      return Reflect.apply(listen, self, args);
    },
  });
}

/** etcd keeps real time, and would cancel a call as soon as the deadline in its header has passed. */
function slowGrpcDeadlines(): void {
  const { connect } = http2;
  http2.connect = (...args: Parameters<typeof connect>) => {
    const session = connect(...args);
    const request = session.request.bind(session);
    session.request = (headers: http2.OutgoingHttpHeaders = {}, options) => {
      const [, ms] = /^(\d+)m$/.exec(String(headers["grpc-timeout"])) ?? [];
      const timeout = ms && { "grpc-timeout": `${Math.ceil(realMsOf(Number(ms)) / 1_000)}S` };
      return request({ ...headers, ...timeout }, options);
    };
    return session;
  };
}

slowClocks();
slowTimers();
slowSocketTimeouts();
slowGrpcDeadlines();
syncBuiltinESMExports();
