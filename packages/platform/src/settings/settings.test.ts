import { dirname, join } from "node:path";
import { scratchFile } from "@quorate/testkit";
import { describe, expect, test } from "vitest";
import type { z } from "zod";
import { envNameOf } from "./environment.ts";
import { type LoadRequest, loadSettings } from "./load-settings.ts";
import { nodeSchema, postgresSchema, submitterSchema } from "./schemas.ts";
import { settingsOf } from "./settings-of.ts";
import { ADDRESS, fileOf, KEYLESS, NODE, runWith } from "./testing/fixtures.ts";

/** Gives the settings or null, and the problems as `path | source | message`. The file's path is FILE there. */
const loader =
  <Schema extends z.ZodType>(schema: Schema) =>
  (content: object | string | null, more: Partial<LoadRequest<Schema>> = {}) => {
    const file = content === null ? null : fileOf(content);
    const loaded = loadSettings({ schema, file, env: {}, ...more });
    const problems = (loaded.ok ? [] : loaded.error).map(
      ({ path, source, message }) => `${path} | ${source === file ? "FILE" : source} | ${message}`,
    );
    const paths = problems.map((problem) => problem.split(" ")[0]);
    const beside = (name: string): string => join(dirname(file ?? ""), name);
    return { settings: loaded.ok ? loaded.value : null, problems, paths, beside };
  };
const [node, submitter] = [loader(nodeSchema), loader(submitterSchema)];
const like = (...patterns: readonly RegExp[]) => patterns.map((one) => expect.stringMatching(one));

describe("where a setting comes from", () => {
  test("a flag wins over the environment, and the environment over the file", () => {
    const content = { ...NODE, api: { port: 1 } };
    const env = { QUORATE_API_PORT: "2" };
    const flags = { "api-port": "3" };
    const given = [{}, { env }, { env, flags }, { env, flags, set: ["api.port=4"] }];
    const loaded = [node(NODE), ...given.map((more) => node(content, more))];
    expect(loaded.map(({ settings }) => settings?.api.port)).toEqual([0, 1, 2, 3, 4]);
  });

  const env = {
    QUORATE_CLUSTER_ID: "demo",
    QUORATE_NODE_ID: "trustee-1",
    QUORATE_CHARTER: NODE.charter,
    QUORATE_CHAIN_RPC_URLS: "http://a:8545,http://b:8545",
    QUORATE_CHAIN_CHAIN_ID: "1",
    QUORATE_CHAIN_CONTRACT_ADDRESS: ADDRESS,
    QUORATE_KEY_FILE: "/run/key",
    QUORATE_ETCD_HOSTS: "HTTP://A:2379/, b:2379,",
    QUORATE_NETWORK_LISTEN: "/ip4/0.0.0.0/tcp/4001",
  };

  test("all may come from the environment: lists with commas, addresses in any usual spelling", () => {
    expect(node(null, { env }).settings?.etcd.hosts).toEqual(["http://a:2379", "http://b:2379"]);
  });

  test("a variable that is nobody's is told with all else that is wrong", () => {
    const wrong = { ...env, QUORATE_KEY_FILE: "", QUORATE_KEYFILE: "k", QUORATE_API_PORT: "many" };
    const { paths, problems } = node(null, { env: wrong, set: ["api.hots=a"] });
    expect(paths).toEqual(["QUORATE_KEYFILE", "api.hots", "api.port", "keyFile"]);
    expect(problems.slice(0, 2)).toEqual(
      like(/did you mean QUORATE_KEY_FILE\?/, /did you mean api.host\?/),
    );
  });

  test("a flag replaces one member of a group and leaves the others", () => {
    const content = { ...NODE, etcd: { ...NODE.etcd, requestTimeoutMs: 77 } };
    const { settings } = node(content, { flags: { etcd: "http://c:2379" } });
    expect(settings?.etcd).toEqual({
      hosts: ["http://c:2379"],
      requestTimeoutMs: 77,
      dialTimeoutMs: 5_000,
    });
  });

  test("a relative path is beside the file that names it", () => {
    const { settings, beside } = node({ ...NODE, accusationsFile: "/run/accusations" });
    expect(settings).toMatchObject({
      keyFile: beside("node.key"),
      evmKeyFile: beside("evm.key"),
      chartersFile: beside("charters.json"),
      outcomesFile: beside("outcomes.journal"),
      journalFile: beside("votes.journal"),
      accusationsFile: "/run/accusations",
    });
  });

  test("--set takes any setting by its path, keeps an equals sign, and refuses what is none", () => {
    const tracing = { otlpUrl: "http://a/?b=c", sampleRatio: 0 };
    const { settings } = node(NODE, { set: ["log.level=debug", "tracing.otlpUrl=http://a/?b=c"] });
    expect(settings).toMatchObject({ log: { level: "debug" }, tracing });
    expect(node(NODE, { set: ["log.levle=x", "noequals"] }).problems).toEqual([
      "log.levle | --set | is not a setting of this program; use --set path=value; did you mean log.level?",
      "(--set) | --set | is not a setting of this program; use --set path=value",
    ]);
  });
});

