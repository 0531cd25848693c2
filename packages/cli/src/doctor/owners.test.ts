import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { run } from "../program.ts";
import { checkOwners } from "./owners.ts";

const USER = 4_321;
const style = { bold: String, dim: String, good: String, bad: String, warn: String };

function stage() {
  const home = fs.mkdtempSync(join(tmpdir(), "quorate-owners-"));
  onTestFinished(() => fs.rmSync(home, { recursive: true }));
  fs.chownSync(home, USER, USER);
  const at = (path) => join(home, path);
  const roots = () =>
    fs.readdirSync(home, { recursive: true }).filter((path) => fs.statSync(at(path)).uid === 0);
  return { home, at, roots };
}

async function quorate(...words) {
  const said = [];
  const say = (text) => said.push(text);
  const code = await run(words, { data: say, note: say, style, dataStyle: style });
  return { code, said: said.join("\n") };
}

describe.runIf(process.getuid() === 0)("root in another user's directory", () => {
  test.each([
    ["node.json", 0o600, 0, "fail"],
    ["rpc-headers.txt", 0o600, 0, "fail"],
    ["rpc-headers.txt", 0o640, USER, "ok"],
    ["ca.pem", 0o644, 0, "ok"],
    ["ca.pem", 0o600, 0, "fail"],
    ["votes.journal", 0o644, 0, "fail"],
    ["votes.journal.feed-wal", 0o600, 0, "fail"],
    ["votes.journal.bak", 0o600, 0, "ok"],
    ["relay.deposits.db", 0o644, 0, "fail"],
    ["relay.json", 0o644, 0, "ok"],
    ["blocks/log.db", 0o644, 0, "fail"],
  ])("doctor judges root's %s with mode %i and group %i: %s", (name, mode, gid, level) => {
    const { at } = stage();
    fs.mkdirSync(at("blocks"));
    fs.chownSync(at("blocks"), USER, USER);
    fs.writeFileSync(at(name), "");
    fs.chmodSync(at(name), mode);
    fs.chownSync(at(name), 0, gid);
    const checks = checkOwners({
      configFile: at("node.json"),
      settings: { rpcHeadersFile: at("rpc-headers.txt"), etcd: { caFile: at("ca.pem") } },
      statePaths: ["votes.journal", "relay.db", "blocks"].map(at),
    });
    const advice = level === "ok" ? null : `run: chown -R ${USER}:${USER} ${at(name)}`;
    expect(checks).toMatchObject([{ level, advice }]);
  });

  test.each([0o2775, 0o777])("doctor finds the user of root's volume with mode %i", (mode) => {
    const { home, at } = stage();
    fs.chownSync(home, 0, USER);
    fs.chmodSync(home, mode);
    for (const name of ["votes.journal", "node.json"])
      fs.writeFileSync(at(name), "", { mode: 0o600 });
    fs.chownSync(at("votes.journal"), USER, USER);
    const files = { configFile: at("node.json"), settings: {}, statePaths: [at("votes.journal")] };
    const advice = `run: chown -R ${USER}:${USER} ${at("node.json")}`;
    expect(checkOwners(files)).toMatchObject([{ level: "fail", advice }]);
  });

  test("leaves a new token list to that user", async () => {
    const { at, roots } = stage();
    const flags = ["--name", "ada", "--role", "read", "--file", at("t.json")];
    const made = await quorate("token", "create", ...flags);
    expect(made).toMatchObject({ code: 0 });
    expect([fs.existsSync(at("t.json")), roots()]).toEqual([true, []]);
  });

  test("leaves an empty directory to its owner, also below one of root's", async () => {
    const { home, at, roots } = stage();
    fs.chownSync(home, 0, 0);
    fs.mkdirSync(at("frida"));
    fs.chownSync(at("frida"), USER, USER);
    const made = await quorate("trustee", "create", "frida", "--out", at("frida"));
    expect([made.code, fs.existsSync(at("frida/node.key")), roots()]).toEqual([0, true, []]);
  });

  test("leaves a new trustee's directory to that user", async () => {
    const { at, roots } = stage();
    const address = ["--address", "/ip4/127.0.0.1/tcp/4001"];
    const made = await quorate("trustee", "create", "frida", ...address, "--out", at("a/frida"));
    expect(made).toMatchObject({ code: 0 });
    expect([fs.existsSync(at("a/frida/node.key")), roots()]).toEqual([true, []]);
  });
});
