import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Result } from "@quorate/core";
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from "vitest";
import { readCommandLine } from "./app-command.ts";
import { envNameOf } from "./environment.ts";
import { describeProblems, loadSettings } from "./load-settings.ts";
import type { Problem } from "./problem.ts";
import { type NodeSettings, nodeSchema, postgresSchema, submitterSchema } from "./schemas.ts";
import { settingsOf } from "./settings-of.ts";

const CHARTER = `0x${"1c".repeat(32)}`;
const CHAIN = {
  rpcUrls: ["http://127.0.0.1:8545"],
  chainId: 31_337,
  contractAddress: `0x${"c0".repeat(20)}`,
};
const GOOD = {
  clusterId: "demo",
  charter: CHARTER,
  chain: CHAIN,
  nodeId: "trustee-1",
  keyFile: "node.key",
  etcd: { hosts: ["http://127.0.0.1:2379"] },
  network: { listen: ["/ip4/127.0.0.1/tcp/4001"] },
};

let directory: string;
beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), "quorate-settings-"));
});
afterAll(() => rmSync(directory, { recursive: true }));

function fileOf(content: object | string): string {
  const file = join(directory, "node.json");
  writeFileSync(file, typeof content === "string" ? content : JSON.stringify(content));
  return file;
}

function load(
  content: object | string | null,
  {
    env = {},
    flags = {},
    set = [],
  }: {
    readonly env?: Readonly<Record<string, string>>;
    readonly flags?: Readonly<Record<string, string>>;
    readonly set?: readonly string[];
  } = {},
): Result<NodeSettings, readonly Problem[]> {
  const file = content === null ? null : fileOf(content);
  return loadSettings({ schema: nodeSchema, file, env, flags, set });
}

function problems(result: Result<NodeSettings, readonly Problem[]>): readonly string[] {
  return result.ok ? [] : result.error.map((p) => `${p.path} | ${p.source} | ${p.message}`);
}

describe("where a setting comes from", () => {
  test("a flag wins over the environment, and the environment over the file", () => {
    const content = { ...GOOD, api: { port: 1 } };
    const env = { QUORATE_API_PORT: "2" };
    const port = (result: Result<NodeSettings, readonly Problem[]>): number | null =>
      result.ok ? result.value.api.port : null;
    expect(port(load(GOOD))).toBe(0);
    expect(port(load(content))).toBe(1);
    expect(port(load(content, { env }))).toBe(2);
    expect(port(load(content, { env, flags: { "api-port": "3" } }))).toBe(3);
    expect(port(load(content, { env, flags: { "api-port": "3" }, set: ["api.port=4"] }))).toBe(4);
  });

  test("everything may come from the environment, lists separated by commas", () => {
    const env = {
      QUORATE_CLUSTER_ID: "demo",
      QUORATE_NODE_ID: "trustee-1",
      QUORATE_CHARTER: CHARTER,
      QUORATE_CHAIN_RPC_URLS: "http://a:8545,http://b:8545",
      QUORATE_CHAIN_CHAIN_ID: "1",
      QUORATE_CHAIN_CONTRACT_ADDRESS: CHAIN.contractAddress,
      QUORATE_KEY_FILE: "/run/key",
      QUORATE_ETCD_HOSTS: "http://a:2379, http://b:2379,",
      QUORATE_NETWORK_LISTEN: "/ip4/0.0.0.0/tcp/4001",
    };
    const loaded = load(null, { env });
    expect(loaded.ok && loaded.value.etcd.hosts).toEqual(["http://a:2379", "http://b:2379"]);
  });

  test("a flag replaces one member of a group and leaves the others", () => {
    const content = { ...GOOD, etcd: { ...GOOD.etcd, requestTimeoutMs: 77 } };
    const loaded = load(content, { flags: { etcd: "http://c:2379" } });
    expect(loaded.ok && loaded.value.etcd).toEqual({
      hosts: ["http://c:2379"],
      requestTimeoutMs: 77,
      dialTimeoutMs: 5_000,
    });
  });

  test("a relative path is beside the file that names it", () => {
    const loaded = load({ ...GOOD, accusationsFile: "/run/accusations" });
    expect(loaded).toMatchObject({
      value: {
        keyFile: join(directory, "node.key"),
        evmKeyFile: join(directory, "evm.key"),
        chartersFile: join(directory, "charters.json"),
        outcomesFile: join(directory, "outcomes.journal"),
        journalFile: join(directory, "votes.journal"),
        accusationsFile: "/run/accusations",
      },
    });
  });
});

