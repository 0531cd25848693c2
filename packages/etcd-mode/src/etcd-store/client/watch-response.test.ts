import { createRequire } from "node:module";
import type { IWatchResponse } from "etcd3";
import protobuf from "protobufjs";
import { expect, test } from "vitest";
import { readWatchResponse } from "./watch-response.ts";

const proto = createRequire(import.meta.url).resolve("etcd3/proto/rpc.proto");
const type = new protobuf.Root().loadSync(proto, { keepCase: true }).lookupType("WatchResponse");
const decode = (bytes: Buffer) => type.toObject(type.decode(bytes), { longs: String });
const read = (bytes: Uint8Array) =>
  readWatchResponse(Buffer.from(bytes), decode as (bytes: Buffer) => IWatchResponse);

const kv = { key: Buffer.from("/ké"), create_revision: 3, mod_revision: 2 ** 40 + 2 ** 31 };
const put = { ...kv, version: 2, value: Buffer.from("é"), lease: "-5" };
const events = [
  { kv: put, prev_kv: { key: Buffer.from("/other") } },
  { type: "Delete", kv },
];
const bytes = type
  .encode(type.fromObject({ header: { revision: 9 }, fragment: true, events }))
  .finish();

test("events are read as etcd's own definition writes them, and other fields are kept", () => {
  const common = { key: "/ké", revision: kv.mod_revision };
  const response = read(bytes);
  expect({ ...response, events: [...response.events] }).toEqual({
    header: { revision: "9" },
    fragment: true,
    events: [
      { ...common, isDelete: false, value: put.value, version: 2 },
      { ...common, isDelete: true, value: Buffer.alloc(0), version: 0 },
    ],
  });
});

test("a response that is cut short is refused", () => {
  expect(() => read(bytes.subarray(0, -1))).toThrow(RangeError);
});
