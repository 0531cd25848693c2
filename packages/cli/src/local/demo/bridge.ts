import { join } from "node:path";
import {
  attemptIdOf,
  FIRST_ATTEMPT,
  logHashOf,
  logKeyOf,
  type ObservedLog,
} from "@quorate/bridge/chain";
import { assert } from "@quorate/core";
import type { LocalCluster } from "@quorate/dev/cluster";
import { startAnvil } from "@quorate/dev/servers";
import { CliError } from "../../shell/failure.ts";
import { SOURCE_CONFIRMATIONS } from "./observers.ts";
import type { ScenarioResult, Theatre } from "./play.ts";
import { playAll } from "./play-all.ts";
import { type ClusterNeeds, type Scenario, type Stage, TRUSTEES } from "./scenarios.ts";
import { ETHER, GuardedStage, TERMS } from "./theft/guarded-stage.ts";

/**
 * The demo's deposit. It exceeds the guard's allowance, so the payment needs the delay and the
 * guardians' approvals.
 */
const AMOUNT_WEI = 25n * ETHER;
/**
 * The recipient starts with no ether and pays no gas, so its balance is exactly what the bridge
 * paid.
 */
const RECIPIENT = `0x${"a11ce".repeat(8)}`;
const SOURCE_CHAIN_ID = 1_337;

const NEEDS: ClusterNeeds = {
  name: "bridge",
  absent: [],
  rules: { settleMs: 1_500, deadlineMs: 60_000 },
};

export interface BridgeResult extends ScenarioResult {
  /** The bridge's state, read from both chains when the demo ends. Amounts are decimal strings. */
  readonly bridge: {
    readonly sourceChainId: number;
    readonly destinationChainId: number;
    readonly vault: string;
    readonly payout: string;
    readonly recipient: string;
    readonly depositedWei: string;
    readonly paidWei: string;
    readonly payments: number;
  };
}

/**
 * Runs the bridge demo: a deposit into a vault on a second chain is paid out on the cluster's
 * chain. The caller's `withPlayground` stops the second chain, and any process that a failure
 * leaves running.
 */
export async function playBridge(
  build: (needs: ClusterNeeds) => Promise<LocalCluster>,
  theatre: Omit<Theatre, "waitsFor" | "paidBefore">,
): Promise<BridgeResult> {
  const { servers, signal, say, style } = theatre;
  say(style.dim("waiting for a cluster with 256-bit values, and a second Anvil"));
  const cluster = await build(NEEDS);
  const logFile = join(cluster.directory, "source-chain.log");
  const source = await startAnvil({ chainId: SOURCE_CHAIN_ID, logFile, signal });
  const chains = { source, destination: servers.anvil };
  const guarded = await GuardedStage.deploy(chains, cluster, signal, "approval");
  const { bridge } = guarded;
  const { sourceChainId, destinationChainId, source: vault, consumer: payout } = bridge.route;
  say(style.dim(`vault ${vault} on chain ${sourceChainId}`));
  say(style.dim(`payout contract ${payout} on chain ${destinationChainId}`));

  say(style.dim("waiting for each trustee's observer and watch"));
  await guarded.observe(cluster, "all");

  const log = await bridge.deposit(RECIPIENT, AMOUNT_WEI);
  const scenario = scenarioOf(guarded, log, cluster);
  const [result] = await playAll([scenario], async () => cluster, theatre);
  assert(result !== undefined, "each scenario has a result");
  await guarded.stopObservers();
  return {
    ...result,
    bridge: {
      sourceChainId,
      destinationChainId,
      vault,
      payout,
      recipient: RECIPIENT,
      depositedWei: String(BigInt(log.data)),
      paidWei: String(await bridge.balanceWei(RECIPIENT)),
      payments: (await bridge.events()).filter(({ kind }) => kind === "paid").length,
    },
  };
}

function scenarioOf(guarded: GuardedStage, log: ObservedLog, cluster: LocalCluster): Scenario {
  const { bridge } = guarded;
  const txId = attemptIdOf(logKeyOf(bridge.route, log), FIRST_ATTEMPT);
  const hash = logHashOf(bridge.route, log);
  const value = String(BigInt(hash));
  const doubled: ObservedLog = {
    ...log,
    data: `0x${(2n * AMOUNT_WEI).toString(16).padStart(64, "0")}`,
  };

  const act = async (stage: Stage): Promise<void> => {
    const claim = async (what: string, payload: ObservedLog, expected: string): Promise<void> => {
      const outcome = await bridge.present(payload, FIRST_ATTEMPT);
      const told = outcome.kind === "done" ? "accepted" : `refused, ${outcome.error}`;
      stage.say(`${what}: ${told}`);
      if (told !== expected) throw new CliError(`${what} must be ${expected}, but is ${told}`);
    };
    stage.say(`25 ether are deposited in the vault, for ${RECIPIENT}`);
    stage.say(`its id is   ${txId}`);
    stage.say(`its hash is ${hash}`);
    await claim("a claim before the vote", log, "refused, NotRecorded");
    await guarded.finalize();
    stage.say(`${SOURCE_CONFIRMATIONS} more blocks make the deposit final, and the observers vote`);
    for (const { nodeId } of cluster.nodes) await stage.recorded(nodeId);
    await stage.reached("CONFIRMED");
    await claim("a claim of 50 ether", doubled, "refused, WrongValue");
    stage.say("`quorate relay --follow` starts, with a key of its own and no token");
    const relay = await guarded.startRelay(cluster.directory);
    await guarded.untilState(log, "held");
    stage.say(
      `the relay presents the deposit. It exceeds the allowance of ${TERMS.allowanceWei / ETHER} ether: held`,
    );
    await guarded.untilApproved(log);
    stage.say("each trustee's watch finds the deposit on the source chain, and approves the hold");
    await guarded.pass(TERMS.delaySeconds);
    await guarded.untilState(log, "paid");
    await relay.stop();
    stage.say(`${TERMS.delaySeconds / 60} minutes pass, and the relay presents it again: paid`);
    await claim("a second claim of 25 ether", log, "refused, AlreadySpent");
    const balanceWei = await bridge.balanceWei(RECIPIENT);
    if (balanceWei !== AMOUNT_WEI)
      throw new CliError(`the recipient must have ${AMOUNT_WEI} wei, but has ${balanceWei}`);
    stage.say(`the recipient has ${balanceWei / ETHER} ether`);
  };

  return {
    ...NEEDS,
    title: "a deposit on one chain is paid out on another",
    txId,
    impostor: false,
    expected: {
      status: "CONFIRMED",
      onChain: value,
      reason: null,
      banned: [],
      violations: [],
      votes: { [value]: TRUSTEES },
      words: "the deposit's hash is on the chain, and 25 ether are paid exactly once",
    },
    act,
  };
}
