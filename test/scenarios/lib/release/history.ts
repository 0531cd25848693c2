import assert from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import { isSince, type Release } from "../../../upgrade/lib/releases.ts";
import { checkLedger } from "../check/ledger.ts";
import { epochIn } from "../check/log-files.ts";
import { OFFENDER, type OldCluster } from "./old-cluster.ts";

/** Confirmed under the first charter, with the largest value. */
export const RESULT = { txId: "result-1", value: "18446744073709551615" };
/** Confirmed under the second charter. */
export const LATER_RESULT = { txId: "result-2", value: "0" };
export const ABORTED = "aborted";
/** Has one vote, under the first charter. */
export const LONE = "lone";
/** Each has two votes under the second charter, so its deadline runs. */
export const OPEN = ["open-1", "open-2"] as const;
/** Only in the fixtures: sent to the chain, and not mined. */
export const UNMINED = "unmined";
export const ALL_IDS = [RESULT.txId, LATER_RESULT.txId, ABORTED, LONE, ...OPEN, UNMINED];

/** Has the old release make results, an abort, a ban, a second charter and open ids. */
export async function makeHistory(drill: OldCluster): Promise<void> {
  const { stage, nodes } = drill;
  stage.say(`${drill.old.version} makes results, an abort, a ban, a second charter and open ids`);
  await stage.vote(RESULT.txId, nodes, RESULT.value);
  await stage.vote(LONE, nodes.slice(0, 1));
  await banOffender(drill);
  await stage.reached(RESULT.txId, "confirmed");
  // After the change of charter it could take a day.
  await awaitFinalAbort(drill);
  await removeOffender(drill);
  await stage.vote(LATER_RESULT.txId, nodes, LATER_RESULT.value);
  for (const txId of OPEN) await stage.vote(txId, nodes.slice(0, 2));
  await stage.reached(LATER_RESULT.txId, "confirmed");
}

async function banOffender({ stage, nodes }: OldCluster): Promise<void> {
  const offender = await stage.join();
  stage.mustAbort.add(ABORTED);
  await stage.vote(ABORTED, nodes.slice(0, 2));
  await stage.cast(offender, "7", ABORTED);
  await stage.strike(offender, [stage.message(offender.key, "8", ABORTED)]);
  await stage.caught(offender, "DOUBLE_VOTING");
  await stage.vote(ABORTED, nodes.slice(2));
}

async function awaitFinalAbort({ oldApi, nodes, until }: OldCluster): Promise<void> {
  for (const node of nodes)
    await until(`${node.name} to call the abort final`, async () => {
      return (await oldApi.createNodeClient(node).transaction(ABORTED)).final;
    });
}

async function removeOffender(drill: OldCluster): Promise<void> {
  const { old, oldApi, nodes, cli, path } = drill;
  const [first, second] = [path("proposal.json"), path("proposal-2.json")];
  const despiteOpenIds = isSince(old, "0.8.0") ? ["--yes"] : [];
  await cli(old, nodes[0]).run("trustee", "remove", OFFENDER, "--out", first, ...despiteOpenIds);
  const consent = isSince(old, "0.7.0") ? ["--yes"] : [];
  await cli(old, nodes[1]).run("approve", first, "--out", second, ...consent);
  await cli(old, nodes[2]).run("approve", second, ...consent);
  for (const node of nodes)
    await drill.until(`${node.name} to adopt the second charter`, async () => {
      // The trustees' log adopts a charter some blocks after the nodes.
      if (drill.order === "trustees" && epochIn(path(node.name, "blocks")) < 2) return false;
      return (await oldApi.createNodeClient(node).status()).epoch === 2;
    });
  // A released submitter puts a result off for a minute if it sees that before the result's charter.
  for (const { name } of drill.cluster.submitters)
    await drill.until(`${name} to adopt the second charter`, async () => {
      const { charters } = JSON.parse(await readFile(path(name, "charters.json"), "utf8"));
      return charters.length === 2;
    });
}

/** The id of the evidence against the offender. */
export const evidenceId = ({ stage }: OldCluster): string =>
  `${ABORTED}/${stage.node(OFFENDER).peerId}/DOUBLE_VOTING`;

/** The flags that name the process with the certificates. */
export const certifierFlags = ({ order, cluster, nodes }: OldCluster): readonly string[] =>
  order === "etcd" ? ["--submitter", cluster.submitter.url] : ["--node", nodes[0].url];

/** Saves what users keep, as the old release writes it, in the cluster's folder. */
export async function exportFiles(drill: OldCluster): Promise<void> {
  const { old, nodes, path } = drill;
  const { run } = drill.cli(old, nodes[0]);
  await run(
    "evidence",
    "export",
    evidenceId(drill),
    "--node",
    nodes[0].url,
    "--out",
    path("evidence.json"),
  );
  await run(
    "certificate",
    LATER_RESULT.txId,
    ...certifierFlags(drill),
    "--out",
    path("certificate.json"),
  );
  await awaitLedger(drill, LATER_RESULT.txId);
  await audit(drill, old, "--copy", path("ledger-copy"));

  const { url, token } = ledgerSource(drill);
  const headers = { authorization: `Bearer ${token}` };
  const answer = await fetch(`${url}/api/v1/transactions/${LATER_RESULT.txId}/proof`, { headers });
  await writeFile(path("result.proof"), (await answer.json()).proof);
  await writeFile(
    path("ledger.policy"),
    await (await fetch(`${url}/ledger/policy`, { headers })).text(),
  );

  if (drill.order === "etcd") await backUp(drill);
}

export async function backUp({ old, cluster, cli, path }: OldCluster): Promise<void> {
  await cli(old, cluster.submitter).run(
    "backup",
    "--config",
    "submitter.json",
    "--out",
    path("backup"),
  );
}

/** The writer, where there is one. A node's copy may be a moment older than the newest anchor. */
const ledgerSource = ({ cluster, nodes }: OldCluster) => cluster.submitters[0] ?? nodes[0];

/** Waits until the certified ledger calls an id final. An audit also passes on a ledger that is behind. */
export async function awaitLedger({ cluster }: OldCluster, txId: string): Promise<void> {
  assert.deepEqual(await checkLedger(cluster, { paid: [txId] }), []);
}

const UNFINISHED = 2;

/** A release's `quorate audit` must pass on the ledger, compared with the chain. */
export async function audit(drill: OldCluster, release: Release, ...flags: readonly string[]) {
  const source = ledgerSource(drill);
  const trusted = ["--charter", drill.path("charter.json"), "--rpc", drill.cluster.places.rpcUrl];
  const { attempt } = drill.cli(release, source);
  let last = { code: UNFINISHED, output: "it did not end" };
  // It is unfinished while the checkpoint is newer than the chain's last block.
  const hasVerdict = async () => {
    last = await attempt("audit", source.url, ...trusted, ...flags);
    return last.code !== UNFINISHED;
  };
  await drill.until("a verdict", hasVerdict).catch(() => {});
  if (last.code !== 0) throw new Error(`the audit by ${release.version}: ${last.output}`);
}
