import { execFile } from "node:child_process";
import { chmod, mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type ErrorBody, fetchApi, NODE_API } from "@quorate/api";
import { appCommand, cleanEnvironment, readEtcdPrefix, readReadiness } from "@quorate/dev/cluster";
import { freePort, spawnLogged } from "@quorate/dev/servers";
import { assertDocumented, txIdOf } from "@quorate/testkit";
import { describe, expect, test } from "vitest";
import { openStore } from "./stores.ts";
import { soon, startWorld } from "./world.ts";

const SEED = "11".repeat(32);
const EVM_KEY = `0x${"22".repeat(32)}`;
const OTHER_CHARTER = `0x${"ab".repeat(32)}`;
const OTHER_ADDRESS = `0x${"ab".repeat(20)}`;

const { directory, servers, cluster, database, nodeAt, inEtcd } = await startWorld("bad", {
  trustees: 2,
  threshold: 2,
  withSubmitter: false,
});

type App = "node" | "submitter";

/** What differs from a good start. */
interface Mistake {
  readonly settings?: object;
  readonly chain?: object;
  readonly key?: { readonly text: string; readonly mode: number } | null;
  readonly args?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
}

let homes = 0;

/** A directory with one app's configuration and key. */
async function configured(app: App, mistake: Mistake) {
  const { key = { text: app === "node" ? SEED : EVM_KEY, mode: 0o600 } } = mistake;
  const schema = `bad_${++homes}`;
  const home = join(directory, schema);
  await mkdir(home);
  const own = {
    node: { nodeId: "trustee-1", network: { listen: ["/ip4/127.0.0.1/tcp/0"] } },
    submitter: { postgres: { url: servers.postgres.url, schema } },
  };
  const settings = {
    ...cluster.place,
    chain: { ...cluster.place.chain, ...mistake.chain },
    keyFile: "own.key",
    api: { tokensFile: join(cluster.directory, "trustee-1", "tokens.json") },
    ...own[app],
    ...mistake.settings,
  };
  const [file, keyFile] = [join(home, `${app}.json`), join(home, "own.key")];
  await writeFile(file, JSON.stringify(settings));
  if (key !== null) await writeFile(keyFile, key.text).then(() => chmod(keyFile, key.mode));
  if (app === "node") await writeFile(join(home, "evm.key"), EVM_KEY, { mode: 0o600 });
  const args = [...appCommand(`@quorate/${app}`), "--config", file, ...(mistake.args ?? [])];
  return { home, file, keyFile, schema, args };
}

/** Runs an app that must end with this code, and without a stack. Code 1 comes with one line. */
async function fails(app: App, code: number, mistake: Mistake, ...words: readonly string[]) {
  const place = await configured(app, mistake);
  const env = { ...cleanEnvironment(), ...mistake.env };
  const { promise, resolve } = Promise.withResolvers<readonly [unknown, string, string]>();
  const options = { env, timeout: 30_000, killSignal: "SIGKILL" } as const;
  execFile(process.execPath, place.args, options, (e, out, err) => resolve([e?.code, out, err]));
  const [ended, stdout, stderr] = await promise;
  expect(stderr).not.toMatch(/^\s+at /m);
  for (const word of words) expect(stderr).toContain(word);
  if (code === 1) expect(stderr.trim().split("\n")).toHaveLength(1);
  expect(ended).toBe(code);
  return { ...place, stderr, printed: stdout + stderr };
}

async function post(index: number, body: object) {
  const response = await fetchApi(nodeAt(index), "/v1/votes", { body });
  const answer = { statusCode: response.status, body: await response.text() };
  assertDocumented(NODE_API, "POST", "/v1/votes", answer);
  const { error }: Partial<ErrorBody> = JSON.parse(answer.body);
  return { status: response.status, error };
}

