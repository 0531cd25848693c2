import { spawnSync } from "node:child_process";
import {
  chmodSync,
  cpSync,
  existsSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { parseTokenList } from "@quorate/platform/http";
import { createApiToken, formatTokenList, readTokensFile } from "@quorate/platform/http/api-tokens";
import { expect, it, onTestFinished, vi } from "vitest";
import { accessTo } from "../shell/clients.ts";
import { quorate, serve, useScratch } from "../testing/fixtures.ts";

const at = useScratch("test");

it("a token is told once, and its file keeps what a server needs and nothing that opens it", async () => {
  const file = at("tokens.json");
  const tokens: string[] = [];
  for (const [name, role] of [
    ["ada", "operate"],
    ["app", "vote"],
  ] as const) {
    const made = await quorate("token", "create", "--name", name, "--role", role, "--file", file);
    expect(made.code).toBe(0);
    tokens.push(made.stdout.trim());
  }
  const text = readFileSync(file, "utf8");
  const list = parseTokenList(text);
  expect(list.ok && list.value.map(({ name, role }) => [name, role])).toEqual([
    ["ada", "operate"],
    ["app", "vote"],
  ]);
  for (const token of tokens) expect(text).not.toContain(token);
  expect(statSync(file).mode & 0o777).toBe(0o600);

  const again = await quorate("token", "create", "--name", "ada", "--role", "read", "--file", file);
  expect(again.code).toBe(1);
  expect(again.stderr).toContain("already has a token named ada; nothing was changed");
  expect(readFileSync(file, "utf8")).toBe(text);
});

it("revoking removes exactly the named token, and a wrong name changes nothing", async () => {
  const file = at("revoked.json");
  for (const name of ["ada", "app"])
    await quorate("token", "create", "--name", name, "--role", "vote", "--file", file);
  const revoke = (name: string) => quorate("token", "revoke", name, "--file", file, "--json");
  const before = readFileSync(file, "utf8");
  const wrong = await revoke("Ada");
  expect(wrong.code).toBe(1);
  expect(wrong.stdout + wrong.stderr).toContain("It has: ada, app");
  expect(readFileSync(file, "utf8")).toBe(before);

  expect(JSON.parse((await revoke("app")).stdout)).toEqual({ name: "app", role: "vote", file });
  expect(readTokensFile(file).map(({ name }) => name)).toEqual(["ada"]);
  await revoke("ada");
  expect(readTokensFile(file)).toEqual([]);
});

function saveTokens(file: string, names: readonly string[]): string {
  const entries = names.map((name) => createApiToken(name, "read").entry);
  writeFileSync(at(file), formatTokenList(entries), { mode: 0o600 });
  return at(file);
}

const namesIn = (file: string) => readTokensFile(file).map(({ name }) => name);

it("commands wait for the file's lock, also through a link, and none undoes another", async () => {
  const file = saveTokens("shared.json", ["a", "b", "c"]);
  const { ino } = statSync(file);
  symlinkSync(file, at("link.json"));
  writeFileSync(`${file}.lock`, "");
  const running = Promise.all([
    quorate("token", "revoke", "a", "--file", file),
    quorate("token", "revoke", "b", "--file", at("link.json")),
    quorate("token", "create", "--name", "d", "--role", "read", "--file", file),
  ]);
  expect(await Promise.race([running, sleep(500, "waiting")])).toBe("waiting");
  expect(namesIn(file)).toEqual(["a", "b", "c"]);
  rmSync(`${file}.lock`);
  expect((await running).map(({ code }) => code)).toEqual([0, 0, 0]);
  expect(namesIn(file)).toEqual(["c", "d"]);
  expect([statSync(file).ino, existsSync(`${file}.lock`)]).toEqual([ino, false]);
});

it.each([
  ["shrinks", 30, "tokens.slice(1)"],
  ["grows", 2, "Array.from({ length: 30 }, (_, i) => createApiToken(`n${i}`, 'read').entry)"],
])("a write that fails halfway loses nothing, if the list %s", (name, count, changed) => {
  const file = saveTokens(
    name,
    Array.from({ length: count }, (_, i) => `t${i}`),
  );
  const before = readFileSync(file, "utf8");
  const program = `import { createApiToken } from "@quorate/platform/http/api-tokens";
    import { changeTokens } from "./access/token-list.ts";
    await changeTokens(process.argv[1], (tokens) => ${changed});`;
  const node = [process.execPath, "--conditions=@quorate/source", "--input-type=module"];
  const limited = ["-c", 'ulimit -f 1; exec "$@"', "sh", ...node, "-e", program, file];
  const { stderr } = spawnSync("sh", limited, { cwd: import.meta.dirname, encoding: "utf8" });
  expect(stderr).toMatch(/EFBIG.*nothing was changed/);
  expect([readFileSync(file, "utf8"), existsSync(`${file}.lock`)]).toEqual([before, false]);
});

it("the commands find the token file through --config and QUORATE_CONFIG", async () => {
  const file = saveTokens("named.json", ["ada"]);
  const config = at("configured.json");
  writeFileSync(config, JSON.stringify({ api: { tokensFile: "named.json" } }));
  await quorate("token", "create", "--name", "ben", "--role", "vote", "--config", config);
  vi.stubEnv("QUORATE_CONFIG", config);
  onTestFinished(() => void vi.unstubAllEnvs());
  await quorate("token", "revoke", "ada");
  const listed = await quorate("token", "list", "--json");
  expect(JSON.parse(listed.stdout)).toEqual({ file, tokens: [{ name: "ben", role: "vote" }] });
  expect((await quorate("token", "list", "--config", at("gone.json"))).code).toBe(2);
});

it("what --token-file names is sent with each request, and refused when others can read it", async () => {
  const seen: (string | undefined)[] = [];
  const url = await serve((request, response) => {
    seen.push(request.headers.authorization);
    const ban = { peerId: "", nodeId: null, bannedAt: "", evidenceId: null };
    response.end(JSON.stringify({ bans: [{ ...ban, reason: "MINORITY_VOTE", grade: "OPINION" }] }));
  });

  const file = at("token");
  writeFileSync(file, "qrt_read_secret\n", { mode: 0o600 });
  const bans = () => quorate("bans", "--node", url, "--token-file", file);
  expect(await bans()).toMatchObject({
    code: 0,
    stderr: expect.stringContaining("quorate ban lift"),
  });
  expect(seen).toEqual(["Bearer qrt_read_secret"]);
  chmodSync(file, 0o644);
  expect(await bans()).toMatchObject({
    code: 1,
    stderr: expect.stringContaining(`chmod 600 ${file}`),
  });
  expect(seen).toHaveLength(1);
});

it("a token that is found goes only to the API that it was made for", async () => {
  for (const name of ["anna", "ben"]) await quorate("trustee", "create", name, "--out", at(name));
  const cards = [at("anna/card.json"), at("ben/card.json")];
  await quorate("cluster", "create", ...cards, "--threshold", "2", "--out", at("ours"));
  cpSync(at("ours/ben"), at("ben"), { recursive: true });
  const [anna, ben, other] = ["http://127.0.0.1:7701", "http://127.0.0.1:7702", "http://x:7702"];
  const config = { QUORATE_CONFIG: at("ben/node.json") };
  const cluster = { QUORATE_CLUSTER_DIR: at("ours") };
  const variable = { QUORATE_TOKEN_FILE: at("ben/vote.token"), QUORATE_NODE: ben };
  const files = ["ben/vote.token", "ben/submitter.token", "ours/submitter/operate.token"];
  const sent = (...asked: Parameters<typeof accessTo>) =>
    files.find((file) => readFileSync(at(file), "utf8").trim() === accessTo(...asked).token);
  for (const env of [config, variable]) {
    expect(accessTo("node", undefined, env).url).toBe(ben);
    expect(sent("node", `${ben}/`, env)).toBe("ben/vote.token");
    for (const url of [anna, other, `${ben}/proxy`]) expect(sent("node", url, env)).toBeUndefined();
  }
  expect(sent("submitter", undefined, config)).toBe("ben/submitter.token");
  expect(sent("submitter", undefined, cluster)).toBe("ours/submitter/operate.token");
  expect(sent("submitter", undefined, variable)).toBeUndefined();
  expect(sent("submitter", other, { ...config, ...cluster })).toBeUndefined();
  expect(sent("node", ben, cluster)).toBeUndefined();
  const submitter = { url: other, tokenFile: "ours/submitter/operate.token" };
  writeFileSync(at("node.json"), JSON.stringify({ nodeId: "x", submitter }));
  expect(sent("submitter", other, { QUORATE_CONFIG: at("node.json") })).toBeUndefined();
});
