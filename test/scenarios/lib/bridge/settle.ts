import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { readRecordedEvents } from "@quorate/chain-evm";
import { appCommand, cleanEnvironment } from "@quorate/localcluster";
import { systemClock } from "@quorate/telemetry";
import { readQuantity } from "../json-rpc.ts";
import type { ScenarioOutcome } from "../scenario.ts";
import type { BridgeStage } from "./bridge-stage.ts";

const PAYMENTS_AT_ONCE = 50;

/** Presents each deposit twice, and compares the balances with what was deposited. */
export async function settle(stage: BridgeStage): Promise<ScenarioOutcome> {
  const { bridge, source, cluster, node, observers } = stage;
  const problems: string[] = [];
  const expectEqual = (what: string, found: unknown, expected: unknown): void => {
    if (found !== expected) problems.push(`${what}: ${String(found)}, not ${String(expected)}`);
  };
  const deposits = await bridge.deposits();
  const byAttempt: Record<number, number> = {};
  for (let at = 0; at < deposits.length; at += PAYMENTS_AT_ONCE) {
    const paying = deposits.slice(at, at + PAYMENTS_AT_ONCE).map(async (log) => {
      const attempt = await bridge.recordedAttempt(log, { attemptsMax: 10 });
      if (attempt === null) return void problems.push(`${log.transactionHash} has no record`);
      byAttempt[attempt] = (byAttempt[attempt] ?? 0) + 1;
      expectEqual(
        `payment of ${log.transactionHash}`,
        (await bridge.pay(log, attempt)).kind,
        "paid",
      );
      expectEqual(
        `second payment of ${log.transactionHash}`,
        (await bridge.pay(log, attempt)).kind,
        "refused",
      );
    });
    await Promise.all(paying);
  }
  for (const [to, wei] of source.owed)
    expectEqual(`balance of ${to}`, await bridge.balanceWei(to), wei);
  const payments = (await bridge.payments()).length;
  expectEqual("payments", payments, source.owed.size);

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
  return { problems, detail: { deposits: source.owed.size, payments, byAttempt } };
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
