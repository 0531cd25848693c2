import { expect, test } from "vitest";
import { advertisedUrls } from "./members.ts";

test.each([
  ["http://e2:2379", "http://e1:2379", ["http://e2:2379"]],
  ["http://e2:2379", "https://e1:2379", ["https://e2:2379"]],
  ["http://localhost:2379", "http://e1:2379", []],
  ["http://0.0.0.0:2379", "http://e1:2379", []],
  ["http://localhost:2", "http://127.0.0.1:1", ["http://localhost:2"]],
  ["unix:///run/etcd.sock", "http://e1:2379", []],
])("a member that advertises %s beside %s is asked at %j", (advertised, configured, asked) => {
  expect(advertisedUrls({ id: "1", name: "e2", clientUrls: [advertised] }, configured)).toEqual(
    asked,
  );
});
