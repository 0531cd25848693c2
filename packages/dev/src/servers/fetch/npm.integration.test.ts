import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { mkdir, mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { ensureFromNpm } from "./npm.ts";
import { ensureServers } from "./servers.ts";

/** A registry on this machine with one program, for the real npm to ask. */
async function publish({ pinned = "" } = {}) {
  const home = await mkdtemp(join(tmpdir(), "quorate-fetch-"));
  await mkdir(join(home, "package/bin"), { recursive: true });
  const manifest = { name: "tool-build", version: "1.0.0" };
  await writeFile(join(home, "package/package.json"), JSON.stringify(manifest));
  await writeFile(join(home, "package/bin/tool"), "#!/bin/sh\necho 1.0.0\n");
  const archive = execFileSync("tar", ["-cz", "-C", home, "package"]);
  const registry = createServer(({ url, headers }, response) => {
    const dist = { tarball: `http://${headers.host}/tool.tgz` };
    const listing = { name: manifest.name, versions: { "1.0.0": { ...manifest, dist } } };
    response.end(url === "/tool.tgz" ? archive : JSON.stringify(listing));
  });
  await once(registry.listen(0, "127.0.0.1"), "listening");
  vi.stubEnv("npm_config_registry", `http://127.0.0.1:${registry.address().port}`);
  vi.stubEnv("npm_config_noproxy", "127.0.0.1");
  onTestFinished(async () => {
    vi.unstubAllEnvs();
    registry.close();
    await rm(home, { recursive: true });
  });
  const integrity = pinned || `sha512-${createHash("sha512").update(archive).digest("base64")}`;
  const builds = { [`${process.platform}-${process.arch}`]: { package: manifest.name, integrity } };
  const cacheDir = join(home, "my cache");
  const lines: string[] = [];
  const options = { cacheDir, onProgress: (line: string) => lines.push(line) };
  const ensure = () => ensureFromNpm({ name: "tool", version: "1.0.0", builds }, options);
  return { ensure, cacheDir, lines };
}

test("two fetches at once leave one program, which is fetched again only when it is damaged", async () => {
  const { ensure, cacheDir, lines } = await publish();
  const [binary] = await Promise.all([ensure(), ensure()]);
  expect(await readdir(cacheDir)).toEqual(["tool-1.0.0"]);
  expect(lines.splice(0).join("\n")).toMatch(/^fetching tool 1.0.0[^]*is ready/);
  await ensure();
  expect(lines).toEqual([]);
  await writeFile(binary, "#!/bin/sh\nexit 1\n");
  expect(execFileSync(await ensure(), { encoding: "utf8" })).toBe("1.0.0\n");
});

test("a program is fetched inside a script of npm's --dry-run", async () => {
  const { ensure } = await publish();
  vi.stubEnv("npm_config_dry_run", "true");
  expect(execFileSync(await ensure(), { encoding: "utf8" })).toBe("1.0.0\n");
});

test("a package without the pinned hash is refused, and leaves nothing", async () => {
  const { ensure, cacheDir } = await publish({ pinned: "sha512-other" });
  await expect(ensure()).rejects.toThrow("does not have the pinned hash");
  expect(await readdir(cacheDir)).toEqual([]);
});

test("a cache that can't be written is named, with the variable that moves it", async () => {
  const { ensure, cacheDir } = await publish();
  await writeFile(cacheDir, "");
  await expect(ensure()).rejects.toThrow(/my cache can't be written.*XDG_CACHE_HOME/);
});

test("a wrong choice of a server is reported, and no other is fetched", async () => {
  vi.stubEnv("QUORATE_ETCD", "/nowhere/etcd");
  onTestFinished(() => void vi.unstubAllEnvs());
  const onProgress = (line: string) => expect.fail(line);
  await expect(ensureServers(["etcd"], { onProgress })).rejects.toThrow("QUORATE_ETCD is /nowhere");
});
