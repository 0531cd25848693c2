import { createRequire } from "node:module";
import { join } from "node:path";
import { compileFunction } from "node:vm";
import { expect, test } from "vitest";
import { REPOSITORY } from "./lint.ts";

const PROTO = createRequire(import.meta.url).resolve("etcd3/proto/rpc.proto");
const require = createRequire(PROTO);
/** As etcd3 gives them. */
const OPTIONS = { keepCase: true, longs: String, enums: String, defaults: true, oneofs: true };

interface Type {
  readonly values?: object;
  readonly fieldsArray: readonly Field[];
}
type Field = { name: string; type: string; repeated: boolean; resolvedType: Type | null };

/** A message with all of its fields, down to a depth. */
function sampleOf({ values, fieldsArray }: Type, depth: number): unknown {
  if (values !== undefined) return Object.keys(values).at(-1);
  if (depth === 0) return {};
  const entries = fieldsArray.map(({ name, type, repeated, resolvedType }) => {
    const plain = type === "bytes" ? Buffer.from(name) : "9007199254740993";
    const value = resolvedType === null ? plain : sampleOf(resolvedType, depth - 1);
    return [name, repeated ? [value, value] : value];
  });
  return Object.fromEntries(entries);
}

test("a bundle writes and reads each message of etcd as gRPC's own loader does", () => {
  const { compileServices } = require(join(REPOSITORY, "scripts/lib/grpc-services.mjs"));
  const source = `"use strict"; return ${compileServices(PROTO)}`;
  const compiled = compileFunction(source, ["require"])(require)(OPTIONS);
  const loaded = require("@grpc/proto-loader").loadSync(PROTO, OPTIONS);
  const { loadProtosWithOptionsSync } = require("@grpc/proto-loader/build/src/util.js");
  const root = loadProtosWithOptionsSync(PROTO, OPTIONS);
  const services = Object.keys(loaded).filter((name) => !("format" in loaded[name]));
  expect(services).toContain("etcdserverpb.KV");
  for (const service of services)
    for (const method of root.lookupService(service).methodsArray) {
      const { requestSerialize, responseDeserialize, ...rest } = compiled[service][method.name];
      const original = loaded[service][method.name];
      const { path, originalName, requestStream, responseStream } = original;
      expect(rest).toEqual({ path, originalName, requestStream, responseStream });
      for (const depth of [0, 1, 2, 5]) {
        const request = sampleOf(method.resolvedRequestType, depth);
        expect(requestSerialize(request)).toEqual(original.requestSerialize(request));
        const bytes = original.responseSerialize(sampleOf(method.resolvedResponseType, depth));
        expect(responseDeserialize(bytes)).toStrictEqual(original.responseDeserialize(bytes));
      }
    }
});
