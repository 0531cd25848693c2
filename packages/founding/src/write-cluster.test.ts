import { execFileSync } from "node:child_process";
import { mkdir, mkdtemp, readdir, readFile, rm, stat, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { configFile, jsonFile, secretFile } from "./planned-file.ts";
import { writeCluster } from "./write-cluster.ts";

let scratch: string;

beforeEach(async () => {
  scratch = await mkdtemp(join(tmpdir(), "quorate-write-"));
});
afterEach(() => rm(scratch, { recursive: true, force: true }));

const open = jsonFile("charter.json", {});
const plan = { files: [open, configFile("a/node.json", {}), secretFile("a/node.key", "00")] };

test("keys and configurations can be read by their owner alone", async () => {
  const target = join(scratch, "deep", "cluster");
  await writeCluster(plan, target);
  for (const file of plan.files) {
    const { mode } = await stat(join(target, file.path));
    expect(mode & 0o077, file.path).toBe(file.secret ? 0 : 0o044);
    expect(await readFile(join(target, file.path), "utf8")).toBe(file.content);
  }
});

test("git ignores all that is written into a checkout", async () => {
  const git = (...words: string[]) =>
    execFileSync("git", words, { cwd: scratch, encoding: "utf8" });
  git("init", "--quiet");
  await writeFile(join(scratch, "mine"), "");
  await writeCluster(plan, join(scratch, "frida"));
  expect(git("ls-files", "--others", "--exclude-standard")).toBe("mine\n");
});

test("a place that can't be renamed into is refused with a remedy, and no key is left", async () => {
  await mkdir(join(scratch, "volume"));
  await symlink("volume", join(scratch, "link"));
  await expect(writeCluster(plan, join(scratch, "link"))).rejects.toThrow(
    /link can't be created \(ENOTDIR\).*Name a new directory/,
  );
  expect(await readdir(scratch, { recursive: true })).toEqual(["link", "volume"]);
  await writeCluster(plan, join(scratch, "link", "new"));
  expect(await readdir(join(scratch, "volume", "new"))).toContain("charter.json");
});

test("an empty directory is taken, one that holds anything is refused and left as it was", async () => {
  const empty = join(scratch, "empty");
  await mkdir(empty);
  await writeCluster(plan, empty);
  expect(await readdir(empty)).toContain("charter.json");

  const taken = join(scratch, "taken");
  await mkdir(taken);
  await writeFile(join(taken, "mine"), "precious");
  await expect(writeCluster(plan, taken)).rejects.toThrow(`${taken} is not empty`);
  expect(await readdir(taken)).toEqual(["mine"]);
});

test("a write that fails half-way leaves nothing behind", async () => {
  // The same path twice: the second is refused by the file system.
  const broken = { files: [...plan.files, open] };
  await expect(writeCluster(broken, join(scratch, "cluster"))).rejects.toThrow("EEXIST");
  expect(await readdir(scratch)).toEqual([]);
});
