// Stop, upgrade, start: today's node and submitter run on each release's data, and serve its past.

import { join } from "node:path";
import { createNodeClient, createSubmitterClient } from "@quorate/api";
import type { LocalApp } from "@quorate/dev/cluster";
import { describe, expect, test } from "vitest";
import { ABORTED, LATER_RESULT, LONE, OPEN, RESULT } from "../scenarios/lib/release/history.ts";
import { OFFENDER } from "../scenarios/lib/release/old-cluster.ts";
import { jsonOf } from "./lib/file-readers.ts";
import { CURRENT, commandLine, LATEST, RELEASED } from "./lib/releases.ts";
import { unpackCluster } from "./lib/unpack-cluster.ts";

const VOTERS = ["trustee-1", "trustee-2", "trustee-3", "trustee-4"];

for (const tag of RELEASED) {
  // The oldest data needs every migration, and the newest has every format.
  const tags = tag === RELEASED[0] || tag === LATEST ? [] : ["slow"];

  describe(`today's programs start on the data of ${tag.version}`, { tags }, () => {
    test.for(["etcd", "trustees"] as const)("with --order %s", async (order) => {
      const { directory, node, submitter } = await unpackCluster(tag, order);
      // The second start finds what the first has migrated.
      for (let starts = 0; starts < 2; starts++) {
        await Promise.all([node, submitter].filter(Boolean).map(start));
        await expectPast(node, directory);
        // In BFT mode a node takes no vote before it has met its peers.
        if (order === "etcd") await Promise.all([expectBound(node), expectSubmissions(submitter)]);
        await expectLedger(node, directory);
        await Promise.all([node.stop(), submitter?.stop()]);
      }
    });
  });
}

/** Waits until the process has opened its data. Without peers and records it never gets ready. */
async function start(app: LocalApp): Promise<void> {
  const started = new AbortController();
  const starting = app.start({ signal: started.signal });
  const headers = { authorization: `Bearer ${app.token}` };
  const path = app.name === "submitter" ? "/v1/submissions" : "/v1/status";
  const status = async () => (await fetch(`${app.url}${path}`, { headers })).status;
  await Promise.race([starting, expect.poll(status, { timeout: 90_000 }).toBe(200)]).finally(() =>
    started.abort(),
  );
}

async function expectPast(node: LocalApp, directory: string): Promise<void> {
  const client = createNodeClient(node);
  const votersOf = async (txId: string) =>
    (await client.transaction(txId)).votes.map(({ nodeId }) => nodeId).toSorted();
  expect(await client.status()).toMatchObject({ version: CURRENT.version, epoch: 2, threshold: 3 });
  for (const { txId, value } of [RESULT, LATER_RESULT]) {
    // Only the chain makes a result CONFIRMED, and this one has no records.
    expect(await client.transaction(txId)).toMatchObject({ status: "SUBMITTED", value });
    expect(VOTERS).toEqual(expect.arrayContaining(await votersOf(txId)));
    expect((await votersOf(txId)).length).toBeGreaterThanOrEqual(3);
  }
  expect(await client.transaction(ABORTED)).toMatchObject({ status: "ABORTED_BYZANTINE" });
  expect(await votersOf(LONE)).toEqual(VOTERS.slice(0, 1));
  for (const txId of OPEN) expect(await votersOf(txId)).toEqual(VOTERS.slice(0, 2));

  const { bans } = await client.bans();
  expect(bans).toMatchObject([{ nodeId: OFFENDER, reason: "DOUBLE_VOTING" }]);
  const { id, evidence, detectedAt } = jsonOf(join(directory, "evidence.json"));
  expect(await client.evidenceOf(id)).toMatchObject({ id, evidence, detectedAt });
}

/** A node that forgot its votes would sign a second value, and be banned. */
async function expectBound(node: LocalApp): Promise<void> {
  for (const txId of [RESULT.txId, LONE, ...OPEN])
    await expect(createNodeClient(node).vote(txId, "12345", { retryMs: 0 })).rejects.toMatchObject({
      code: "ALREADY_VOTED",
    });
}

/** Their state varies, because the submitter soon reopens the results that this chain lacks. */
async function expectSubmissions(submitter: LocalApp): Promise<void> {
  for (const result of [RESULT, LATER_RESULT]) {
    const submission = await createSubmitterClient(submitter).submission(result.txId);
    expect(submission).toMatchObject(result);
  }
}

/** The ledger that the node serves must extend the copy that an auditor made under the release. */
async function expectLedger(node: LocalApp, directory: string): Promise<void> {
  const { run } = commandLine(CURRENT, join(directory, node.name));
  await run("audit", node.url, "--charter", "../charter.json", "--since", "../ledger-copy");
}
