import { chmod, readFile, stat, writeFile } from "node:fs/promises";
import { expect, test } from "vitest";
import { useScratch } from "../../testing/fixtures.ts";
import { updateConfig } from "./cluster-directory.ts";

const at = useScratch("test");

test.each([0o600, 0o640])(
  "a configuration stays readable by the same users when settings are put into it: %i",
  async (mode) => {
    const file = at("submitter.json");
    const postgres = { url: "postgres://quorate:secret@db/quorate" };
    await writeFile(file, JSON.stringify({ etcd: { hosts: ["http://a"] }, postgres }));
    await chmod(file, mode);
    await updateConfig(file, "etcd", { userName: "submitter" });
    expect((await stat(file)).mode & 0o777).toBe(mode);
    expect(JSON.parse(await readFile(file, "utf8"))).toEqual({
      etcd: { hosts: ["http://a"], userName: "submitter" },
      postgres,
    });
  },
);
