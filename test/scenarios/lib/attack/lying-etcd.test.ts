import { once } from "node:events";
import { connect, createServer } from "node:http2";
import type { AddressInfo } from "node:net";
import { afterEach, beforeEach, expect, test } from "vitest";
import { type LyingEtcd, openLyingEtcd } from "./lying-etcd.ts";

const ends: (() => unknown)[] = [];
let etcd: LyingEtcd;
/** What has reached the real one. */
let asked: string[];

/** A gRPC message. */
function message(text: string): Buffer {
  const header = Buffer.alloc(5);
  header.writeUInt32BE(text.length, 1);
  return Buffer.concat([header, Buffer.from(text)]);
}

/** Answers each call with what it was asked, in pieces. */
beforeEach(async () => {
  asked = [];
  const real = createServer();
  real.on("stream", (call) => {
    call.respond({ ":status": 200 }, { waitForTrailers: true });
    call.on("wantTrailers", () => call.sendTrailers({ "grpc-status": "0" }));
    call.on("data", (bytes: Buffer) => {
      asked.push(bytes.toString());
      call.write(bytes.subarray(0, 9));
      setImmediate(() => call.write(bytes.subarray(9)));
    });
    call.on("end", () => setImmediate(() => call.end()));
    call.on("error", () => {});
  });
  await new Promise<void>((resolve) => real.listen(0, "127.0.0.1", resolve));
  const { port } = real.address() as AddressInfo;
  etcd = await openLyingEtcd(`http://127.0.0.1:${port}`, ["a", "b"], () => 0.9);
  ends.push(
    () => etcd.close(),
    () => real.close(),
  );
});

afterEach(async () => {
  for (const end of ends.splice(0)) await end();
});

function call(name: string, path = "/etcdserverpb.KV/Range") {
  const session = connect(etcd.urlFor(name));
  ends.unshift(() => session.destroy());
  return session.request({ ":path": path, ":method": "POST" });
}

async function answer(name: string): Promise<unknown> {
  const request = call(name);
  const status = once(request, "trailers").then(([trailers]) => trailers["grpc-status"]);
  request.end(message("get /quorate/x/a to /quorate/x0"));
  const bytes = (await request.toArray()).map((chunk) => chunk.toString()).join("");
  return [bytes.slice(5), await status];
}

test("each process is answered from the world that it is shown, under the names it knows", async () => {
  etcd.show("b", "tale");
  const same = ["get /quorate/x/a to /quorate/x0", "0"];
  expect(await answer("a")).toEqual(same);
  expect(await answer("b")).toEqual(same);
  expect(asked.map((bytes) => bytes.slice(5))).toEqual([
    "get /quorate/x/a to /quorate/x0",
    "get /another/x/a to /another/x0",
  ]);
});

test("a watch ends when its process is shown another world", async () => {
  const watch = call("a", "/etcdserverpb.Watch/Watch");
  watch.write(message("/quorate/"));
  await once(watch, "data");
  const broken = once(watch, "error");
  etcd.show("a", "either");
  expect(String(await broken)).toContain("REFUSED_STREAM");
});
