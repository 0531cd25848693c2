import { execFile, execFileSync } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http2";
import { buffer } from "node:stream/consumers";
import { promisify } from "node:util";
import { scratchFile } from "@quorate/testkit";
import { expect, test } from "vitest";
import { CURRENT } from "../../../upgrade/lib/releases.ts";
import { LIMITED_HEAP } from "../cluster/peak-memory.ts";
import { deployedSemiSpaceMiB, limitedHeap, slowClock } from "./environment.ts";

test("this checkout's processes get the heap of its entry point", () => {
  expect(limitedHeap(deployedSemiSpaceMiB(CURRENT))).toEqual(LIMITED_HEAP);
});

test("the slow clock reaches worker threads", () => {
  const originMs = Date.now() - 1_000_000_000;
  const env = slowClock(1_000_000, originMs);
  const thread = scratchFile("thread.cjs");
  writeFileSync(
    thread,
    `const { isMainThread, Worker } = require("node:worker_threads");
    console.log(new Date().getTime() - ${originMs});
    if (isMainThread) new Worker(__filename);`,
  );
  expect(execFileSync(process.execPath, [thread], { env, encoding: "utf8" })).toBe("1000\n1000\n");
});

test("a slow process asks etcd for a lease that is longer by its slowdown", async () => {
  let received = "";
  await using server = createServer(async (request, response) => {
    received = (await buffer(request)).toString("hex");
    response.end();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const client = `const session = http2.connect("http://127.0.0.1:${server.address().port}");
    const stream = session.request({ ":method": "POST", ":path": "/etcdserverpb.Lease/LeaseGrant" });
    stream.write(Buffer.from("000000000308c801", "hex"));
    stream.end().resume().on("close", () => session.close());`;
  await promisify(execFile)(process.execPath, ["-e", client], { env: slowClock(100, Date.now()) });
  // The varint c801 is 200 seconds, and a09c01 is 20,000.
  expect(received).toBe("000000000408a09c01");
});
