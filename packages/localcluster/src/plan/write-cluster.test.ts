import { mkdir, mkdtemp, readdir, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DEFAULT_RULES, parseClusterId, unwrap } from "@quorate/core";
import { afterEach, beforeEach, expect, test } from "vitest";
import { readCharterFile } from "../charter-file.ts";
import { LocalClusterError } from "../errors.ts";
import { containerAddresses } from "./addresses.ts";
import { planCluster } from "./cluster-plan.ts";
import { writeCluster } from "./write-cluster.ts";

let scratch: string;

beforeEach(async () => {
  scratch = await mkdtemp(join(tmpdir(), "quorate-write-"));
});
afterEach(() => rm(scratch, { recursive: true, force: true }));

const plan = unwrap(
  planCluster(
    {
      clusterId: unwrap(parseClusterId("test")),
      trustees: 3,
      threshold: 2,
      rules: DEFAULT_RULES,
      etcdHosts: ["http://127.0.0.1:2379"],
      postgresUrl: "postgres://127.0.0.1/postgres",
      chain: {
        rpcUrls: ["http://127.0.0.1:8545"],
        chainId: 1,
        finality: "finalized",
        pollMs: 250,
      },
      logLevel: "info",
    },
    containerAddresses,
  ),
);

test("keys and configurations can be read by their owner alone", async () => {
  const target = join(scratch, "deep", "cluster");
  await writeCluster(plan, target);
  for (const file of plan.files) {
    const { mode } = await stat(join(target, file.path));
    expect(mode & 0o077, file.path).toBe(file.secret ? 0 : 0o044);
  }
  expect((await readCharterFile(join(target, "charter.json"))).charter.trustees).toHaveLength(3);
});

test("an empty directory is taken, one that holds anything is refused and left as it was", async () => {
  const empty = join(scratch, "empty");
  await mkdir(empty);
  await writeCluster(plan, empty);
  expect(await readdir(empty)).toContain("charter.json");

  const taken = join(scratch, "taken");
  await mkdir(taken);
  await writeFile(join(taken, "mine"), "precious");
  await expect(writeCluster(plan, taken)).rejects.toMatchObject({
    message: expect.stringContaining(`${taken} is not empty`),
  });
  expect(await readdir(taken)).toEqual(["mine"]);
});

test("a write that fails half-way leaves nothing behind", async () => {
  const [first] = plan.files;
  if (first === undefined) throw new Error("no files");
  // The same path twice: the second is refused by the file system.
  const broken = { ...plan, files: [...plan.files, first] };
  await expect(writeCluster(broken, join(scratch, "cluster"))).rejects.toThrow("EEXIST");
  expect(await readdir(scratch)).toEqual([]);
});

test("a charter file that is missing or no JSON is named in the error", async () => {
  const path = join(scratch, "charter.json");
  await expect(readCharterFile(path)).rejects.toThrow(`there is no charter file ${path}`);
  await writeFile(path, "{");
  await expect(readCharterFile(path)).rejects.toBeInstanceOf(LocalClusterError);
  await expect(readCharterFile(path)).rejects.toThrow(`${path} is not JSON`);
});
