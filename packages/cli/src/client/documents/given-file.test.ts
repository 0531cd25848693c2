import { hash } from "node:crypto";
import { mkdtempDisposableSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createNodeClient, refuse } from "@quorate/api";
import { LIST_LIMITS } from "@quorate/core";
import { expect, test } from "vitest";
import { recordingTerminal } from "../../testing/test-terminal.ts";
import { checkFileFlags, valueOfFile } from "./given-file.ts";

test.each([
  [{ list: "a", document: "b" }, "only one of --document and --list"],
  [{ list: "a", number: "5" }, "only one of --list and a value"],
  [{ document: "a", hash: "b" }, "only one of --document and --hash"],
  [{ list: "a", file: "b" }, "only one of --list and --file"],
  [{ document: "a", decimals: [0] }, "need --list"],
  [{ list: "a", algorithm: "sha256" }, "leave out --algorithm"],
  [{ document: "a", asWritten: true }, "--as-written needs"],
])("%j is refused, and no flag is ignored", (given, message) => {
  expect(() => checkFileFlags(given)).toThrow(message);
});

test("a dry run, an oversized file and an unreadable one send nothing", async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), "given-"));
  const path = join(directory.path, "file");
  const sent: string[] = [];
  const fetch = async (url: string) => (sent.push(url), new Response());
  const clients = [createNodeClient({ url: "http://127.0.0.1:1", token: undefined, fetch })];
  const valueOf = (given: object) => valueOfFile("q", path, given, clients, recordingTerminal());
  const refused = (why: string) => ({ exitCode: 2, message: expect.stringContaining(why) });

  await expect(valueOf({ document: path })).rejects.toMatchObject(refused("no value was given"));
  writeFileSync(path, "text\n");
  expect(await valueOf({ document: path, dryRun: true })).toBe(`0x${hash("sha256", "text\n")}`);
  await expect(valueOf({ list: path, dryRun: true })).rejects.toMatchObject({ exitCode: 2 });
  truncateSync(path, LIST_LIMITS.bytesMax + 1);
  await expect(valueOf({ document: path })).rejects.toMatchObject(refused("larger than 128 MiB"));
  for (const dryRun of [true, undefined])
    await expect(valueOf({ list: path, dryRun })).rejects.toThrow(/128 MiB: remove [^-]*$/);
  expect(sent).toEqual([]);
});

test("if the node's store takes no file, the command computes the value itself, and warns", async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), "given-"));
  const path = join(directory.path, "file");
  writeFileSync(path, "text\n");
  const { status, body } = refuse("DOCUMENTS_UNAVAILABLE", { why: "the disk is nearly full" });
  const fetch = async () => Response.json(body, { status, headers: { "quorate-answer": "1" } });
  const client = createNodeClient({ url: "http://127.0.0.1:1", token: undefined, fetch });
  const clients = [{ ...client, status: async () => ({ nodeId: "ada" }) }];
  const out = recordingTerminal();
  const value = await valueOfFile("q", path, { document: path }, clients, out);
  expect(value).toBe(`0x${hash("sha256", "text\n")}`);
  expect(out.stderr()).toContain("warning: a node lacks the file: the disk is nearly full");
});

test.each([true, undefined])("ignored columns are named (dry run: %s)", async (dryRun) => {
  using directory = mkdtempDisposableSync(join(tmpdir(), "given-"));
  const path = join(directory.path, "file");
  writeFileSync(path, `name,to,amount\nAl,0x${"a".repeat(40)},5\n`);
  const stored = { kind: "list", types: ["address"], rows: 1, totals: [null], missing: null };
  const clients = [{ status: async () => ({ nodeId: "ada" }), storeList: async () => stored }];
  const out = recordingTerminal();
  await valueOfFile("q", path, { list: path, dryRun }, clients, out);
  expect(out.stderr()).toContain('took the columns "to", "amount", and ignored "name"');
});

test("a million payouts fit in a file, with the amounts that the manual states", () => {
  const address = `0x${"a".repeat(40)}`;
  const amount = String(2n ** 256n - 1n);
  for (const line of [
    `"${address}","${amount}"`,
    `["${address}", "${amount}"]`,
    `{"address": "${address}", "amount": "${"9".repeat(60)}"}`,
  ])
    expect(`${line}\r\n`.length * (LIST_LIMITS.rowsMax + 1)).toBeLessThan(LIST_LIMITS.bytesMax);
});