describe("addresses", () => {
  test("of servers are taken in any usual spelling", () => {
    const env = { QUORATE_ETCD_HOSTS: "HTTP://A:2379/, b:2379" };
    const loaded = load(GOOD, { env });
    expect(loaded.ok && loaded.value.etcd.hosts).toEqual(["http://a:2379", "http://b:2379"]);
  });

  test("that take no password refuse one, and do not repeat it", () => {
    const found = problems(load({ ...GOOD, submitter: { url: "http://me:s3cret@submitter" } }));
    expect(found).toEqual([
      expect.stringMatching(/submitter\.url .* must not hold a user or a pass/),
    ]);
  });
});

describe("what is wrong", () => {
  test("three mistakes from three places are named at once, each with its place", () => {
    const result = load(
      { ...GOOD, clusterId: "Not A Label" },
      { env: { QUORATE_ETCD_HOSTS: "127.0.0.1" }, flags: { "api-port": "eighty" } },
    );
    const found = problems(result);
    expect(found).toHaveLength(3);
    expect(found.join("\n")).toMatch(/^clusterId \| .*node\.json \| cluster id must be/m);
    expect(found.join("\n")).toMatch(/^etcd\.hosts\.0 \| QUORATE_ETCD_HOSTS \| must be a URL/m);
    expect(found.join("\n")).toMatch(/^api\.port \| --api-port \| must be a number/m);
    if (!result.ok) expect(describeProblems(result.error)).toContain("has 3 problems");
  });

  test("an unknown key is named with its path, at any depth", () => {
    const found = problems(load({ ...GOOD, colour: "red", api: { prot: 80 } }));
    expect(found).toEqual([
      expect.stringMatching(/^api\.prot \| .*node\.json \| is not a setting/),
      expect.stringMatching(/^colour \| .*node\.json \| is not a setting/),
    ]);
  });

  test("what is missing says by which variables it can be given, for a whole group too", () => {
    const { clusterId: _, etcd: __, ...rest } = GOOD;
    const found = problems(load(rest));
    expect(found).toEqual([
      expect.stringMatching(/^clusterId .* is missing \(also settable by QUORATE_CLUSTER_ID\)$/),
      expect.stringMatching(/^etcd\.hosts .* is missing \(also settable by QUORATE_ETCD_HOSTS\)$/),
    ]);
  });

  test.each([
    ["1", 1],
    ["0", 0],
    ["65535", 65_535],
    ["65536", null],
    ["-1", null],
    ["1.5", null],
    ["1e3", null],
    ["0x10", null],
    ["", 0],
    [" 1", 1],
    ["'1' ", 1],
    ["'1", null],
    ["99999999999999999999", null],
    ["NaN", null],
  ])("the text %j as a port is %j", (text, port) => {
    const result = load(GOOD, { flags: { "api-port": text } });
    expect(result.ok ? result.value.api.port : null).toBe(port);
    if (!result.ok) expect(result.error.map((p) => p.source)).toEqual(["--api-port"]);
  });

  test("--set takes any setting by its path, and refuses what is none", () => {
    const good = load(GOOD, { set: ["log.level=debug"] });
    expect(good.ok && good.value.log.level).toBe("debug");
    const found = problems(load(GOOD, { set: ["log.levle=x", "noequals"] }));
    expect(found).toEqual([
      "log.levle | --set | is not a setting of this program; use --set path=value; did you mean log.level?",
      "(--set) | --set | is not a setting of this program; use --set path=value",
    ]);
  });

  test("a share of transactions to trace is a number from 0 to 1, and 0 until told, with a collector too", () => {
    const ratio = (text?: string) => {
      const share = text === undefined ? [] : [`tracing.sampleRatio=${text}`];
      const result = load(GOOD, { set: ["tracing.otlpUrl=http://jaeger:4318", ...share] });
      return result.ok ? result.value.tracing.sampleRatio : null;
    };
    expect([ratio(), ratio("0"), ratio("0.25"), ratio("1")]).toEqual([0, 0, 0.25, 1]);
    expect([ratio("1.1"), ratio("-0.1"), ratio("all"), ratio("NaN")]).toEqual(Array(4).fill(null));
  });

  test("a value with an equals sign is kept whole", () => {
    const result = load(GOOD, { set: ["tracing.otlpUrl=http://a/?b=c"] });
    expect(result.ok && result.value.tracing.otlpUrl).toBe("http://a/?b=c");
  });

  test.each([
    ["{", "is not valid JSON"],
    ["[1]", "must hold one JSON object"],
    ["null", "must hold one JSON object"],
  ])("the file %j is refused: it %s", (text, why) => {
    expect(problems(load(text)).join("\n")).toContain(why);
  });

  test("a file may begin with a byte order mark", () => {
    expect(load(`\uFEFF${JSON.stringify(GOOD)}`).ok).toBe(true);
  });

  test("a file that is not there is named", () => {
    const file = join(directory, "nowhere.json");
    const result = loadSettings({ schema: nodeSchema, file, env: {} });
    expect(problems(result)).toEqual([`(file) | ${file} | can't be read: there is no such file`]);
  });
});