describe("what is wrong", () => {
  test("three mistakes from three places are named at once, each with its place", () => {
    const more = { env: { QUORATE_ETCD_HOSTS: "127.0.0.1" }, flags: { "api-port": "eighty" } };
    expect(node({ ...NODE, clusterId: "Not A Label" }, more).problems).toEqual(
      like(
        /^clusterId \| FILE \| cluster id must be/,
        /^etcd\.hosts\.0 \| QUORATE_ETCD_HOSTS \| must be a URL/,
        /^api\.port \| --api-port \| must be a number/,
      ),
    );
  });

  test.each([
    [{ colour: "red" }, /^colour \| FILE \| is not a setting/],
    [{ api: { prot: 80 } }, /^api\.prot \| FILE \| is not a setting/],
    // Rules stand in the charter.
    [{ protocol: { deadline: 1_000 } }, /^protocol \| FILE \| is not a setting/],
    [{ clusterId: undefined }, /^clusterId .* is missing \(also settable by QUORATE_CLUSTER_ID\)$/],
    [{ etcd: undefined }, /^etcd\.hosts .* is missing \(also settable by QUORATE_ETCD_HOSTS\)$/],
    [
      { chain: { ...NODE.chain, rpcUrls: [] } },
      /^chain\.rpcUrls .* is missing: without an endpoint/,
    ],
    [
      { submitter: { url: "http://me:s3cret@a" } },
      /^submitter\.url .* must not hold a user or a password$/,
    ],
  ])("with %j is named by its path", (change, problem) => {
    expect(node({ ...NODE, ...change }).problems).toEqual(like(problem));
  });

  test("a node needs the first charter's fingerprint, the contract and an endpoint", () => {
    const { paths } = node({ ...NODE, charter: undefined, chain: undefined });
    expect(paths).toEqual(["charter", "chain.rpcUrls", "chain.chainId", "chain.contractAddress"]);
  });

  test("a port is a whole number in decimal digits, and a share a number from 0 to 1", () => {
    const port = (text: string) => node(NODE, { flags: { "api-port": text } });
    const good = ["1", "0", "65535", "", " 1", "'1' "];
    expect(good.map((text) => port(text).settings?.api.port)).toEqual([1, 0, 65_535, 0, 1, 1]);
    for (const text of ["65536", "-1", "1.5", "1e3", "0x10", "'1", "9".repeat(20), "NaN"])
      expect(port(text).problems, text).toEqual(like(/^api.port \| --api-port /));
    const share = (text: string) =>
      node(NODE, { set: [`tracing.sampleRatio=${text}`] }).settings?.tracing.sampleRatio;
    expect(["0", "0.25", "1"].map(share)).toEqual([0, 0.25, 1]);
    for (const text of ["1.1", "-0.1", "all", "NaN"]) expect(share(text), text).toBeUndefined();
  });

  test("a file must be there and hold one JSON object, after a byte order mark or not", () => {
    expect(node("{").problems).toEqual(like(/is not valid JSON/));
    for (const text of ["[1]", "null"])
      expect(node(text).problems).toEqual(like(/must hold one JSON object/));
    expect(node(`\uFEFF${JSON.stringify(NODE)}`).problems).toEqual([]);
    const file = scratchFile("nowhere.json");
    const missing = `(file) | ${file} | does not exist`;
    expect(node(null, { file }).problems).toEqual([missing]);
  });

  test.each([
    [{}, []],
    [{ recordsMs: 86_399_999 }, ["retention.recordsMs"]],
    [{ votesMs: 299_999 }, ["retention.votesMs"]],
    [{ intervalMs: 0 }, ["retention.intervalMs"]],
    [{ submissionsMs: 1.5 }, ["retention.submissionsMs"]],
    [{ voteHistoryMs: -1 }, ["retention.voteHistoryMs"]],
  ])("of the retention rules %j these are refused: %j", (retention, paths) => {
    expect(submitter({ ...KEYLESS, keyFile: "k", retention }).paths).toEqual(paths);
  });
});

