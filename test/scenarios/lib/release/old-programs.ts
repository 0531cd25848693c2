import assert from "node:assert/strict";
import type { LocalApp, LocalNode } from "@quorate/dev/cluster";
import { ABORTED, audit, certifierFlags, evidenceId, LATER_RESULT, RESULT } from "./history.ts";
import { OFFENDER, type OldCluster } from "./old-cluster.ts";
import { ANSWERED } from "./questions.ts";

// What a user of the old release does, against whichever release runs.

/** What a node tells the old client about finished work. No upgrade may change it. */
export async function readPast(drill: OldCluster, node: LocalNode) {
  const client = drill.oldApi.createNodeClient(node);
  const transactions = [];
  for (const txId of [RESULT.txId, LATER_RESULT.txId, ABORTED]) {
    const wait = { until: ["CONFIRMED", "ABORTED_BYZANTINE"], timeoutMs: 30_000 };
    const {
      // A process works out these three anew after each start.
      final: _final,
      settled: _settled,
      deadlineAt: _deadline,
      votes,
      ...stored
    } = await client.transaction(txId, wait);
    transactions.push({ ...stored, votes: Object.groupBy(votes, ({ nodeId }) => nodeId) });
  }
  const { epoch, charter, rules, threshold } = await client.status();
  const { bans } = await client.bans();
  const evidence = await client.evidenceOf(evidenceId(drill));
  return { transactions, epoch, charter, rules, threshold, bans, evidence };
}

/** The node must remember its vote on an id, or it would sign a second value and be banned. */
export async function expectBound({ oldApi }: OldCluster, node: LocalNode, txId: string) {
  const voting = oldApi.createNodeClient(node).vote(txId, "12345");
  await assert.rejects(voting, { code: "ALREADY_VOTED" });
}

/** Votes on a new id, follows it to the chain, and reads every route. */
export async function useOldClient(drill: OldCluster, txId: string): Promise<void> {
  const { stage, cluster, nodes, oldApi } = drill;
  const { value } = stage.load.offer(txId, []);
  const clients = nodes.map((node) => oldApi.createNodeClient(node));
  const events = clients[0].events({ signal: AbortSignal.timeout(60_000) });
  assert.equal((await events.next()).value.type, "hello");
  await Promise.all(clients.map((client) => client.vote(txId, value)));
  for await (const message of events) if (JSON.stringify(message).includes(`"${txId}"`)) break;
  const seen = await clients[0].transaction(txId, { until: ["CONFIRMED"], timeoutMs: 60_000 });
  assert.partialDeepStrictEqual(seen, { status: "CONFIRMED", value });

  const { certificate, submission, ...routes } = oldApi.NODE_API.routes;
  const { live: _webSocket, ...ledgerRoutes } = oldApi.LEDGER_API.routes;
  const ofThisOrder = drill.order === "etcd" ? submission : certificate;
  await readRoutes(drill, nodes[0], { ...routes, ofThisOrder });
  await readRoutes(drill, nodes[1], ledgerRoutes);
  for (const app of cluster.submitters) await readRoutes(drill, app, oldApi.SUBMITTER_API.routes);
}

/** Each route that reads JSON must answer as the old release's schema says. */
async function readRoutes(drill: OldCluster, app: LocalApp, routes: object): Promise<void> {
  const [tx, peer, type] = evidenceId(drill).split("/");
  const headers = { authorization: `Bearer ${app.token}` };
  const checkpoint = await (await fetch(`${app.url}/ledger/checkpoint`, { headers })).text();
  const session = /\/(\d{4})\n/.exec(checkpoint)?.[1];
  const [address] = drill.consumers;
  const { txId } = LATER_RESULT;
  const parameters = { txId, tx, peer, type, session, sequence: "1", address, name: ANSWERED };
  for (const route of Object.values(routes)) {
    if (route.method !== "GET" || route.mediaType !== undefined) continue;
    const path = route.path.replaceAll(/:(\w+)/g, (_, name) => parameters[name]);
    const query = path === "/v1/search" ? `?text=${txId}` : "";
    const response = await fetch(`${app.url}${path}${query}`, { headers });
    const text = await response.text();
    const schema = response.ok ? route.answer : route.otherAnswers?.[response.status];
    const problem = schema ? schema.safeParse(JSON.parse(text)).error?.message : text;
    drill.stage.expect(problem === undefined, `${path} of ${app.name} has changed: ${problem}`);
  }
}

/** Votes on a new id, and runs the commands that ask a node or a submitter. */
export async function useOldCommandLine(drill: OldCluster, txId: string): Promise<void> {
  const { old, stage, cluster, nodes, path } = drill;
  const [node, ...others] = nodes;
  const { run } = drill.cli(old, node);
  const ask = (...words: readonly string[]) => run(...words, "--node", node.url);
  await stage.vote(txId, others, "42");
  assert.match(await ask("vote", txId, "42", "--wait"), /CONFIRMED/);
  assert.match(await ask("tx", RESULT.txId), new RegExp(RESULT.value));
  assert.match(await ask("ask", ANSWERED, "7"), new RegExp(ANSWERED));
  assert.match(await ask("status", "--all"), /trustee-4/);
  assert.match(await ask("bans"), new RegExp(OFFENDER));
  assert.match(await ask("receipts"), /already_voted/);
  assert.match(await ask("evidence", "list"), /DOUBLE_VOTING/);
  await ask("healthcheck", "--ready");

  const evidence = path(`${txId}.evidence.json`);
  await ask("evidence", "export", evidenceId(drill), "--out", evidence);
  await run("evidence", "verify", evidence, "--charter", path("charter.json"));
  assert.match(
    await run("certificate", txId, ...certifierFlags(drill), "--json"),
    new RegExp(txId),
  );
  if (drill.order !== "etcd") return;

  const submitter = ["--submitter", cluster.submitter.url];
  assert.match(await run("submissions", "list", ...submitter), /FINALIZED/);
  assert.match(await run("submissions", "show", RESULT.txId, ...submitter), /FINALIZED/);
}

/** These read a node's files and the store, and ask no API. */
const READING_COMMANDS = [["trustee", "list"], ["proposals"]];

/** The old auditor, and the old commands that read stored data themselves. */
export async function useOldReaders(drill: OldCluster): Promise<void> {
  const { old, nodes, path } = drill;
  await audit(drill, old, "--since", path("ledger-copy"));
  const [trustees] = await Promise.all(
    READING_COMMANDS.map((words) => drill.cli(old, nodes[1]).run(...words)),
  );
  assert.match(trustees, /trustee-4/);
}
