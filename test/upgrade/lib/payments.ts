import { once } from "node:events";
import { mkdir, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { join } from "node:path";
import {
  attemptIdOf,
  DEPOSIT_EVENT,
  FIRST_ATTEMPT,
  logHashOf,
  logKeyOf,
} from "@quorate/bridge/chain";
import { startApp } from "@quorate/dev/cluster";
import { freePort, startAnvil, waitUntil } from "@quorate/dev/servers";
import { encodeFunctionData, getContractAddress } from "viem";
import { metricOf } from "../../scenarios/lib/cluster/metrics.ts";
import { jsonRpc } from "../../scenarios/lib/json-rpc.ts";
import { APPROVALS_REQUIRED } from "./approval-readers.ts";
import type { Release } from "./releases.ts";

const CLUSTER_ID = "fixture";
const RECIPIENT = `0xd0${"1".repeat(38)}`;
const ALLOWANCE_WEI = 1_000n;
const POLL_MS = 100;
const ABSENT_GUARDIAN = `0xd0${"3".repeat(38)}`;

interface Approvals {
  readonly approvalsRequired: number;
}

/**
 * Runs a release's relay and watch in a folder. The relay pays one deposit, the guard holds one, and
 * one is not recorded. Then the watch pauses the guard for a forged one. A mock records the results.
 * @returns the checks in each process's `/ready`, by name
 */
export async function playPayments(release: Release, folder: string) {
  await using started = new AsyncDisposableStack();
  const { bridge, record, files, until } = await prepareRoute(release, folder, started);
  const { observer, relay } = await startProcesses(release, folder, files, started);

  await record(await bridge.deposit(RECIPIENT, 1n));
  await record(await bridge.deposit(RECIPIENT, 2n * ALLOWANCE_WEI));
  const unrecorded = await bridge.deposit(RECIPIENT, 2n);
  for (const stage of ["paid", "held", "unrecorded"])
    await until(`a log to be ${stage}`, async () => {
      return (await metricOf(relay, "relay_open_logs", { stage })) === 1;
    });
  await until("the watch to verify two logs", async () => {
    return (await metricOf(observer, "observer_watch_verified_total")) >= 2;
  });
  const forged = { ...unrecorded, ordinal: unrecorded.ordinal + 1 };
  await record(forged);
  await bridge.present(forged, FIRST_ATTEMPT);
  await until("the watch to pause the guard", async () => {
    return (await metricOf(observer, "observer_watch_guard_paused")) === 1;
  });
  return { observer: await checksOf(observer), relay: await checksOf(relay) };
}

/**
 * Runs a release's relay, observer and watch in a folder until their route has ended. One deposit is
 * paid as a costly one, one fails the filter, and one follows the end. The owner announces a call.
 */
export async function playEndedRoute(release: Release, folder: string): Promise<void> {
  const { guardCalls } = await release.load("bridge/src/chain/index.ts");
  const { ObserverState } = await release.load("bridge/src/observer/state.ts");
  await using started = new AsyncDisposableStack();
  const { anvil, bridge, record, files, until } = await prepareRoute(release, folder, started);
  await record(await bridge.deposit(`0xd0${"2".repeat(38)}`, 1n));
  // The last block has the deposit that counts, so a process that knows it has reached the end.
  const last = await bridge.deposit(RECIPIENT, 2n);
  const receipt = await jsonRpc(anvil.rpcUrl, "eth_getTransactionReceipt", [last.transactionHash]);
  await record(last);
  await record(await bridge.deposit(RECIPIENT, 3n));
  const [owner] = anvil.accounts;
  await bridge.send(guardCalls.announce(guardCalls.setDelay(3_600)), owner.privateKey);

  const [route] = files["observer.json"].routes;
  for (const { source } of [route, files["relay.json"]])
    Object.assign(source, { endBlock: Number(receipt.blockNumber), where: { to: RECIPIENT } });
  files["relay.json"].sender = { usualGasMax: 21_000 };
  files["vote.token"] = "qrt_vote_fixture";
  // Without a node, an observer reads the source only if it knows the guard's first block already.
  const state = new ObserverState(join(folder, route.stateFile), 0);
  state.noteFirstSourceBlock(bridge.route.consumer.toLowerCase(), 0);
  state.close();

  const { observer, relay } = await startProcesses(release, folder, files, started);
  await until("the payment", async () => {
    return (await metricOf(relay, "relay_open_logs", { stage: "paid" })) === 1;
  });
  for (const metric of ["observer_open_events", "observer_watch_announcements"])
    await until(`${metric} to be 1`, async () => (await metricOf(observer, metric)) === 1);
}

/**
 * Runs a release's relay and watch on an approval guard that needs two guardians. The watch approves
 * a hold, and the other guardian does not.
 */
export async function playApprovals(release: Release, folder: string): Promise<void> {
  const { APPROVAL_LIMITS } = await release.load("bridge/src/observer/watch/approvals/limits.ts");
  await using started = new AsyncDisposableStack();
  const { bridge, record, files, until } = await prepareRoute(release, folder, started, {
    approvalsRequired: APPROVALS_REQUIRED,
  });
  const { observer, relay } = await startProcesses(release, folder, files, started);
  await record(await bridge.deposit(RECIPIENT, 2n * ALLOWANCE_WEI));
  await until("the approval", async () => {
    return (await metricOf(observer, "observer_watch_approvals_total")) === 1;
  });
  await until("the relay to see the hold", async () => {
    return (await metricOf(relay, "relay_open_logs", { stage: "held" })) === 1;
  });
  // The watch stores the approvers when it reads them from the chain, which no metric shows.
  const readBackAtMs = Date.now() + 2 * APPROVAL_LIMITS.readBackMs;
  await until("the watch to read its approval", async () => Date.now() > readBackAtMs);
}

/**
 * Starts a chain, and deploys a guarded bridge on it. `until` mines blocks while it waits.
 * @param approvals makes it an approval guard
 */
async function prepareRoute(
  release: Release,
  folder: string,
  started: AsyncDisposableStack,
  approvals?: Approvals,
) {
  await mkdir(folder, { recursive: true });
  const anvil = await startAnvil({ logFile: join(folder, "chain.log") });
  started.defer(() => anvil.stop());
  const { bridge, record } = await deploy(release, anvil, approvals);
  const files = await filesOf(bridge.route, anvil, await startAbsentNode(started));
  const until = (what: string, holds: () => Promise<boolean>) =>
    waitUntil(() => jsonRpc(anvil.rpcUrl, "evm_mine", []).then(holds), {
      what,
      timeoutMs: 120_000,
      pollMs: 250,
    });
  return { anvil, bridge, record, files, until };
}

async function startProcesses(
  release: Release,
  folder: string,
  files,
  started: AsyncDisposableStack,
) {
  for (const [name, content] of Object.entries(files)) {
    const text = typeof content === "string" ? content : JSON.stringify(content, null, 2);
    await writeFile(join(folder, name), text, { mode: 0o600 });
  }
  const start = async (name: string, ...words: readonly string[]) => {
    const program = [...release.programOf("@quorate/cli"), ...words];
    const [configFile, logFile] = [".json", ".log"].map((end) => join(folder, name + end));
    const running = await startApp({ program, name, configFile, logFile });
    started.defer(() => running.stop());
    return { url: `http://127.0.0.1:${files[`${name}.json`].api.port}` };
  };
  const observer = await start("observer", "observe");
  const relay = await start("relay", "relay", "--follow");
  return { observer, relay };
}

async function deploy({ load }: Release, { rpcUrl, accounts }, approvals?: Approvals) {
  const kit = await load("bridge/src/chain/index.ts");
  const [owner, depositor, presenter, guardian] = accounts;
  const send = async (call) => {
    const hash = await jsonRpc(rpcUrl, "eth_sendTransaction", [{ from: owner.address, ...call }]);
    const isMined = async () =>
      (await jsonRpc(rpcUrl, "eth_getTransactionReceipt", [hash])) !== null;
    await waitUntil(isMined, { what: "a block", timeoutMs: 30_000 });
  };
  await send({ data: kit.mockRecorderBytecode });
  const recorder = getContractAddress({ from: owner.address, nonce: 0n }).toLowerCase();
  const bridge = await kit.deployGuardedBridge({
    source: { rpcUrl, ...depositor },
    destination: { rpcUrl, ...presenter },
    recorder,
    clusterId: CLUSTER_ID,
    fundsWei: 10n ** 18n,
    owner: owner.address,
    guardians: [guardian.address, ...(approvals ? [ABSENT_GUARDIAN] : [])],
    ...approvals,
    delaySeconds: 86_400,
    allowanceWei: ALLOWANCE_WEI,
    refillSeconds: 86_400,
  });
  const record = (log) => {
    const id = attemptIdOf(logKeyOf(bridge.route, log), FIRST_ATTEMPT);
    const args = [CLUSTER_ID, id, BigInt(logHashOf(bridge.route, log))];
    const data = encodeFunctionData({ abi: kit.mockRecorderAbi, functionName: "setResult", args });
    return send({ to: recorder, data });
  };
  return { bridge, record };
}

/** A watch works without its node. @returns the URL of a server that refuses every request */
async function startAbsentNode(started: AsyncDisposableStack): Promise<string> {
  const server = createServer((_request, response) => response.writeHead(503).end());
  await once(started.use(server).listen(0, "127.0.0.1"), "listening");
  return `http://127.0.0.1:${server.address().port}`;
}

async function filesOf(route, { rpcUrl, chainId, accounts }, nodeUrl: string) {
  const chain = { rpcUrls: [rpcUrl], pollMs: POLL_MS };
  const event = { address: route.source, event: DEPOSIT_EVENT, startBlock: 0 };
  const source = { ...chain, ...event, chainId, finality: 1 };
  const destination = { chainId, consumer: route.consumer };
  const watch = { ...chain, startBlock: 0, marginMs: 0 };
  return {
    "vote.token": "0".repeat(64),
    "guardian.key": accounts[3].privateKey,
    "relay.key": accounts[4].privateKey,
    "observer.json": {
      node: { url: nodeUrl },
      routes: [{ name: "vault", source, destination, watch, stateFile: "observer-vault.db" }],
      api: { port: await freePort() },
    },
    "relay.json": {
      source,
      // No payment becomes final, so its row stays.
      destination: { ...chain, ...destination, finality: 1_000 },
      payerKeyFile: "relay.key",
      api: { port: await freePort() },
    },
  };
}

/** An endpoint's check is named without its address. */
async function checksOf({ url }: { readonly url: string }) {
  const { checks } = await (await fetch(`${url}/ready`)).json();
  return Object.fromEntries(
    checks.map(({ name, advisory = false }) => [name.replace(/ \(.*\)$/, ""), { advisory }]),
  );
}
