import { readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { unwrap } from "@quorate/core";
import { holderOf, readTokensFile } from "@quorate/platform/http/api-tokens";
import { loadSettings, nodeSchema, submitterSchema } from "@quorate/platform/settings";
import { beforeAll, describe, expect, it } from "vitest";
import { done, useScratch } from "../../testing/fixtures.ts";
import { COMPOSE_TRUSTEES } from "./compose-files.ts";

const compose = readFileSync(
  join(import.meta.dirname, "../../../../../docker-compose.yml"),
  "utf8",
);
const at = useScratch();
const file = (path: string): string => readFileSync(at("cluster", path), "utf8");
const statOf = (path: string) => statSync(at("cluster", path));
const modeOf = (path: string): string => (statOf(path).mode & 0o777).toString(8);
const create = () => done("cluster", "create", "--compose", "-t", "4", "--out", at("cluster"));
beforeAll(async () => void (await create()));

describe("cluster create --compose", () => {
  it("writes every file that docker-compose.yml mounts or reads as a secret", () => {
    const named = [
      ...compose.matchAll(/\$\{QUORATE_CLUSTER_DIR:-\.\/cluster\}\/([\w./-]+?)(?=[":]|$)/gm),
    ];
    const paths = named.map(([, path]) => path ?? "");
    expect(paths.length).toBeGreaterThanOrEqual(COMPOSE_TRUSTEES * 2 + 6);
    for (const path of paths) expect(() => statOf(path), path).not.toThrow();
  });

  it("sets every variable that docker-compose.yml has of a cluster", () => {
    const used = new Set([...compose.matchAll(/\$\{(QUORATE_[A-Z_]+)/g)].map(([, name]) => name));
    for (const optional of ["QUORATE_IMAGE", "QUORATE_PLAIN_HOSTS", "QUORATE_CHAIN_QUORUM"])
      used.delete(optional);
    const set = file("compose.env")
      .split("\n")
      .map((line) => line.split("=")[0]);
    expect(set).toEqual(expect.arrayContaining([...used]));
    expect(file("compose.env")).toMatch(/^QUORATE_SUBMITTER_ADDRESS=0x[0-9a-fA-F]{40}$/m);
  });

  it("makes configurations that the apps accept, with the services' addresses and no password", () => {
    const node = loadSettings({
      env: {},
      schema: nodeSchema,
      file: at("cluster/trustee-5/node.json"),
    });
    expect(unwrap(node).etcd.hosts).toContain("https://etcd-3:2379");
    const own = at("cluster/submitter/submitter.json");
    const { postgres } = unwrap(loadSettings({ env: {}, schema: submitterSchema, file: own }));
    expect(postgres.url).toBe("postgres://quorate@postgres:5432/quorate");
    const password = file("secrets/postgres-password").trim();
    expect(file("secrets/pgpass")).toBe(`postgres:5432:*:quorate:${password}\n`);
    expect(file("submitter/submitter.json") + compose).not.toContain(password);
  });

  it("closes keys to all others, and the directory where a password must be open", () => {
    for (const path of [
      "trustee-1/node.key",
      "submitter/submitter.key",
      "secrets/pgpass",
      "trustee-1/etcd.key",
      "etcd-members/etcd-1/peer.key",
      "etcd-authorities/peer/ca.key",
    ])
      expect(modeOf(path), path).toBe("600");
    expect(modeOf("secrets")).toBe("700");
  });

  it("makes no key and no password anew when called again, and writes what is missing", async () => {
    const secrets = () =>
      ["trustee-3/node.key", "secrets/postgres-password", "compose.env"].map(file);
    const before = secrets();
    expect(await create()).toContain("nothing was missing");
    rmSync(at("cluster/secrets/pgpass"));
    expect(await create()).toContain("written: secrets/pgpass");
    expect(secrets()).toEqual(before);
    expect(file("secrets/pgpass")).toContain(file("secrets/postgres-password").trim());
    expect(readdirSync(at("cluster", "secrets")).length).toBe(4);
  });

  it("lets the operator in at the submitter, each trustee's program at its own node, and each node at the submitter", () => {
    const roleOf = (token: string, list: string) =>
      holderOf(file(token).trim(), readTokensFile(at("cluster", list)))?.role ?? null;
    expect(roleOf("submitter/operate.token", "submitter/tokens.json")).toBe("operate");
    expect(roleOf("submitter/operate.token", "trustee-1/tokens.json")).toBeNull();
    expect(roleOf("trustee-2/vote.token", "trustee-2/tokens.json")).toBe("vote");
    expect(roleOf("trustee-2/vote.token", "trustee-3/tokens.json")).toBeNull();
    expect(roleOf("trustee-2/vote.token", "submitter/tokens.json")).toBeNull();
    expect(roleOf("trustee-2/submitter.token", "submitter/tokens.json")).toBe("read");
    expect(roleOf("trustee-2/submitter.token", "trustee-2/tokens.json")).toBeNull();
    for (const path of ["trustee-1/tokens.json", "trustee-1/vote.token", "submitter/operate.token"])
      expect(modeOf(path), path).toBe("600");
  });

  it("has a trustee for each service of docker-compose.yml", () => {
    expect(compose.match(/^ {2}trustee-\d+:$/gm)?.length).toBe(COMPOSE_TRUSTEES);
  });
});

it("with --order trustees it writes what that order's compose file mounts, and nothing for servers", async () => {
  await done(
    "cluster",
    "create",
    "--compose",
    "--order",
    "trustees",
    "-t",
    "4",
    "--out",
    at("log"),
  );
  const text = readFileSync(
    join(import.meta.dirname, "../../../../../docker-compose.trustees.yml"),
    "utf8",
  );
  const mounted = text.match(/(?<=\.\/cluster\}\/)[\w./-]+/g);
  const written = readdirSync(at("log"), { recursive: true });
  expect(written).toEqual(
    expect.arrayContaining([...mounted, "compose.env", "trustee-5/blocks/new"]),
  );
  expect(written.join()).not.toMatch(/etcd|postgres|submitter/);
});
