import { deployGuardedBridge, type GuardedBridge } from "@quorate/bridge/chain";
import { type LocalServers, type StartClusterParameters, startCluster } from "@quorate/dev/cluster";
import { waitUntil } from "@quorate/dev/servers";
import { deployRecorder } from "@quorate/evm";
import { toolDependencies } from "@quorate/founding";
import { generatePrivateKey, privateKeyToAddress } from "viem/accounts";
import { openWallet } from "../../../packages/bridge/src/chain/setup/wallet.ts";
import { type ObserverProcess, startObserver } from "../lib/bridge/observer-process.ts";
import { type RelayProcess, startRelay } from "../lib/bridge/relay-process.ts";
import type { Cluster } from "../lib/cluster/cluster.ts";
import type { Hex } from "../lib/json-rpc.ts";
import { BlockBuilder } from "../lib/real/ethereumjs/block-builder.ts";
import { CHAIN_ID, installClient, startClient } from "../lib/real/ethereumjs/client.ts";
import { startSharingProxy } from "../lib/real/ethereumjs/sharing-proxy.ts";
import { ip, isIsolated, playIsolated, requireNamespaces } from "../lib/real/isolated.ts";
import { GENEROUS_GUARD, Payments } from "../lib/real/payments.ts";
import { quorate } from "../lib/real/programs.ts";
import type { Scenario, ScenarioContext, ScenarioOutcome } from "../lib/scenario.ts";

const STEP_MS = 240_000;
const POLLING = { finality: "finalized", pollMs: 1_000 } as const;
const TRUSTEE_FUNDS_WEI = 10n ** 19n;

interface Account {
  readonly address: Hex;
  readonly privateKey: Hex;
}

/** The chain, and its accounts with funds. */
interface Chain extends Record<"owner" | "guardian" | "payer", Account> {
  readonly rpcUrl: string;
}

export const scenario: Scenario = {
  name: "ethereumjs",
  summary:
    "a bridge runs on the EthereumJS client: each deposit is paid once, although reorgs drop a result and a payment",
  short: false,
  minutesMax: 20,
  async play(context) {
    if (isIsolated()) return await play(context);
    await requireNamespaces();
    await installClient();
    return await playIsolated(context, "ethereumjs");
  },
};

async function play(context: ScenarioContext): Promise<ScenarioOutcome> {
  await ip("link set lo up");
  const accounts = { owner: newAccount(), guardian: newAccount(), payer: newAccount() };
  const funded = Object.values(accounts).map(({ address }) => address);
  const client = await startClient(context, funded);
  const blocks = await BlockBuilder.open(client);
  const proxy = await startSharingProxy(client.rpcUrl, blocks);
  context.atEnd(proxy.stop);
  const ended = new AbortController();
  const building = blocks.run(ended.signal);
  context.atEnd(async () => {
    ended.abort();
    await building;
  });
  const playing = carryDeposits(context, { ...accounts, rpcUrl: proxy.url }, blocks);
  // The builder ends early only with an error, which then fails the scenario.
  await Promise.race([building, playing]);
  return await playing;
}

async function carryDeposits(
  context: ScenarioContext,
  chain: Chain,
  blocks: BlockBuilder,
): Promise<ScenarioOutcome> {
  const cluster = await startClusterOn(context, chain);
  const { bridge, watch, processes } = await startBridge(context, chain, cluster);
  const until = (what: string, holds: () => Promise<boolean>): Promise<void> => {
    context.say(`waiting for ${what}`);
    const check = async (): Promise<boolean> => {
      const dead = processes.find((one) => one.process().exit() !== null);
      if (dead) throw new Error(`the ${dead.name} has ended: ${await dead.process().logTail()}`);
      return await holds();
    };
    return waitUntil(check, { what, timeoutMs: STEP_MS, pollMs: 1_000, signal: context.signal });
  };
  const payments = new Payments(cluster, bridge);
  const isPaid = (): Promise<boolean> => payments.isLastPaid("finalized");
  await payments.deposit();
  await until("the first payment", isPaid);

  const problems: string[] = [];
  const targets = { result: cluster.recorder.address, payment: bridge.route.consumer };
  for (const [what, address] of Object.entries(targets)) {
    const before = blocks.dropped;
    blocks.reorgNextCallTo(address);
    await payments.deposit();
    await until(`a payment after a reorg that drops the ${what}`, isPaid);
    if (blocks.dropped === before) problems.push(`no reorg has dropped a ${what}`);
  }
  const isVerified = async (): Promise<boolean> =>
    (await watch.metric("watch_verified_total")) >= payments.count;
  await until("the watch to verify each payment", isVerified);
  problems.push(...(await payments.findProblems()));
  for (const { name } of cluster.deaths) problems.push(`${name} has ended by itself`);

  await quorate(context, "guard", "check", "--config", watch.configFile);
  await quorate(context, "guard", "pause", "--config", watch.configFile);
  await until("the guard to be paused", () => bridge.guard.isPaused());
  return { problems, detail: { deposits: payments.count, "dropped by reorgs": blocks.dropped } };
}

