import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { etcdRestoreCommand } from "./restore-etcd.ts";
import { findRestoreTool } from "./restore-tool.ts";

/** A directory of programs that print their version as etcd's do. */
function release(version: string, ...programs: string[]) {
  const directory = mkdtempSync(join(tmpdir(), "quorate-tools-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  for (const name of programs) {
    const script = `#!/bin/sh\necho '${name} version: ${version}'\n`;
    writeFileSync(join(directory, name), script, { mode: 0o755 });
  }
  return directory;
}

test.each([
  ["3.4.23", ["etcdctl"], "etcdctl"],
  ["3.5.30", ["etcdctl"], "etcdctl"],
  ["3.5.30", ["etcdctl", "etcdutl"], "etcdutl"],
  ["3.7.1", ["etcdutl"], "etcdutl"],
  ["3.6.14", ["etcdctl"], null],
  ["3.10.0", ["etcdctl"], null],
])("with %s's %j on PATH and no server, the tool is %s", async (version, programs, tool) => {
  const PATH = release(version, ...programs);
  expect(await findRestoreTool({ PATH }, null)).toBe(tool && join(PATH, tool));
});

test("the server's own etcdutl comes first, and any etcdutl before an etcdctl", async () => {
  const PATH = release("3.7.1", "etcdutl");
  const current = release("3.6.14", "etcdutl");
  const old = release("3.4.23", "etcdctl");
  expect(await findRestoreTool({ PATH }, join(current, "etcd"))).toBe(join(current, "etcdutl"));
  expect(await findRestoreTool({ PATH }, join(old, "etcd"))).toBe(join(PATH, "etcdutl"));
});

test("QUORATE_ETCDCTL wins, unless it is too new to restore", async () => {
  const PATH = release("3.7.1", "etcdutl");
  const find = (QUORATE_ETCDCTL: string) => findRestoreTool({ PATH, QUORATE_ETCDCTL }, null);
  const old = join(release("3.4.23", "etcdctl"), "etcdctl");
  expect(await find(old)).toBe(old);
  expect(await find(`${old}-misspelled`)).toBe(`${old}-misspelled`);
  const current = release("3.6.14", "etcdctl", "etcdutl");
  expect(await find(join(current, "etcdctl"))).toBe(join(current, "etcdutl"));
});

test("etcdutl keeps the revisions between dump and snapshot, which the projector needs", () => {
  const member = { name: "one", peerUrl: "https://one:2380" };
  const places = { directory: "backup", dataDir: "data", member, members: [member] };
  const command = etcdRestoreCommand({ ...places, tool: "etcdutl", token: "new" });
  expect(command).toMatch(/^etcdutl snapshot restore /);
  expect(command).not.toMatch(/--mark-compacted|--bump-revision/);
});