describe("HTTP", () => {
  test("an id that was decided and archived is refused by its name, with a receipt, by nodes that knew it and after a restart", async () => {
    const vote = (index: number, value: string) => post(index, { txId: "tx-archived", value });
    await Promise.all([vote(0, "7"), vote(1, "8")]);
    const store = await openStore(servers.etcd.endpoints, "bad");
    for (const level of ["votes", "all"] as const) {
      const request = { txId: txIdOf("tx-archived"), level };
      const throughRevision = await store.revision();
      expect(await store.purge([{ ...request, throughRevision }])).toEqual(["purged"]);
      if (level === "all") {
        await cluster.nodes[1]?.stop();
        await cluster.nodes[1]?.start();
      }
      for (const [index, value] of ["7", "8"].entries()) {
        const { status, error } = await vote(index, value);
        expect([status, error?.code]).toEqual([410, "TX_ARCHIVED"]);
        expect(error?.message).toContain("decided long ago and its votes are archived");
        expect(error?.receipt).toMatchObject({ reason: "archived", txId: "tx-archived" });
      }
    }
    const gone = await fetchApi(nodeAt(0), "/v1/transactions/tx-archived");
    expect(gone.status).toBe(410);
    expect(await gone.json()).toMatchObject({
      error: { code: "TX_ARCHIVED", message: expect.stringContaining("aborted: SPLIT_VOTE") },
    });
  });

  // A slash would leave the id's place in etcd. The x of "tх1" only looks right. A JSON number could not hold 2^64-1.
  const ids = ["", "a/b", "../config", "a".repeat(129), "a\nb", "tх1", 7, undefined];
  const values = [
    "-1",
    "18446744073709551616",
    "abc",
    "1.5",
    "01",
    "0x",
    "0x10000000000000000",
    1,
    null,
    undefined,
  ];
  test.each<[object, string]>([
    ...ids.map((txId): [object, string] => [{ txId, value: "1" }, "TX_ID_INVALID"]),
    ...values.map((value): [object, string] => [{ txId: "t", value }, "VALUE_INVALID"]),
    [[], "TX_ID_INVALID"],
  ])("%j is refused with 400 and a sentence", async (fields, code) => {
    const { status, error } = await post(0, fields);
    expect([status, error?.code]).toEqual([400, code]);
    expect(error?.message).toMatch(/ must be .* but got /);
  });

  test("an id that is none can't be asked for, and an unknown one is not found", async () => {
    const get = async (id: string): Promise<number> =>
      (await fetchApi(nodeAt(0), `/v1/transactions/${encodeURIComponent(id)}`)).status;
    expect(await get("a/b")).toBe(400);
    expect(await get("never-voted-on")).toBe(404);
  });

  test("none of it has left a trace in etcd", async () => {
    for (const part of ["votes/", "vote_counts/", "transaction_status/", "transactions/"])
      expect((await inEtcd(part)).size).toBe(0);
  });
});

describe("a node that can't work says so and ends", () => {
  const { contractAddress } = cluster.place.chain;
  const taken = new URL(nodeAt(0).url).port;
  const nowhere = join(directory, "nowhere.json");
  const rpcUrls = "chain.rpcUrls: is missing: without an endpoint";
  const wrongCharter = ["quorate node", OTHER_CHARTER, 'the setting "charter" is wrong'];
  const otherContract = { chain: { contractAddress: OTHER_ADDRESS } };

  test.each<[what: string, code: number, mistake: Mistake, words: string[]]>([
    ["an unknown flag", 2, { args: ["--api-prot"] }, ["unknown option '--api-prot'", "--api-port"]],
    ["no file", 2, { args: ["--config", nowhere] }, [nowhere, "does not exist"]],
    ["no endpoint", 2, { chain: { rpcUrls: [] } }, [rpcUrls]],
    ["another cluster's charter", 1, { settings: { charter: OTHER_CHARTER } }, wrongCharter],
    ["another cluster's contract", 1, otherContract, [OTHER_ADDRESS, contractAddress]],
    ["a port that is taken", 1, { args: ["--api-port", taken] }, [`127.0.0.1:${taken}`, "in use"]],
  ])("%s", async (_, code, mistake, words) => {
    await fails("node", code, mistake, ...words);
  });

  test("a configuration with three mistakes names all three, with the place of each", async () => {
    const settings = { nodeId: "Trustee One", colour: "red" };
    const env = { QUORATE_ETCD_HOSTS: "nonsense" };
    const { stderr, file, home } = await fails("node", 2, { settings, env }, "3 problems");
    expect(stderr).toMatch(new RegExp(`nodeId: .*from ${file}`));
    expect(stderr).toMatch(new RegExp(`colour: .*from ${file}`));
    expect(stderr).toMatch(/etcd\.hosts.*: .*from QUORATE_ETCD_HOSTS/);
    expect((await readdir(home)).toSorted()).toEqual(["evm.key", "node.json", "own.key"]);
  });

  test.each([
    ["does not exist", null],
    ["chmod 600", { text: SEED, mode: 0o644 }],
    ["64 hexadecimal digits", { text: "correct horse battery staple", mode: 0o600 }],
  ])("a bad key file is named, and its content is not shown: %s", async (words, key) => {
    const { stderr, printed, keyFile } = await fails("node", 1, { key }, words);
    expect(stderr).toContain(keyFile);
    for (const secret of [SEED, "horse"]) expect(printed).not.toContain(secret);
  });

  test("a cluster that was never initialised", async () => {
    await fails("node", 1, { settings: { clusterId: "never-made" } }, "quorate node", "never-made");
    const [endpoint = ""] = servers.etcd.endpoints;
    expect(await readEtcdPrefix(endpoint, "/quorate/never-made/")).toEqual([]);
  });
});