/** The chain lacks the usual CREATE2 factory, so the deployment makes one. */
function startClusterOn(context: ScenarioContext, { rpcUrl, owner }: Chain): Promise<Cluster> {
  const place = { rpcUrls: [rpcUrl], chainId: CHAIN_ID };
  const chain: StartClusterParameters["chain"] = {
    place: { ...place, ...POLLING },
    async deploy(first, payers, options) {
      const wallet = await openWallet({ rpcUrl, ...owner });
      for (const to of [...payers, ...first.signers])
        await wallet.transact({ to: to as Hex, data: "0x", value: TRUSTEE_FUNDS_WEI });
      const payer = { ...place, privateKey: owner.privateKey };
      const recorder = await deployRecorder(payer, { first }, toolDependencies(), options);
      return { ...recorder, blockNumber: recorder.made?.blockNumber ?? 0n };
    },
  };
  context.say("deploying the recorder, and starting four nodes");
  return context.cluster({
    // With a chain of its own, a cluster needs only the endpoint, for the checker.
    servers: { order: "trustees", anvil: { rpcUrl } } as LocalServers,
    startCluster: (parameters) => startCluster({ ...parameters, chain }),
    trustees: 4,
    valueBits: 256,
    protocol: { deadlineMs: 900_000 },
    stepsDirectory: null,
  });
}

interface RunningBridge {
  readonly bridge: GuardedBridge;
  /** The observer that also has a watch. */
  readonly watch: ObserverProcess;
  readonly processes: readonly (ObserverProcess | RelayProcess)[];
}

/** The one chain is both source and destination. Three trustees observe, and one of them watches. */
async function startBridge(
  context: ScenarioContext,
  { rpcUrl, owner, guardian, payer }: Chain,
  cluster: Cluster,
): Promise<RunningBridge> {
  const bridge = await deployGuardedBridge({
    ...GENEROUS_GUARD,
    source: { rpcUrl, ...owner },
    destination: { rpcUrl, ...owner },
    recorder: cluster.recorder.address,
    clusterId: cluster.clusterId,
    owner: owner.address,
    guardians: [guardian.address],
  });
  const rpcUrls = [rpcUrl];
  const [first, second, third] = cluster.nodes;
  const watch = await startObserver(
    first,
    bridge.route,
    rpcUrls,
    { rpcUrls, ...guardian },
    POLLING,
  );
  const processes = [
    watch,
    await startObserver(second, bridge.route, rpcUrls, undefined, POLLING),
    await startObserver(third, bridge.route, rpcUrls, undefined, POLLING),
    await startRelay({
      name: "relay",
      directory: context.directory,
      route: bridge.route,
      sourceUrls: rpcUrls,
      destinationUrls: rpcUrls,
      privateKey: payer.privateKey,
      settings: { source: POLLING, destination: POLLING },
    }),
  ];
  for (const one of processes) context.atEnd(() => one.process().kill());
  return { bridge, watch, processes };
}

function newAccount(): Account {
  const privateKey = generatePrivateKey();
  return { privateKey, address: privateKeyToAddress(privateKey) };
}