describe("the command line", () => {
  const app = {
    name: "quorate node",
    description: "Runs one trustee's node.",
    version: "1.2.3",
    schema: nodeSchema,
  };
  let printed = "";
  const say = (chunk: unknown): boolean => {
    printed += String(chunk);
    return true;
  };
  const read = (...argv: readonly string[]): ReturnType<typeof readCommandLine> => {
    printed = "";
    vi.spyOn(process.stderr, "write").mockImplementation(say);
    vi.spyOn(process.stdout, "write").mockImplementation(say);
    return readCommandLine(app, argv, {});
  };
  afterEach(() => vi.restoreAllMocks());

  test("a good one runs with its settings", () => {
    const file = fileOf(GOOD);
    const line = read("--config", file, "--api-port", "99", "--set", "shutdownMs=5");
    expect(line).toMatchObject({
      kind: "run",
      settings: { api: { port: 99 }, shutdownMs: 5 },
    });
    expect(printed).toBe("");
  });

  test("an unknown flag ends with code 2 and a suggestion", () => {
    expect(read("--api-prot", "1")).toEqual({ kind: "exit", code: 2 });
    expect(printed).toContain("unknown option '--api-prot'");
    expect(printed).toContain("Did you mean --api-port?");
  });

  test("a stray word ends with code 2", () => {
    expect(read("--config", fileOf(GOOD), "start")).toEqual({ kind: "exit", code: 2 });
  });

  test("a flag without its value ends with code 2", () => {
    expect(read("--api-port")).toEqual({ kind: "exit", code: 2 });
  });

  test("a bad configuration ends with code 2, and all of it is said", () => {
    const file = fileOf({ ...GOOD, nodeId: "", keyFile: "" });
    expect(read("--config", file, "--etcd", "nonsense")).toEqual({ kind: "exit", code: 2 });
    for (const word of ["3 problems", "nodeId", "keyFile", "etcd.hosts", "--etcd", file])
      expect(printed).toContain(word);
  });

  test("help and version end with 0, and help names every setting", () => {
    expect(read("--version")).toEqual({ kind: "exit", code: 0 });
    expect(printed).toBe("1.2.3\n");
    expect(read("--help")).toEqual({ kind: "exit", code: 0 });
    for (const { path } of settingsOf(nodeSchema)) expect(printed).toContain(envNameOf(path));
  });

  test("a configuration that can't be read is named, with the reason", () => {
    expect(read("--config", directory)).toEqual({ kind: "exit", code: 2 });
    expect(printed).toContain(`can't be read: EISDIR (from ${directory})`);
  });
});

