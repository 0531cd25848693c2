import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { run } from "@quorate/cli";
import { startLocalServers } from "@quorate/dev/cluster";
import { askJson, freePort } from "@quorate/dev/servers";
import { Client } from "pg";
import { encodeFunctionData, parseAbi } from "viem";
import { recordingTerminal } from "../../../packages/cli/src/testing/test-terminal.ts";

export const PRECHARTER_DATA = join(
  import.meta.dirname,
  "..",
  "fixtures",
  "precharter",
  "data.tar.gz",
);
const OLD_ABI = parseAbi([
  "function owner()",
  "function submitter()",
  "function setSubmitter(address)",
  "function record(bytes32, uint64)",
]);
/** As archive/migrate.md closes the old contract. */
export const NO_SUBMITTER = "0x000000000000000000000000000000000000dEaD";
/** The fifth voted twice. */
export const HONEST = ["trustee-1", "trustee-2", "trustee-3", "trustee-4"];

export const readJsonFile = (path: string) => JSON.parse(readFileSync(path, "utf8"));

export function editJson(
  path: string,
  edit: (json: ReturnType<typeof readJsonFile>) => unknown,
): void {
  const json = readJsonFile(path);
  edit(json);
  writeFileSync(path, JSON.stringify(json));
}

/** Today's command line, in this process. */
export async function attempt(...words: readonly string[]) {
  const terminal = recordingTerminal();
  const code = await run(words, terminal);
  return { code, stdout: terminal.stdout(), output: `${terminal.stdout()}\n${terminal.stderr()}` };
}

/** @returns its JSON document @throws unless it exits with 0 */
export async function quorate(...words: readonly string[]) {
  const { code, stdout, output } = await attempt(...words, "--json");
  if (code !== 0) throw new Error(`quorate ${words.join(" ")} exits with ${code}: ${output}`);
  return JSON.parse(stdout);
}

export type PrecharterWorld = Awaited<ReturnType<typeof startPrecharterWorld>>;

/** The stopped cluster of the fixture: its files, and its data in real servers. */
export async function startPrecharterWorld() {
  await using starting = new AsyncDisposableStack();
  const root = mkdtempSync(join(tmpdir(), "quorate-migrate-test-"));
  starting.defer(() => rmSync(root, { recursive: true, force: true }));
  const path = (...names: string[]) => join(root, ...names);
  execFileSync("tar", ["-xzf", PRECHARTER_DATA, "-C", root]);
  const chainFile = path("chain.json");
  writeFileSync(
    chainFile,
    gunzipSync(Buffer.from(readFileSync(path("anvil.state"), "utf8").slice(2), "hex")),
  );
  const servers = await startLocalServers({
    directory: path("servers"),
    etcdMembers: 1,
    chainFile,
  });
  starting.defer(() => servers.stop());
  const [etcdUrl] = servers.etcd.endpoints;
  const { rpcUrl } = servers.anvil;

  const etcd = async (call: "put" | "deleterange", request: Record<string, string>) => {
    const fields = Object.entries(request).map(([name, text]) => [
      name,
      Buffer.from(text).toString("base64"),
    ]);
    const answer = await askJson(`${etcdUrl}/v3/kv/${call}`, undefined, Object.fromEntries(fields));
    if (!answer?.header) throw new Error(`etcd answers ${JSON.stringify(answer)}`);
  };
  const sql = async (text: string) => {
    const client = new Client(servers.postgres.url);
    await client.connect();
    return await client.query(text).finally(() => client.end());
  };
  await Promise.all(readJsonFile(path("etcd.json")).map((entry) => etcd("put", entry)));
  // Without psql's own commands, and a setting that older servers lack.
  await sql(
    readFileSync(path("postgres.sql"), "utf8").replace(/^(\\|SET transaction_timeout).*$/gm, ""),
  );

  // Only the addresses change: those in the fixture belong to servers that are gone.
  const submitterFile = path("cluster", "submitter", "submitter.json");
  const nodeFile = (name: string) => path("cluster", name, "node.json");
  const submitterPort = await freePort();
  editJson(submitterFile, (config) => {
    config.etcd.hosts = [etcdUrl];
    config.postgres.url = servers.postgres.url;
    config.chain.rpcUrls = [rpcUrl];
    config.api.port = submitterPort;
  });
  for (const name of [...HONEST, "trustee-5"]) {
    const ports = { api: await freePort(), network: await freePort() };
    editJson(nodeFile(name), (config) => {
      config.etcd.hosts = [etcdUrl];
      config.network.listen = [`/ip4/127.0.0.1/tcp/${ports.network}`];
      config.api = { port: ports.api, tokensFile: "../../exported/tokens.json" };
      config.submitter.url = `http://127.0.0.1:${submitterPort}`;
    });
  }

  const ownSources = ["--rpc", rpcUrl, "--cluster", path("cluster", "cluster.json")];
  const { contractAddress } = readJsonFile(submitterFile).chain;
  const rpc = async (method: string, ...params: unknown[]) => {
    const answer = await askJson(rpcUrl, undefined, { jsonrpc: "2.0", id: 1, method, params });
    if (!answer || answer.error) throw new Error(`${method}: ${JSON.stringify(answer)}`);
    return answer.result;
  };
  /** Calls the old contract as its owner or its submitter, and mines that. */
  const callOldContract = async (as: "owner" | "submitter", functionName: string, args) => {
    const call = (call: object) => ({
      to: contractAddress,
      data: encodeFunctionData({ abi: OLD_ABI, ...call }),
    });
    const from = `0x${(await rpc("eth_call", call({ functionName: as }), "latest")).slice(-40)}`;
    await rpc("anvil_impersonateAccount", from);
    await rpc("eth_sendTransaction", { from, ...call({ functionName, args }) });
    await rpc("anvil_mine", 1);
  };

  /** The words of the three steps, for a migration that has a folder of its own. */
  const migration = (folder: string) => {
    const out = path(folder, "new");
    const home = (name: string) => path(folder, name);
    const own = (name: string) => ["--config", nodeFile(name), "--out", home(name)];
    return {
      out,
      home,
      prepare: (name: string) => ["migrate", "prepare", ...own(name)],
      cluster: (names = HONEST) => {
        const handovers = names.map((name) => join(home(name), "handover"));
        return ["migrate", "cluster", ...handovers, "--config", submitterFile, "--out", out];
      },
      join: (name: string) => ["migrate", "join", join(out, name), ...own(name), ...ownSources],
    };
  };
  const prepared = async (folder: string) => {
    const steps = migration(folder);
    for (const name of HONEST) await quorate(...steps.prepare(name));
    return steps;
  };
  const running = starting.move();
  const stop = () => running.disposeAsync();
  return {
    path,
    servers,
    etcdUrl,
    rpcUrl,
    etcd,
    sql,
    rpc,
    callOldContract,
    submitterFile,
    nodeFile,
    migration,
    prepared,
    stop,
  };
}
