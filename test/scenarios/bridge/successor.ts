import { writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { createNodeClient } from "@quorate/api";
import { attemptIdOf, FIRST_ATTEMPT, logKeyOf } from "@quorate/bridge/chain";
import * as built from "../../../packages/bridge/src/chain/guard/guard.generated.ts";
import { CURRENT, commandLine } from "../../upgrade/lib/releases.ts";
import { deployGuard, editConfig } from "../lib/bridge/new-route.ts";
import { FINALITY } from "../lib/bridge/observer-process.ts";
import { FUNDS_WEI, type RelayStage, setRelayStage } from "../lib/bridge/relay-stage.ts";
import type { Scenario } from "../lib/scenario.ts";

/** A deposit takes so many blocks to be final, its own included. */
const DEPOSIT_BLOCKS = FINALITY + 1;
/** The most deposits that are made while the trustees change their settings. */
const DEPOSITS_MEANWHILE = 20;

export const scenario: Scenario = {
  name: "successor",
  summary:
    "a guard is replaced while deposits go on, and each is paid once, although one observer sets no end",
  short: false,
  play: async (context) => {
    const stage = await setRelayStage(context, FUNDS_WEI);
    const { bridge, source, cluster, observers, relays, until } = stage;
    // The first trustee misses the change, and keeps the old route alone.
    const current = observers.slice(1);
    const head = async () => Number(await source.call("eth_blockNumber"));
    const endBlock = (await head()) + DEPOSITS_MEANWHILE * DEPOSIT_BLOCKS + 1;
    const settled = new AbortController();
    const load = (async () => {
      for (let left = DEPOSITS_MEANWHILE; left > 0 && !settled.signal.aborted; left--)
        await Promise.all([source.deposit(1), sleep(3_000)]);
    })();

    context.say(`three of four observers set the end ${endBlock}, and one of them watches`);
    await watchWith(stage, current[0]);
    for (const observer of current) {
      await editConfig(observer, (config) => ({
        ...config,
        source: { ...config.source, endBlock },
      }));
      await observer.restart();
    }
    const quorate = commandLine(CURRENT, dirname(cluster.nodes[1].configFile));
    let status = "";
    await until("`status` to show three ends, and the trustee without one", async () => {
      status = (await quorate.attempt("status", "--all")).output;
      const lines = status.split("\n");
      const withEnd = cluster.nodes.filter(({ name }) =>
        hasLine(lines, name, `ends at block ${endBlock}`),
      );
      return withEnd.length === current.length && hasLine(lines, cluster.nodes[0].name, "no end");
    });

    const startBlock = endBlock + 1;
    const contract = { abi: built.guardedPayoutAbi, bytecode: built.guardedPayoutBytecode };
    const origin = { source: bridge.route.source, firstSourceBlock: startBlock };
    const consumer = await deployGuard(stage, contract, origin);
    for (const observer of current) {
      await editConfig(observer, ({ source: { endBlock, ...source }, watch, ...shared }) => {
        const old = { name: "old", source: { endBlock }, watch, stateFile: "observer.db" };
        const successor = { name: "new", source: { startBlock }, destination: { consumer } };
        return { ...shared, source, routes: [old, successor] };
      });
      await observer.restart();
    }
    // The other relay keeps the old route without an end, as a stranger's may.
    await editConfig(relays[1], (config) => ({
      ...config,
      source: { ...config.source, startBlock },
      destination: { ...config.destination, consumer },
    }));
    await relays[1].restart();
    settled.abort();
    await load;

    context.say("ten deposits in the last block of the old route, and ten in the first of the new");
    await source.call("anvil_mine", endBlock - 1 - (await head()));
    const beforeEnd = source.owed.size + 10;
    await source.deposit(20);
    const amounts = [...source.owed.values()];
    const owed = new Map([
      [bridge.route.consumer, sum(amounts.slice(0, beforeEnd))],
      [consumer, sum(amounts.slice(beforeEnd))],
    ]);
    const paidBy = async (guard: string) => FUNDS_WEI - (await bridge.balanceWei(guard));
    for (const [guard, wei] of owed)
      await until(`the payments of ${guard}`, async () => (await paidBy(guard)) >= wei);
    const node = createNodeClient(cluster.nodes[1]);
    const lateIds = (await bridge.deposits())
      .slice(beforeEnd)
      .map((log) => attemptIdOf(logKeyOf(bridge.route, log), FIRST_ATTEMPT));
    const lateViews = () => Promise.all(lateIds.map((txId) => node.transaction(txId)));
    await until(
      "the first trustee's votes after the end",
      async () => !(await lateViews()).includes(null),
    );

    const problems: string[] = [];
    for (const { txId, status, votes } of await lateViews())
      if (status !== "COLLECTING" || votes.length !== 1)
        problems.push(`${txId} is after the end, but is ${status} with ${votes.length} votes`);
    for (const [guard, wei] of owed)
      if ((await paidBy(guard)) !== wei) problems.push(`${guard} has paid more than ${wei}`);
    for (const [to, wei] of source.owed)
      if ((await bridge.balanceWei(to)) !== wei) problems.push(`${to} does not hold ${wei}`);
    if ((await bridge.events()).some(({ kind }) => kind === "paused"))
      problems.push("the watch has paused the old guard");
    if ((await current[0].metric("watch_can_pause")) !== 1) problems.push("the watch did not run");
    return { problems, detail: { endBlock, beforeEnd, afterEnd: lateIds.length, status } };
  },
};

async function watchWith({ guardianKey, cluster }: RelayStage, observer): Promise<void> {
  await writeFile(join(dirname(observer.configFile), "guardian.key"), guardianKey, { mode: 0o600 });
  const watch = { rpcUrls: [cluster.places.rpcUrl], startBlock: 0, pollMs: 1_000 };
  await editConfig(observer, (config) => ({ ...config, watch }));
}

const hasLine = (lines: readonly string[], name: string, words: string): boolean =>
  lines.some((line) => line.trimStart().startsWith(name) && line.includes(words));

const sum = (amounts: readonly bigint[]): bigint => amounts.reduce((a, b) => a + b, 0n);