describe("the command line", () => {
  const run = (...argv: readonly string[]) => runWith(nodeSchema, argv);
  const printedBy = (code: number, ...argv: readonly string[]): string => {
    const { line, printed } = run(...argv);
    expect(line).toEqual({ kind: "exit", code });
    return printed;
  };

  test("a good one runs with its settings", () => {
    const line = {
      kind: "run",
      settings: { api: { port: 99 }, shutdownMs: 5, log: { pretty: true } },
    };
    const set = ["--set", "shutdownMs=5", "--set", "log.pretty=true"];
    expect(run("--config", fileOf(NODE), "--api-port", "99", ...set)).toMatchObject({
      line,
      printed: "",
    });
  });

  test("a wrong one ends with code 2, and all that is wrong is said", () => {
    expect(printedBy(2, "--api-prot", "1")).toMatch(
      /unknown option '--api-prot'.*Did you mean --api-port\?/s,
    );
    printedBy(2, "--config", fileOf(NODE), "start");
    printedBy(2, "--api-port");
    const file = fileOf({ ...NODE, nodeId: "", keyFile: "" });
    const printed = printedBy(2, "--config", file, "--etcd", "nonsense");
    for (const word of ["has 3 problems", "nodeId", "keyFile", "etcd.hosts", "--etcd", file])
      expect(printed).toContain(word);
    const folder = dirname(file);
    expect(printedBy(2, "--config", folder)).toContain(`can't be read (EISDIR) (from ${folder})`);
  });

  test("help and version end with 0, and help names every setting", () => {
    expect(printedBy(0, "--version")).toBe("1.2.3\n");
    const help = printedBy(0, "--help");
    for (const { path } of settingsOf(nodeSchema)) expect(help).toContain(envNameOf(path));
  });
});

describe("where the submitter's key is", () => {
  test("is a key file unless told otherwise, and then the file is needed", () => {
    const { settings, beside } = submitter({ ...KEYLESS, keyFile: "own.key" });
    expect(settings?.signer).toEqual({ kind: "keyFile", file: beside("own.key") });
    const missing = /^keyFile .* is missing, .* \(also settable by QUORATE_KEY_FILE\)$/;
    expect(submitter(KEYLESS).problems).toEqual(like(missing));
    expect(submitter(KEYLESS, { env: { QUORATE_KEY_FILE: "k" } }).problems).toEqual([]);
  });

  test("may be a keystore or another process, given by variables too", () => {
    const signer = { kind: "keystore", file: "/ks.json", passwordFile: "/ks.password" };
    expect(submitter({ ...KEYLESS, signer }).settings?.signer).toEqual(signer);
    const remote = {
      kind: "remote",
      url: "https://s:9000",
      address: ADDRESS,
      authorizationFile: "/t",
      caFile: "/ca.pem",
      certFile: "/own.pem",
      certKeyFile: "/own.key",
    };
    const env = Object.fromEntries(
      Object.entries(remote).map(([name, text]) => [envNameOf(`signer.${name}`), text]),
    );
    expect(submitter(KEYLESS, { env }).settings?.signer).toEqual({ ...remote, timeoutMs: 10_000 });
  });

  test("is told in full: what a kind needs, and no key file beside another kind", () => {
    const told = (change: object) => submitter({ ...KEYLESS, ...change });
    expect(told({ keyFile: "k", signer: { kind: "keystore", file: "ks" } }).problems).toEqual([
      expect.stringMatching(/^signer\.passwordFile .* is missing \(also settable by /),
      "keyFile | FILE | is used with signer.kind keyFile only: leave it out",
    ]);
    const remote = told({ signer: { kind: "remote", url: "ws://x", address: "0x1" } });
    expect(remote.problems).toEqual(like(/^signer\.url .* must be a URL/, /^signer\.address /));
    expect(told({ signer: { kind: "usb" } }).paths).toEqual(["signer.kind"]);
    // All that is wrong at once, this included.
    expect(told({ clusterId: "", colour: "red" }).paths).toEqual([
      "clusterId",
      "colour",
      "keyFile",
    ]);
  });
});

test("PostgreSQL's user is the URL's, unless a setting names another, and is asked for when neither does", () => {
  const load = (more: object) =>
    loader(postgresSchema)({ postgres: { passwordFile: "/pw", ...more } });
  const url = "postgres://ada@db/x";
  expect(load({ url }).settings?.postgres.userName).toBe("ada");
  expect(load({ url, userName: "ben" }).settings?.postgres.userName).toBe("ben");
  const missing = /^postgres\.userName .* is missing beside passwordFile/;
  expect(load({ url: "postgres://db/x" }).problems).toEqual(like(missing));
});

test("a program reads its usual file, unless another file or its cluster is named", () => {
  const usual = fileOf(NODE, scratchFile("node.json"));
  const run = (argv: string[], env = {}) => runWith(nodeSchema, argv, env, usual).line;
  expect(run(["--api-port", "7"])).toMatchObject({ settings: { api: { port: 7 } } });
  const other = fileOf({ ...NODE, nodeId: "other" }, scratchFile("other.json"));
  expect(run([], { QUORATE_CONFIG: other })).toMatchObject({ settings: { nodeId: "other" } });
  const incomplete = { kind: "exit", code: 2 };
  expect(run(["--cluster-id", "prod"])).toEqual(incomplete);
  expect(run(["--set", "clusterId=prod"])).toEqual(incomplete);
  expect(run([], { QUORATE_CLUSTER_ID: "prod" })).toEqual(incomplete);
});
