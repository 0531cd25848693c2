import { writeFileSync } from "node:fs";
import { createApiToken } from "@quorate/platform/http/api-tokens";
import type { Command } from "commander";
import { expect, onTestFinished, test } from "vitest";
import { buildProgram } from "./program.ts";
import { failure, quorate, serve, useScratch } from "./testing/fixtures.ts";
import { recordingTerminal } from "./testing/test-terminal.ts";

const at = useScratch("test");
const program = await buildProgram({ terminal: recordingTerminal(), setExitCode: () => {} });

/** Each command below this one that takes the URL of a node or submitter, with its words. */
function askers(parent: Command, before: readonly string[] = []) {
  return parent.commands.flatMap((command) => {
    const words = [...before, command.name()];
    const flags = command.options.filter(({ hidden }) => !hidden).map(({ long }) => long);
    const asks = flags.includes("--node") || flags.includes("--submitter");
    return [...(asks ? [{ name: words.join(" "), flags }] : []), ...askers(command, words)];
  });
}

/** A node's configuration, whose node and submitter refuse everything. */
async function configure(more = {}) {
  const asked: string[] = [];
  const tokens = { node: createApiToken("a", "vote"), submitter: createApiToken("b", "read") };
  const listen = (name: "node" | "submitter") =>
    serve(({ headers }, response) => {
      const hasToken = headers.authorization === `Bearer ${tokens[name].token}`;
      asked.push(hasToken ? name : `${name} without its token`);
      response.writeHead(400).end();
    });
  const [node, url] = [await listen("node"), await listen("submitter")];
  writeFileSync(at("vote.token"), tokens.node.token, { mode: 0o600 });
  writeFileSync(at("other.token"), tokens.submitter.token, { mode: 0o600 });
  const api = { port: Number(new URL(node).port) };
  const charter = `0x${"ab".repeat(32)}`;
  const config = {
    nodeId: "anna",
    charter,
    api,
    submitter: { url, tokenFile: "other.token" },
    ...more,
  };
  writeFileSync(at("anna.json"), JSON.stringify(config));
  return asked;
}

test("every command that takes the URL of a node or submitter takes --config", () => {
  const all = askers(program);
  expect(all.length).toBeGreaterThan(15);
  expect(all.filter(({ flags }) => !flags.includes("--config"))).toEqual([]);
});

test.each([
  ["status", "node"],
  ["tx tx-1", "node"],
  ["vote tx-1 1", "node"],
  ["pending", "node"],
  ["bans", "node"],
  ["receipts", "node"],
  ["evidence list", "node"],
  ["export", "node"],
  ["audit", "node"],
  ["submissions list", "submitter"],
  ["certificate tx-1", "submitter"],
])("%s --config asks the %s", async (line, whom) => {
  const asked = await configure();
  await quorate(...line.split(" "), "--config", at("anna.json"));
  expect([...new Set(asked)]).toEqual([whom]);
});

test("in the trustees' order a certificate comes from the node", async () => {
  const asked = await configure({ order: "trustees", submitter: undefined });
  await quorate("certificate", "tx-1", "-c", at("anna.json"));
  expect(asked).toEqual(["node"]);
});

test("a file that names no address is refused, so that no other cluster is asked", async () => {
  const config = ["--config", at("anna.json")];
  expect(await quorate("status", ...config)).toEqual(failure(2, "anna.json"));
  await configure({ api: { port: 0 }, submitter: undefined });
  expect(await quorate("status", ...config)).toEqual(failure(2, "no address of a node"));
  expect(await quorate("submissions", "list", ...config)).toEqual(failure(2, "of a submitter"));
  expect(await quorate("vote", "a", "1", "--all", ...config)).toEqual(failure(2, "not both"));
});

test("a command that needs a route names the node's file that it was given", async () => {
  await configure();
  const answer = await quorate("guard", "status", "--config", at("anna.json"));
  expect(answer).toEqual(failure(2, "anna.json is a node's or the submitter's"));
});

test.each([
  ["doctor", "node.json"],
  ["doctor", "relay.json"],
  ["observe", "observer.json"],
  ["relay --follow", "relay.json"],
  ["guard status", "observer.json"],
  ["guard status", "bridge.json"],
])("%s finds %s in the working directory", async (line, file) => {
  writeFileSync(at(file), JSON.stringify({ source: { chainId: "none" } }));
  const before = process.cwd();
  process.chdir(at());
  onTestFinished(() => process.chdir(before));
  const { stdout, stderr } = await quorate(...line.split(" "));
  expect(stdout + stderr).toMatch(new RegExp(`(?<!no |or )${file}`));
});
