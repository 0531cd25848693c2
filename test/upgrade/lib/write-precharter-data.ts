import { execFileSync } from "node:child_process";
import { mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { readEtcdPrefix, startLocalServers } from "@quorate/dev/cluster";
import { postgresClientEnvironment } from "@quorate/dev/servers";
import { encodeFunctionData, parseAbi } from "viem";
import { commandLine, type Release } from "./releases.ts";

const CLUSTER = "old";

async function ask(url: string, body?: object): Promise<string> {
  const headers = { "content-type": "application/json" };
  const post = body && { method: "POST", headers, body: JSON.stringify(body) };
  const answer = await fetch(url, post);
  const text = await answer.text();
  if (!answer.ok) throw new Error(`${url} answers ${answer.status}: ${text}`);
  return text;
}

async function untilItSays(url: string, pattern: RegExp, signal: AbortSignal): Promise<void> {
  while (!pattern.test(await ask(url).catch(() => ""))) {
    if (signal.aborted) throw new Error(`${url} never said ${pattern}`);
    await new Promise((resolve) => setTimeout(resolve, 250));
  }
}

/** Runs a pre-charter cluster of five with t = 3, and leaves all that it stored in `directory/data`. */
export async function writePrecharterData(old: Release, directory: string, signal: AbortSignal) {
  const data = join(directory, "data");
  mkdirSync(join(data, "exported"), { recursive: true });
  const save = (name: string, text: string | Buffer) =>
    writeFileSync(join(data, name), text, { mode: 0o600 });
  const { startCluster, startMisbehavingPeer } = await old.load("dev/src/cluster/index.ts");
  await using running = new AsyncDisposableStack();
  const servers = await startLocalServers({ directory, etcdMembers: 1, signal });
  running.defer(() => servers.stop());
  const cluster = await startCluster({
    servers,
    directory: join(data, "cluster"),
    clusterId: CLUSTER,
    trustees: 5,
    threshold: 3,
    absent: ["trustee-5"],
    protocol: { deadlineMs: 180_000 },
    signal,
  });
  running.defer(() => cluster.stop());
  const node = cluster.nodes[0].url;
  const vote = async (txId: string, value: string, trustees: readonly number[]) => {
    for (const n of trustees) await ask(`${cluster.nodes[n - 1].url}/v1/votes`, { txId, value });
  };
  const reaches = (txId: string, status: string) =>
    untilItSays(`${node}/v1/transactions/${txId}`, new RegExp(`"status":"${status}`), signal);

  await vote("paid-1", "42", [1, 2, 3, 4]);
  await vote("paid-2", "18446744073709551615", [1, 2, 3]);
  const liar = await startMisbehavingPeer(cluster, "trustee-5", { signal });
  running.defer(() => liar.stop());
  await vote("double", "1", [1]);
  await liar.publish("double", 1n);
  await liar.publish("double", 2n);
  await reaches("double", "ABORTED");
  await liar.stop();
  await vote("minority-1", "8", [4]);
  await vote("minority-1", "7", [1, 2, 3]);
  await untilItSays(`${node}/v1/bans`, /MINORITY_VOTE/, signal);
  const quorate = commandLine(old, data);
  await quorate.run("ban", "lift", "trustee-4", "--node", node, "--reason", "a typo in C:\\vötes");
  await reaches("paid-1", "CONFIRMED");
  await reaches("paid-2", "CONFIRMED");

  const { evidence } = JSON.parse(await ask(`${node}/v1/evidence`));
  for (const { id } of evidence)
    save(`exported/${id.split("/")[0]}.evidence.json`, await ask(`${node}/v1/evidence/${id}/file`));
  for (const [name, url] of Object.entries({ node, submitter: cluster.submitter.url })) {
    save(`exported/${name}.metrics`, await ask(`${url}/metrics`));
    save(`exported/${name}.openapi.json`, await ask(`${url}/v1/openapi.json`));
  }

  // From here on only etcd learns of votes.
  await cluster.submitter.stop();
  await vote("open", "5", [1]);
  await vote("reached", "6", [1, 2, 3]);
  await vote("minority-2", "8", [3]);
  await vote("minority-2", "7", [1, 2, 4]);
  await reaches("minority-2", "ABORTED");
  await cluster.stop();
  for (const name of readdirSync(cluster.directory))
    if (name.endsWith(".log")) rmSync(join(cluster.directory, name));

  // As after a crash between journal and gossip.
  const { createVoteJournal } = await old.load("node/src/vote-journal.ts");
  const journal = createVoteJournal(join(cluster.directory, "trustee-2", "votes.journal"));
  await journal.load();
  await journal.append([{ txId: "only-in-journal", value: 9n }]);
  await journal.close();

  // As after both stores were restored from an older backup.
  const rpc = async (method: string, ...params: unknown[]) => {
    const answer = await ask(servers.anvil.rpcUrl, { jsonrpc: "2.0", id: 1, method, params });
    const { result, error } = JSON.parse(answer);
    if (error) throw new Error(`${method}: ${error.message}`);
    return result;
  };
  const { recordKeyOf } = await old.load("evm/src/record-key.ts");
  const abi = parseAbi(["function record(bytes32 key, uint64 value)"]);
  const input = encodeFunctionData({ abi, args: [recordKeyOf(CLUSTER, "only-on-chain"), 77n] });
  const from = cluster.submitterAddress;
  await rpc("anvil_impersonateAccount", from);
  await rpc("eth_sendTransaction", { from, to: cluster.recorder.address, input });
  await rpc("anvil_mine", 3);
  save("anvil.state", await rpc("anvil_dumpState"));

  await quorate.run("backup", "--config", cluster.submitter.configFile, "--out", "backup");
  save("etcd.json", JSON.stringify(await readEtcdPrefix(servers.etcd.endpoints[0], "/quorate/")));
  const dump = ["--inserts", "--no-owner", `--schema=quorate_${CLUSTER}`, servers.postgres.url];
  save("postgres.sql", execFileSync("pg_dump", dump, { env: await postgresClientEnvironment() }));
  const token = ["--name", "grafana", "--role", "read", "--file", "exported/tokens.json"];
  save("exported/grafana.token", (await quorate.json("token", "create", ...token)).token);
  return data;
}
