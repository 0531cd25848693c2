import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { appCommand } from "@quorate/localcluster";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { newDirectory, soon } from "./world.ts";

const ROOT = join(import.meta.dirname, "../..");
const page = await readFile(join(ROOT, "docs/build/clients.md"), "utf8");
const directory = await newDirectory();
const project = join(directory, "project");
const run = (file: string, ...args: string[]) => promisify(execFile)(file, args, { cwd: project });
const quorate = (...argv: string[]) =>
  run(process.execPath, ...appCommand("@quorate/cli"), ...argv);
const dev = (...argv: string[]) => quorate("dev", ...argv);
let urls: string[] = [];

/** The second trustee votes. */
const vote = (txId: string, value: string) => quorate("vote", txId, value, "--node", urls[1]!);

/** It runs on the client's own package here. package.test.ts has the one of "quorate/client". */
const exampleIn = (language: string): string =>
  new RegExp(`^\`\`\`${language}\n([^]*?)^\`\`\``, "m")
    .exec(page)?.[1]
    .replace("quorate/client", "@quorate/api") ?? expect.fail(language);

beforeAll(async () => {
  await mkdir(project);
  await writeFile(join(project, "package.json"), '{"type": "module"}');
  const packed = await run(process.execPath, join(ROOT, "scripts/pack-client.mjs"));
  const offline = ["--offline", "--no-audit", "--cache", join(directory, "npm")];
  await run("npm", "install", ...offline, packed.stdout.trim());
  const shape = ["--trustees=2", "--threshold=2", "--base-port=0"];
  const { stdout } = await dev("up", "--detach", "--json", ...shape);
  urls = JSON.parse(stdout).nodes.map(({ url }: { url: string }) => url);
}, 240_000);
afterAll(() => dev("down"), 60_000);

test("the packed client has types, which the example fits and a number as value does not", {
  timeout: 60_000,
}, async () => {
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
  { timeout: 180_000 },
  async ([language, program, needed = program], { skip }) => {
    await run(needed, "--version").catch(() => skip(`${needed} is not installed`));
    const file = join(project, `example.${language}`);
    await writeFile(file, exampleIn(language).replaceAll("tx-1", `tx-${language}`));
    await dev("stop", "trustee-1");
    const exports = exampleIn("sh").replace("http://127.0.0.1:7701", urls[0]!);
    const words = ["-c", `${exports}exec "$@"`, "sh", program, file];
    const env = { PATH: process.env["PATH"] };
    // In a group of its own, so that curl ends with its shell.
    const child = spawn("sh", words, { env, cwd: project, detached: true });
    const ended = once(child, "close");
    onTestFinished(async () => {
      if (child.exitCode === null) process.kill(-Number(child.pid), "SIGKILL");
      await ended;
    });
    let printed = "";
    for (const out of [child.stdout, child.stderr]) out.on("data", (text) => (printed += text));
    await dev("restart", "trustee-1");
    await vote(`tx-${language}`, "42");
    await soon(() => printed, 90_000).toMatch(/CONFIRMED.*42[^]*hello/);
    await vote(`later-${language}`, "7");
    await soon(() => printed).toContain(`later-${language}`);
  },
);
