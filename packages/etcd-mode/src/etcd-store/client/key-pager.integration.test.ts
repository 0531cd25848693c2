import { createHash } from "node:crypto";
import { memoryLogger, realClock } from "@quorate/testkit";
import { afterAll, expect, test, vi } from "vitest";
import { useEtcd } from "../testing/use-etcd.ts";
import { EtcdHosts } from "./etcd-hosts.ts";
import { KeyPager } from "./key-pager.ts";
import { chunksOf, put } from "./ops.ts";

const { endpoints } = await useEtcd();
const hosts = new EtcdHosts(
  { hosts: endpoints, requestTimeoutMs: 20_000 },
  { clock: realClock, logger: memoryLogger() },
);
afterAll(() => hosts.close());

async function putAll(keys) {
  for (const part of chunksOf(keys, 128))
    await hosts.write("commit", { success: part.map((key) => put(key, "")) });
}

async function readAll(pager, limit) {
  const keys = [];
  let after = null;
  do {
    const page = await pager.read(after, limit);
    keys.push(...page.kvs.map(({ key }) => key.toString("latin1")));
    after = page.next;
  } while (after !== null);
  return keys;
}

test.each([
  ["numbered", (i) => `payout:2030:${i}`],
  ["hashed", (i) => createHash("sha256").update(`${i}`).digest("hex")],
])(
  "%s keys come once each, and etcd does not count the rest for every page",
  async (name, idOf) => {
    const ids = ["!", "~", "\xff\xff", ...Array.from({ length: 25_000 }, (_, i) => idOf(i))];
    const keys = ids.map((id) => `/${name}/${id}`).sort();
    await putAll([`/${name}.`, ...keys, `/${name}0`]);
    const pager = new KeyPager(hosts, "list", `/${name}/`);
    const txn = vi.spyOn(hosts, "txn");
    expect(await readAll(pager, 250)).toEqual(keys);
    const counts = txn.mock.settledResults.map(({ value }) =>
      Number(value.responses[0].response_range.count),
    );
    txn.mockRestore();
    // Plain paging has 60 such reads among its 100.
    expect(counts.filter((count) => count > 10_000).length).toBeLessThan(15);
    expect(counts.length).toBeLessThan(200);
  },
);

test("a key before the first one of the last read is found, and a huge key ends no list", async () => {
  const keys = ["/odd/a", "/odd/b", `/odd/${"c".repeat(1_000_000)}`, "/odd/d"];
  const pager = new KeyPager(hosts, "list", "/odd/");
  await putAll(keys.slice(1));
  await pager.read(null, 1);
  await putAll(keys.slice(0, 1));
  expect(await readAll(pager, 1)).toEqual(keys);
});
