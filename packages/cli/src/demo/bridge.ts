import { join } from "node:path";
import {
  attemptIdOf,
  type Bridge,
  deployBridge,
  FIRST_ATTEMPT,
  logHashOf,
  logKeyOf,
  type ObservedLog,
} from "@quorate/chain-evm";
import { assert } from "@quorate/core";
import {
  type AnvilServer,
  askRpc,
  type LoggedProcess,
  startAnvil,
  startTogether,
  waitReady,
} from "@quorate/devkit";
import type { LocalCluster } from "@quorate/localcluster";
import { CliError } from "../failure.ts";
import { SOURCE_CONFIRMATIONS, startObserver } from "./observers.ts";
import type { ScenarioResult, Theatre } from "./play.ts";
import { playAll } from "./play-all.ts";
import { startRelay } from "./relay.ts";
import { type ClusterNeeds, type Scenario, type Stage, TRUSTEES } from "./scenarios.ts";

const ETHER = 10n ** 18n;
const AMOUNT_WEI = 25n * ETHER;
/** Enough for several payments, so that only the spent key can stop a second one. */
const FUNDS_WEI = 100n * ETHER;
/** It begins with no ether and pays no gas, so its balance is exactly what the bridge paid. */
const RECIPIENT = `0x${"a11ce".repeat(8)}`;
const SOURCE_CHAIN_ID = 1_337;
const RELAY_TIMEOUT_MS = 120_000;

const NEEDS: ClusterNeeds = {
  name: "bridge",
  absent: [],
  rules: { settleMs: 1_500, deadlineMs: 60_000 },
  valueBits: 256,
};

export interface BridgeResult extends ScenarioResult {
  /** As read from the chains at the end. Amounts are decimal. */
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
 * Plays a deposit's way from a vault on a second chain to its payout on the cluster's chain.
 * The caller's playground stops the second chain, and whatever a failure leaves running.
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
  const bridge = await deployBridge({
    source: accountOn(source, 1),
    destination: accountOn(servers.anvil, 2),
    recorder: cluster.recorder.address,
    clusterId: cluster.clusterId,
    fundsWei: FUNDS_WEI,
  });
  const { sourceChainId, destinationChainId, source: vault, consumer: payout } = bridge.route;
  say(style.dim(`vault ${vault} on chain ${sourceChainId}`));
  say(style.dim(`payout contract ${payout} on chain ${destinationChainId}`));

  say(style.dim("waiting for each trustee's observer"));
  await finalize(source, signal);
  const starts = cluster.nodes.map(
    (node) => (either: AbortSignal) => startObserver(node, bridge.route, source.rpcUrl, either),
  );
  const observers = await startTogether<LoggedProcess[]>(starts, { signal });

  const log = await bridge.deposit(RECIPIENT, AMOUNT_WEI);
  const relayUntilPaid = async (): Promise<void> => {
    const relay = await startRelay({
      directory: cluster.directory,
      route: bridge.route,
      sourceUrl: source.rpcUrl,
      destinationUrl: servers.anvil.rpcUrl,
      privateKey: accountOn(servers.anvil, 3).privateKey,
      function: "pay",
    });
    const isPaid = async (): Promise<boolean> => (await bridge.balanceWei(RECIPIENT)) > 0n;
    await waitReady(relay, isPaid, { name: "relay", timeoutMs: RELAY_TIMEOUT_MS, signal });
    await relay.stop();
  };
  const finalizeSource = (): Promise<void> => finalize(source, signal);
  const scenario = scenarioOf(bridge, log, cluster, { finalizeSource, relayUntilPaid });
  const [result] = await playAll([scenario], async () => cluster, theatre);
  assert(result !== undefined, "each scenario has a result");
  await Promise.all(observers.map((observer) => observer.stop()));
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
      payments: (await bridge.payments()).length,
    },
  };
}

function scenarioOf(
  bridge: Bridge,
  log: ObservedLog,
  cluster: LocalCluster,
  steps: Readonly<Record<"finalizeSource" | "relayUntilPaid", () => Promise<void>>>,
): Scenario {
  const txId = attemptIdOf(logKeyOf(bridge.route, log), FIRST_ATTEMPT);
  const hash = logHashOf(bridge.route, log);
  const value = String(BigInt(hash));
  const doubled: ObservedLog = {
    ...log,
    data: `0x${(2n * AMOUNT_WEI).toString(16).padStart(64, "0")}`,
  };

  const act = async (stage: Stage): Promise<void> => {
    const claim = async (what: string, payload: ObservedLog, expected: string): Promise<void> => {
      const outcome = await bridge.pay(payload, FIRST_ATTEMPT);
      const told = outcome.kind === "paid" ? "paid" : `refused, ${outcome.error}`;
      stage.say(`${what}: ${told}`);
      if (told !== expected) throw new CliError(`${what} must be ${expected}, but is ${told}`);
    };
    stage.say(`25 ether are deposited in the vault, for ${RECIPIENT}`);
    stage.say(`its id is   ${txId}`);
    stage.say(`its hash is ${hash}`);
    await claim("a claim before the vote", log, "refused, NotRecorded");
    await steps.finalizeSource();
    stage.say(`${SOURCE_CONFIRMATIONS} more blocks make the deposit final, and the observers vote`);
    for (const { nodeId } of cluster.nodes) await stage.recorded(nodeId);
    await stage.reached("CONFIRMED");
    await claim("a claim of 50 ether", doubled, "refused, WrongValue");
    stage.say("`quorate relay --follow` starts, with a key of its own and no token");
    await steps.relayUntilPaid();
    stage.say("the relay has found the deposit and its record, and has presented it: paid");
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

/** The source chain mines only on demand, so the story decides when a block becomes final. */
async function finalize({ rpcUrl }: AnvilServer, signal: AbortSignal): Promise<void> {
  const answer = await askRpc(rpcUrl, "anvil_mine", [SOURCE_CONFIRMATIONS], signal);
  if (answer === null || "error" in answer)
    throw new CliError(`the source chain at ${rpcUrl} mined no blocks: ${JSON.stringify(answer)}`);
}

function accountOn(
  { rpcUrl, accounts }: AnvilServer,
  index: number,
): { rpcUrl: string; privateKey: string } {
  const account = accounts[index];
  assert(account !== undefined, "Anvil has ten accounts");
  return { rpcUrl, privateKey: account.privateKey };
}
