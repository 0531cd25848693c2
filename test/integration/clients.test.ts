import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { createNodeClient } from "@quorate/api";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import { soon, startWorld } from "./world.ts";

const ROOT = join(import.meta.dirname, "../..");
const page = await readFile(join(ROOT, "docs/CLIENTS.md"), "utf8");
const { directory, cluster, nodeAt } = await startWorld("clients", { trustees: 2, threshold: 2 });
const project = join(directory, "project");
const run = (file: string, ...args: string[]) => promisify(execFile)(file, args, { cwd: project });

const exampleIn = (language: string): string =>
  new RegExp(`^\`\`\`${language}\n([^]*?)^\`\`\``, "m").exec(page)?.[1] ?? expect.fail(language);

beforeAll(async () => {
  await mkdir(project);
  await writeFile(join(project, "package.json"), '{"type": "module"}');
  const packed = await run(process.execPath, join(ROOT, "scripts/pack-client.mjs"));
  const offline = ["--offline", "--no-audit", "--cache", join(directory, "npm")];
  await run("npm", "install", ...offline, packed.stdout.trim());
});

test("the packed client has types, which the example fits and a number as value does not", async () => {
  await writeFile(join(project, "good.ts"), exampleIn("ts"));
  await writeFile(join(project, "bad.ts"), exampleIn("ts").replace('"42"', "42"));
  const types = ["--types", "node", "--typeRoots", join(ROOT, "node_modules/@types")];
  const flags = ["--noEmit", "--strict", "--skipLibCheck", "--module", "nodenext", ...types];
  const tsc = run(join(ROOT, "node_modules/.bin/tsc"), ...flags, "good.ts", "bad.ts");
  const { stdout } = await tsc.catch((failure: { stdout: string }) => failure);
  expect(stdout.trim()).toMatch(/^bad\.ts\S+ error TS2345: .*$/);
});

test.for([
  ["ts", process.execPath],
  ["python", "python3"],
  ["bash", "bash", "curl"],
] as const)(
  "the %s example outlasts a node that is down, votes, sees the end, and follows events",
  async ([language, program, needed = program], { skip }) => {
    await run(needed, "--version").catch(() => skip(`${needed} is not installed`));
    const [own, other] = [nodeAt(0), createNodeClient(nodeAt(1))];
    const file = join(project, `example.${language}`);
    await writeFile(file, exampleIn(language).replaceAll("tx-1", `tx-${language}`));
    await own.stop();
    const tokenFile = join(cluster.directory, own.nodeId, "vote.token");
    const env = { PATH: process.env["PATH"], QUORATE_NODE: own.url, QUORATE_TOKEN_FILE: tokenFile };
    // In a group of its own, so that curl ends with its shell.
    const child = spawn(program, [file], { env, detached: true });
    const ended = once(child, "close");
    onTestFinished(async () => {
      if (child.exitCode === null) process.kill(-Number(child.pid), "SIGKILL");
      await ended;
    });
    let printed = "";
    for (const out of [child.stdout, child.stderr]) out.on("data", (text) => (printed += text));
    await own.start();
    await other.vote(`tx-${language}`, "42");
    await soon(() => printed, 90_000).toMatch(/CONFIRMED.*42[^]*hello/);
    await other.vote(`later-${language}`, "7");
    await soon(() => printed).toContain(`later-${language}`);
  },
);
