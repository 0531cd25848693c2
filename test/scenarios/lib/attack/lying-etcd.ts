import { once } from "node:events";
import {
  connect,
  constants,
  createServer,
  type IncomingHttpHeaders,
  type ServerHttp2Stream,
} from "node:http2";
import type { AddressInfo } from "node:net";
import { Transform } from "node:stream";

/** The cluster's keys, or others that the attacker has put beside them. `either`: a world is drawn for each call. */
export type Shown = "truth" | "tale" | "either";

/** Where a world's keys are in the real etcd. Of one length, so that every message keeps its own. */
const ROOTS = { truth: Buffer.from("/quorate/"), tale: Buffer.from("/another/") } as const;

const WATCH = "/etcdserverpb.Watch/Watch";
/** Of a gRPC message: whether it is compressed, and its length. */
const HEADER_BYTES = 5;

/**
 * An etcd that is wholly the attacker's. Each process has a door of its own to it, and behind the door one of two worlds. Both
 * are in one real etcd, under other keys: so they share their revisions, and who is moved to the other world finds that the
 * history goes on there.
 * @param names whom it tells from one another @param draw a number from 0 up to 1
 */
export async function openLyingEtcd(
  endpoint: string,
  names: readonly string[],
  draw: () => number,
) {
  const doors = new Map<string, Awaited<ReturnType<typeof openDoor>>>();
  for (const name of names) doors.set(name, await openDoor(endpoint, draw));
  return {
    /** Where a process finds its etcd. It is shown the truth until told otherwise. */
    urlFor: (name: string): string => doors.get(name)!.url,
    show: (name: string, shown: Shown): void => doors.get(name)!.show(shown),
    close: () => Promise.all(doors.values().map((door) => door.close())),
  };
}

export type LyingEtcd = Awaited<ReturnType<typeof openLyingEtcd>>;

async function openDoor(endpoint: string, draw: () => number) {
  // Calls fail on their own when it breaks.
  const etcd = connect(endpoint).on("error", () => {});
  const watches = new Set<ServerHttp2Stream>();
  let shown: Shown = "truth";
  const server = createServer().on("stream", (call, headers) => {
    const drawn = draw() < 0.5 ? "truth" : "tale";
    const root = ROOTS[shown === "either" ? drawn : shown];
    const onward = etcd.request(headers);
    let trailers: IncomingHttpHeaders = {};
    if (headers[":path"] === WATCH) watches.add(call);
    call.on("error", () => {});
    call.on("close", () => {
      watches.delete(call);
      onward.close(constants.NGHTTP2_CANCEL);
    });
    call.on("wantTrailers", () => call.sendTrailers(trailers));
    onward.on("error", () => call.close(constants.NGHTTP2_REFUSED_STREAM));
    onward.on("trailers", (last) => {
      trailers = last;
    });
    onward.on("response", (answer, flags) => {
      if (call.destroyed) return;
      const endStream = (flags & constants.NGHTTP2_FLAG_END_STREAM) !== 0;
      call.respond(answer, { endStream, waitForTrailers: !endStream });
      if (!endStream) onward.pipe(renaming(root, ROOTS.truth)).pipe(call);
    });
    call.pipe(renaming(ROOTS.truth, root)).pipe(onward);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    /** Watches are cut, and come again for what they have not seen. */
    show(next: Shown): void {
      shown = next;
      for (const watch of watches) watch.close(constants.NGHTTP2_REFUSED_STREAM);
    },
    async close(): Promise<void> {
      etcd.destroy();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}

/** Puts one root in place of another in whole gRPC messages, wherever it stands in them. */
function renaming(from: Buffer, to: Buffer): Transform {
  let rest = Buffer.alloc(0);
  return new Transform({
    transform: (chunk: Buffer, _, done) => {
      rest = Buffer.concat([rest, chunk]);
      let end = 0;
      while (rest.length >= end + HEADER_BYTES) {
        const next = end + HEADER_BYTES + rest.readUInt32BE(end + 1);
        if (rest.length < next) break;
        end = next;
      }
      const whole = rest.subarray(0, end);
      rest = rest.subarray(end);
      for (let at = whole.indexOf(from); at >= 0; at = whole.indexOf(from, at + to.length))
        to.copy(whole, at);
      done(null, whole);
    },
  });
}
