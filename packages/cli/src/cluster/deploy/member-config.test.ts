import { type Bytes32, parseBytes32, parseClusterId, unwrap } from "@quorate/core";
import { expect, it } from "vitest";
import {
  isForOtherUrl,
  memberConfig,
  type MemberSettings,
  membersOf,
  updatedMemberConfig,
} from "./member-config.ts";

const fingerprint: Bytes32 = unwrap(parseBytes32(`0x${"ab".repeat(32)}`));
const charter = { clusterId: unwrap(parseClusterId("prod")), fingerprint };

function planOf(...urls: readonly string[]) {
  const planned = membersOf(urls);
  const members = planned.ok ? planned.value : expect.fail(planned.error);
  const settings: MemberSettings = { members, charter, quotaBytes: 1_000, state: "new" };
  const first = members[0] ?? expect.fail("no member");
  return { members, settings, first, text: memberConfig(first, settings) };
}

it.each([
  ["https://etcd-1:2379", "https://0.0.0.0:2380", "https://etcd-1:2380"],
  ["https://10.0.0.1:2379", "https://0.0.0.0:2380", "https://10.0.0.1:2380"],
  ["https://[fd00::1]:2379", "https://[::]:2380", "https://[fd00::1]:2380"],
  ["http://127.0.0.1:4000", "http://127.0.0.1:4001", "http://127.0.0.1:4001"],
])("the member at %s listens for peers on %s", (url, listened, advertised) => {
  const { text } = planOf(url);
  expect(text).toContain(`\nlisten-peer-urls: "${listened}"\n`);
  expect(text).toContain(`\ninitial-advertise-peer-urls: "${advertised}"\n`);
  expect(text.includes("transport-security")).toBe(url.startsWith("https"));
});

it("members on one host get names, files and data directories of their own", () => {
  expect(planOf("https://one:2379", "https://one:2479", "https://two:2379").members).toMatchObject([
    { name: "one-2379", configFile: "etcd-2379.yaml", dataDirectory: "data-2379" },
    { name: "one-2479", configFile: "etcd-2479.yaml", dataDirectory: "data-2479" },
    { name: "two", configFile: "etcd.yaml", dataDirectory: "data" },
  ]);
});

it.each([
  [["https://one:2379", "http://two:2379"], "others with http://"],
  [["https://one:2379", "https://one:2381"], "too close"],
  [["https://one:2379", "https://one:2379"], "too close"],
  [["https://one:65534"], "too high"],
])("members can't run at %j", (urls, why) => {
  expect(membersOf(urls)).toEqual({ ok: false, error: expect.stringContaining(why) });
});

it("an update keeps the operator's changes, also in a file that an editor has reformatted", () => {
  const { text } = planOf("https://one:2379", "https://two:2379");
  const edited = text
    .replace('data-dir: "data"', "data-dir: /var/lib/etcd")
    .replace("bytes: 1000", "bytes: 5000")
    .replace("initial-cluster: ", "initial-cluster:\n  ")
    .replaceAll("\n", "\r\n");
  const { settings, first } = planOf("https://one:2379", "https://three:2379");
  const later: MemberSettings = { ...settings, state: "existing" };
  const updated = updatedMemberConfig(edited, later, undefined);
  expect(updated.split("\r\n")).toEqual(
    memberConfig(first, { ...later, quotaBytes: 5_000 })
      .replace('"data"', "/var/lib/etcd")
      .split("\n"),
  );
  expect(updatedMemberConfig(updated, later, 7_000)).toContain("\nquota-backend-bytes: 7000\r\n");
  expect(isForOtherUrl(updated, first)).toBe(false);
  expect(isForOtherUrl(updated, planOf("https://one:2479").first)).toBe(true);
});

it("every file bounds the Raft log, and an update keeps the operator's own bound", () => {
  const { text, settings } = planOf("https://one:2379");
  const bound = "\nsnapshot-count: 1000\n";
  expect(text).toContain(bound);
  expect(updatedMemberConfig(text.replace(bound, "\n"), settings, undefined)).toContain(bound);
  const commented = text.replace(bound, "\n# snapshot-count: 2000\n");
  expect(updatedMemberConfig(commented, settings, undefined)).toContain(bound);
  const own = text.replace(bound, "\nsnapshot-count: 2000\n");
  expect(updatedMemberConfig(own, settings, undefined)).toBe(own);
});