describe("a submitter that can't work says so and ends", () => {
  const expectUntouched = async (schema: string): Promise<void> => {
    const found = await database.query("SELECT 1 FROM pg_namespace WHERE nspname = $1", [schema]);
    expect(found.rows).toEqual([]);
  };

  test("a password that PostgreSQL does not know", async () => {
    const postgres = { url: servers.postgres.url.replace(/:[^:@]+@/, ":hush-hush@") };
    const words = ["quorate submitter", `PostgreSQL at 127.0.0.1:${servers.postgres.port}`];
    const { printed } = await fails("submitter", 1, { settings: { postgres } }, ...words);
    expect(printed).not.toContain("hush-hush");
  });

  test("another chain than the configured one", async () => {
    const words = ["chain", "1", String(servers.anvil.chainId)];
    const { schema } = await fails("submitter", 1, { chain: { chainId: 1 } }, ...words);
    await expectUntouched(schema);
  });

  test("an address without the contract", async () => {
    const chain = { contractAddress: OTHER_ADDRESS };
    await fails("submitter", 1, { chain }, "contract", OTHER_ADDRESS.slice(2));
  });

  test("a key file that others can read", async () => {
    const run = await fails("submitter", 1, { key: { text: EVM_KEY, mode: 0o644 } });
    expect(run.stderr).toContain(run.keyFile);
    expect(run.printed).not.toContain(EVM_KEY.slice(2));
    await expectUntouched(run.schema);
  });
});

test("a node whose key is in no trustee set runs, says why it is not ready, and casts no vote", async () => {
  const port = await freePort();
  const { home, args } = await configured("node", { args: ["--api-port", String(port)] });
  const outsider = await spawnLogged({
    name: "outsider",
    command: process.execPath,
    args,
    logFile: join(home, "outsider.log"),
    env: cleanEnvironment(),
  });
  try {
    const url = `http://127.0.0.1:${port}`;
    await soon(async () => (await readReadiness(url, { token: nodeAt(0).token })).reasons).toMatch(
      /this node's key \(12D3KooW\w+\) is not in the trustee set of epoch 1/,
    );
    const response = await fetchApi({ url, token: nodeAt(0).token }, "/v1/votes", {
      body: { txId: "t", value: "1" },
    });
    expect(response.status).toBe(403);
    expect(await response.json()).toMatchObject({ error: { code: "NOT_A_TRUSTEE" } });
    expect((await inEtcd("votes/")).size).toBe(0);
  } finally {
    await outsider.stop();
  }
  for (const name of (await readdir(home)).filter((file) => /journal(?!\.documents)/.test(file)))
    expect(await readFile(join(home, name), "utf8")).not.toContain("t 1");
});
