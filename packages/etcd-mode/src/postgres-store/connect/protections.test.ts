import { expect, test } from "vitest";
import { unusedParameters } from "./protections.ts";

test.each([
  ["sslmode=require&channelBinding=require", ["channelBinding is not read: write channel_binding"]],
  ["sslMode=verify-full", ["sslMode is not read: write sslmode"]],
  ["ssl-mode=require", ["ssl-mode is not read: write sslmode"]],
  ["sslmode=require&channel_binding=require&supa=base-pooler.x&pgbouncer=true", []],
])("a misspelt protection is named in %s", (query, sentences) => {
  expect(unusedParameters(`postgres://ann@db.example/main?${query}`)).toEqual(sentences);
});
