import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { keepingEtcdSize, peekEtcdSize, readEtcdSize } from "./etcd-size.ts";

const directory = mkdtempSync(join(tmpdir(), "quorate-etcd-size-"));
afterAll(() => rmSync(directory, { recursive: true }));

test("the next start reads the size that was stored last", async () => {
  const place = { chartersFile: join(directory, "charters.json") };
  const first = keepingEtcdSize(place);
  expect(first.storedSize).toBeNull();
  await first.storeSize(1);
  await first.storeSize(3);
  expect(keepingEtcdSize(place).storedSize).toBe(3);
});

test.each(["", "\0\0\0", '{"members":', "[3]", '{"members":0}', '{"members":"3"}'])(
  "a process refuses the damaged file %j, and a command does without it",
  (content) => {
    const place = { chartersFile: join(directory, "damaged.json") };
    writeFileSync(`${place.chartersFile}.etcd`, content);
    expect(() => readEtcdSize(place)).toThrow(/damaged\.json\.etcd, .* is damaged\. Remove it/);
    expect(peekEtcdSize(place)).toBeNull();
  },
);