describe("where the submitter's key is", () => {
  const SUBMITTER = {
    clusterId: "demo",
    charter: CHARTER,
    etcd: GOOD.etcd,
    postgres: { url: "postgres://localhost/quorate" },
    chain: CHAIN,
  };
  const ADDRESS = `0x${"aa".repeat(20)}`;
  const submitter = (content: object, env: Record<string, string> = {}) =>
    loadSettings({ schema: submitterSchema, file: fileOf(content), env });
  const told = (content: object, env: Record<string, string> = {}): readonly string[] => {
    const result = submitter(content, env);
    return result.ok ? [] : result.error.map(({ path, message }) => `${path}: ${message}`);
  };

  test("is a key file unless told otherwise, and then the file is needed", () => {
    const result = submitter({ ...SUBMITTER, keyFile: "submitter.key" });
    expect(result).toMatchObject({
      ok: true,
      value: { signer: { kind: "keyFile", file: join(directory, "submitter.key") } },
    });
    expect(told(SUBMITTER)).toEqual([
      expect.stringMatching(/^keyFile: is missing, .* \(also settable by QUORATE_KEY_FILE\)$/),
    ]);
    expect(told(SUBMITTER, { QUORATE_KEY_FILE: "k" })).toEqual([]);
  });

  test("may be a keystore or another process, given by variables too", () => {
    const keystore = { kind: "keystore", file: "/ks.json", passwordFile: "/ks.password" };
    expect(submitter({ ...SUBMITTER, signer: keystore })).toMatchObject({
      value: { signer: keystore },
    });
    const env = {
      QUORATE_SIGNER_KIND: "remote",
      QUORATE_SIGNER_URL: "https://signer:9000",
      QUORATE_SIGNER_ADDRESS: ADDRESS,
      QUORATE_SIGNER_AUTHORIZATION_FILE: "/token",
    };
    expect(submitter(SUBMITTER, env)).toMatchObject({
      value: {
        signer: {
          kind: "remote",
          url: "https://signer:9000",
          address: ADDRESS,
          timeoutMs: 10_000,
          authorizationFile: "/token",
        },
      },
    });
  });

  test("is told in full: what a kind needs, and no key file beside another kind", () => {
    expect(told({ ...SUBMITTER, keyFile: "k", signer: { kind: "keystore", file: "ks" } })).toEqual([
      expect.stringMatching(/^signer\.passwordFile: is missing \(also settable by /),
      "keyFile: is used with signer.kind keyFile only: leave it out",
    ]);
    expect(
      told({ ...SUBMITTER, signer: { kind: "remote", url: "ws://x", address: "0x1" } }),
    ).toEqual([
      expect.stringMatching(/^signer\.url: must be a URL/),
      expect.stringMatching(/^signer\.address: /),
    ]);
    expect(told({ ...SUBMITTER, signer: { kind: "usb" } })).toEqual([
      expect.stringMatching(/^signer\.kind: /),
    ]);
    // All that is wrong at once, this included.
    expect(
      told({ ...SUBMITTER, clusterId: "", colour: "red" }).map((p) => p.split(":")[0]),
    ).toEqual(["clusterId", "colour", "keyFile"]);
  });
});

test("a node needs the first charter's fingerprint, the contract and an endpoint", () => {
  const { charter: _, chain: __, ...rest } = GOOD;
  const told = problems(load(rest)).map((problem) => problem.split(" ")[0]);
  expect(told).toEqual(["charter", "chain.rpcUrls", "chain.chainId", "chain.contractAddress"]);
  const none = problems(load({ ...GOOD, chain: { ...CHAIN, rpcUrls: [] } }));
  expect(none).toEqual([
    expect.stringMatching(/^chain\.rpcUrls .* is missing: without an endpoint/),
  ]);
});

test("rules can't be set: they stand in the charter", () => {
  const found = problems(load({ ...GOOD, protocol: { deadlineMs: 1_000 } }));
  expect(found).toEqual([expect.stringMatching(/^protocol \| .* is not a setting/)]);
});

test("retention rules that contradict each other are refused by the setting's name", () => {
  const problem = (retention: object) =>
    submitterSchema
      .safeParse({
        clusterId: "demo",
        charter: CHARTER,
        keyFile: "evm.key",
        etcd: GOOD.etcd,
        postgres: { url: "postgres://127.0.0.1/quorate" },
        chain: CHAIN,
        retention,
      })
      .error?.issues.map((issue) => issue.path.join("."));
  expect(problem({})).toBeUndefined();
  expect(problem({ recordsMs: 1_000 })).toEqual(["retention.recordsMs"]);
  expect(problem({ votesMs: 1_000 })).toEqual(["retention.votesMs"]);
});

describe("PostgreSQL's user", () => {
  const userWith = (postgres: object) => {
    const settings = { postgres: { passwordFile: "/pw", ...postgres } };
    const loaded = loadSettings({ schema: postgresSchema, file: fileOf(settings), env: {} });
    return loaded.ok ? loaded.value.postgres.userName : problems(loaded);
  };

  test("is the URL's, unless a setting names another, and is asked for when neither does", () => {
    expect(userWith({ url: "postgres://ada@db/x" })).toBe("ada");
    expect(userWith({ url: "postgres://ada@db/x", userName: "ben" })).toBe("ben");
    expect(userWith({ url: "postgres://db/x" })).toEqual([
      expect.stringMatching(/^postgres\.userName .* is missing beside passwordFile/),
    ]);
  });
});
