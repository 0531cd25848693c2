import { execFile } from "node:child_process";
import { promisify } from "node:util";
import type { ObservedLog } from "@quorate/bridge/chain";
import { appCommand, cleanEnvironment } from "@quorate/dev/cluster";
import { readRecordedEvents } from "@quorate/evm";
import { systemClock } from "@quorate/platform/telemetry";
import { recordedAttemptOf } from "../../../../packages/bridge/src/consumer/kit.ts";
import { jsonRpc, readQuantity } from "../json-rpc.ts";
import type { ScenarioOutcome } from "../scenario.ts";
import { type BridgeStage, DELAY_SECONDS } from "./bridge-stage.ts";

const PAYMENTS_AT_ONCE = 50;

/**
 * Presents each recorded deposit that the guard has not seen, or whose hold has matured.
 * @returns the attempt of each deposit that has a record
 */
export async function presentRecorded({
  bridge,
  cluster,
}: BridgeStage): Promise<ReadonlyMap<ObservedLog, number>> {
  const { clusterId, recorder, places } = cluster;
  const where = { rpc: places.rpcUrl, recorder: recorder.address, clusterId };
  const deposits = await bridge.deposits();
  const attempts = new Map<ObservedLog, number>();
  for (let at = 0; at < deposits.length; at += PAYMENTS_AT_ONCE) {
    const paying = deposits.slice(at, at + PAYMENTS_AT_ONCE).map(async (log) => {
      const attempt = await recordedAttemptOf(where, bridge.route, log, { attemptsMax: 10 });
      if (attempt === null) return;
      attempts.set(log, attempt);
      await bridge.present(log, attempt);
    });
    await Promise.all(paying);
  }
  return attempts;
}

/** Presents each deposit again, before and after the guard's delay, and compares the balances with what was deposited. */
export async function settle(stage: BridgeStage): Promise<ScenarioOutcome> {
  const { bridge, source, cluster, node, observers, until } = stage;
  const problems: string[] = [];
  const expectEqual = (what: string, found: unknown, expected: unknown): void => {
    if (found !== expected) problems.push(`${what}: ${String(found)}, not ${String(expected)}`);
  };
  const ofWatches = (name: string) =>
    Promise.all(observers.map((observer) => observer.metric(`watch_${name}`)));
  const countOf = async (kind: string): Promise<number> =>
    (await bridge.events()).filter((event) => event.kind === kind).length;

  await presentRecorded(stage);
  const holds = await countOf("held");
  if (holds === 0) problems.push("no deposit was held");
  const verified = await ofWatches("verified_total");
  await jsonRpc(cluster.places.rpcUrl, "evm_increaseTime", [DELAY_SECONDS]);
  await jsonRpc(cluster.places.rpcUrl, "evm_mine", []);
  await presentRecorded(stage);
  await until("each watch to verify the matured holds' payments", async () => {
    const [now, open] = await Promise.all([ofWatches("verified_total"), ofWatches("unverified")]);
    return now.every((count, at) => count >= verified[at] + holds && open[at] === 0);
  });
  const attempts = await presentRecorded(stage);
  const byAttempt: Record<number, number> = {};
  for (const attempt of attempts.values()) byAttempt[attempt] = (byAttempt[attempt] ?? 0) + 1;
  expectEqual("deposits with a record", attempts.size, source.owed.size);
  for (const [to, wei] of source.owed)
    expectEqual(`balance of ${to}`, await bridge.balanceWei(to), wei);
  const payments = await countOf("paid");
  expectEqual("payments", payments, source.owed.size);
  expectEqual("pauses", await countOf("paused"), 0);
  expectEqual("refuted by the watches", Math.max(...(await ofWatches("refuted"))), 0);
  expectEqual("all watches can pause", Math.min(...(await ofWatches("can_pause"))), 1);

  // A record more would be an invented deposit, a removed one, or a needless attempt.
  const { rpcUrl } = cluster.places;
  const toBlock = await readQuantity(rpcUrl, "eth_blockNumber", []);
  const filter = { rpcUrl, contractAddress: cluster.recorder.address, fromBlock: 0n, toBlock };
  expectEqual(
    "records",
    (await readRecordedEvents(filter, { clock: systemClock() })).length,
    source.owed.size,
  );
  expectEqual("bans", JSON.stringify((await node.bans()).bans), "[]");
  expectEqual("processes that ended", cluster.deaths.map(({ name }) => name).join(), "");
  expectEqual(
    "confirmed in a dry run",
    await confirmedInDryRun(observers[0]?.configFile ?? ""),
    source.owed.size,
  );
  const stopping = observers.map(async ({ name, metric, process }) => {
    expectEqual(`conflicts of the ${name}`, await metric("conflicts_total"), 0);
    if ((await metric("endpoint_faults_total", { kind: "contradicted" })) === 0)
      problems.push(`the ${name} has not noticed the wrong endpoint`);
    await process().stop();
    expectEqual(`exit code of the ${name}`, process().exit()?.code, 0);
  });
  await Promise.all(stopping);
  return { problems, detail: { deposits: source.owed.size, payments, holds, byAttempt } };
}

async function confirmedInDryRun(configFile: string): Promise<number> {
  const args = [
    ...appCommand("@quorate/cli"),
    "observe",
    "--config",
    configFile,
    "--dry-run",
    "--json",
  ];
  const { stdout } = await promisify(execFile)(process.execPath, args, {
    env: cleanEnvironment(),
    maxBuffer: 2 ** 28,
  });
  return stdout
    .trim()
    .split("\n")
    .filter((line) => JSON.parse(line).standing === "confirmed").length;
}
