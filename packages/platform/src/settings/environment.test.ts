import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, test } from "vitest";
import { envNameOf, unknownVariables } from "./environment.ts";
import { observerSchema } from "./observer/schema.ts";
import { relaySchema } from "./relay/schema.ts";
import { nodeSchema, submitterSchema } from "./schemas.ts";
import { settingsOf } from "./settings-of.ts";

const PATHS = [nodeSchema, submitterSchema, observerSchema, relaySchema].flatMap((schema) =>
  settingsOf(schema).map(({ path }) => path),
);
const messages = (env: Readonly<Record<string, string>>): readonly string[] =>
  unknownVariables(env, () => PATHS).map(({ path, message }) => `${path} ${message}`);

test("names of variables follow from paths", () => {
  expect(envNameOf("etcd.requestTimeoutMs")).toBe("QUORATE_ETCD_REQUEST_TIMEOUT_MS");
  expect(envNameOf("clusterId")).toBe("QUORATE_CLUSTER_ID");
});

describe("a variable that begins with QUORATE_ and is nobody's", () => {
  test("is a problem that names the one that was meant", () => {
    const none = "is not a setting of any program of this release";
    expect(messages({ QUORATE_ETCD_HOST: "http://a" })).toEqual([
      `QUORATE_ETCD_HOST ${none}; did you mean QUORATE_ETCD_HOSTS?`,
    ]);
    expect(messages({ QUORATE_API_PROT: "1" })[0]).toContain("did you mean QUORATE_API_PORT?");
    expect(messages({ QUORATE_SOMETHING_ELSE_ALTOGETHER: "1" })).toEqual([
      `QUORATE_SOMETHING_ELSE_ALTOGETHER ${none}`,
    ]);
  });

  test("is let pass when it is empty, of another program, or of a service beside it", () => {
    const fine = {
      QUORATE_EMPTY: "",
      QUORATE_POSTGRES_URL: "postgres://a/b",
      QUORATE_CONFIG: "/etc/quorate/node.json",
      QUORATE_NODE_SERVICE_HOST: "10.0.0.1",
      QUORATE_NODE_SERVICE_PORT_GOSSIP: "4001",
      QUORATE_NODE_PORT: "tcp://10.0.0.1:4001",
      QUORATE_NODE_PORT_4001_TCP_ADDR: "10.0.0.1",
      HOME: "/",
    };
    expect(messages(fine)).toEqual([]);
  });
});

test("no text of this project names a variable that its programs would refuse", () => {
  const root = fileURLToPath(new URL("../../../../", import.meta.url));
  const patterns = [
    "packages/*/{src,bin}/**/*.{ts,mjs}",
    "scripts/**/*.mjs",
    "deploy/**/*",
    "test/**/*.ts",
    "{archive,docs}/**/*.md",
    "docker-compose.yml",
    "README.md",
  ];
  const files = globSync(patterns, { cwd: root, withFileTypes: true })
    .filter((entry) => entry.isFile() && !entry.name.endsWith(".test.ts"))
    .map((entry) => join(entry.parentPath, entry.name));
  expect(files.length).toBeGreaterThan(300);
  const named = new Set(
    files.flatMap((file) => [
      ...(readFileSync(file, "utf8").match(/\bQUORATE_[A-Z0-9]+(?:_[A-Z0-9]+)*\b/g) ?? []),
    ]),
  );
  const env = Object.fromEntries([...named].map((name) => [name, "1"]));
  expect(messages(env)).toEqual([]);
});
