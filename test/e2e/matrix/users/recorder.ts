// The users of the recorder. They need etcd or a log, so each starts from its parts.

import { anchorIdOf, recordKeyOf } from "@quorate/core";
import {
  contractEventsAt,
  createAnchorReader,
  createAnchorSender,
  createEvmChain,
  createLocalSigner,
  sendCall,
} from "@quorate/evm";
import { weiOfGwei } from "@quorate/platform/settings";
import { systemClock } from "@quorate/platform/telemetry";
import { memoryLogger, signaturesOver, txIdOf } from "@quorate/testkit";
import { toEventSelector } from "viem";
import { expect, onTestFinished } from "vitest";
import { lookAtChain } from "../../../../packages/cli/src/doctor/chain-look.ts";
import { checkChainLogs } from "../../../../packages/cli/src/doctor/rpc/chain-logs.ts";
import { MemorySubmitter } from "../../../kit/memory-submitter.ts";
import { DeliveryWorld } from "../../../sim/delivery/world.ts";
import { CLUSTER, PAUPER, PAYER, record, resultOf } from "../chain/bridge.ts";
import { wordOf } from "../chain/evm.ts";
import type { Stage } from "../stage.ts";
import { expectDiagnosis } from "./commands.ts";

const RECORDED = toEventSelector("Recorded(bytes32,uint256)");
const FEE_CAP_WEI = weiOfGwei(500);
/** Results come in waves a second apart, so that several transactions wait at once. */
const WAVES = [["a", "b", "c"], ["d"], ["e"]];

const { clusterId } = CLUSTER.set;
const tools = () => ({ clock: systemClock(), logger: memoryLogger() });
const keyOf = (id: string) => recordKeyOf(clusterId, txIdOf(id));

/** The section `chain` of a configuration. */
const placeOf = ({ destination, route, recorder, tipSettings }: Stage) => ({
  rpcUrls: destination.rpcUrls,
  chainId: route.destinationChainId,
  contractAddress: recorder,
  timeoutMs: 10_000,
  ...tipSettings,
});

const finalityOf = ({ finality }: Stage) =>
  finality === "finalized" ? { kind: finality } : { kind: "confirmations", blocks: finality };

function clientOf(stage: Stage, dependencies = tools(), rpcUrls = stage.destination.rpcUrls) {
  const feePolicy = { minPriorityFeeWei: weiOfGwei(stage.tipSettings.leastTipGwei ?? 0) };
  return createEvmChain({ ...placeOf(stage), rpcUrls, clusterId, feePolicy }, dependencies);
}

/** The recorder's events in users' transactions: the key of each record, and else the topic. */
const effectsOn = ({ destination }: Stage): string[] =>
  destination.paidFor
    .flatMap(({ logs }) =>
      logs.map(({ topics }) => (topics[0] === RECORDED ? topics[1]! : topics[0]!)),
    )
    .sort();

/** Records each result once, and confirms it. */
export async function submitter(stage: Stage): Promise<void> {
  stage.open();
  const { world } = stage;
  const dependencies = tools();
  const chain = clientOf(stage, dependencies);
  const parts = new MemorySubmitter(CLUSTER, createLocalSigner(PAYER), dependencies.clock);
  await parts.createCluster();
  const running = parts.startProcess(chain, finalityOf(stage));
  onTestFinished(async () => {
    await world.outlast(running.stop());
    await parts.stop();
  });
  await world.outlast(running.started);
  for (const wave of WAVES) {
    for (const id of wave) await parts.decide(txIdOf(id));
    await world.pass(1_000);
  }
  const ids = WAVES.flat();
  const isDone = await world.until(async () => (await parts.confirmedOf(ids)) === ids.length);
  expect(isDone, JSON.stringify(running.problems())).toBe(true);
  expect(effectsOn(stage)).toEqual(ids.map(keyOf).sort());
}

/** Records each result once. */
export async function courier(stage: Stage): Promise<void> {
  stage.open();
  const { world } = stage;
  const clock = { ...systemClock(), advance: (ms: number) => world.pass(ms) };
  const chain = clientOf(stage, { clock, logger: memoryLogger() });
  const delivery = Object.assign(new DeliveryWorld(), {
    clock,
    chain,
    cluster: CLUSTER,
    charters: [CLUSTER.set],
    payerOf: () => createLocalSigner(PAYER),
  });
  await delivery.start({ finality: finalityOf(stage), feeCapWei: FEE_CAP_WEI });
  for (const wave of WAVES) {
    delivery.decide(wave);
    await world.pass(1_000);
  }
  const keys = WAVES.flat().map(keyOf).sort();
  await world.until(() => effectsOn(stage).length >= keys.length);
  await world.pass(stage.destination.blockMs);
  expect(effectsOn(stage), delivery.problems()).toEqual(keys);
}

/** Anchors a checkpoint with one transaction, and reads it back. */
export async function anchors(stage: Stage): Promise<void> {
  stage.open();
  const place = placeOf(stage);
  const anchor = { size: 7, root: wordOf(77) };
  const id = anchorIdOf(CLUSTER.set.fingerprint, anchor.size, anchor.root);
  const domain = { chainId: place.chainId, contract: stage.recorder };
  const signatures = signaturesOver(id, domain, { cluster: CLUSTER, by: [0] });
  const send = createAnchorSender({ ...place, privateKey: PAYER.privateKey }, tools());
  const block = await stage.world.finish(() =>
    send({ ...anchor, charter: CLUSTER.set, signatures }),
  );
  expect(stage.destination.paidFor.map((one) => BigInt(one.block))).toEqual([block]);
  // A provider's slowest node has the block by then.
  await stage.world.pass(4 * stage.destination.blockMs);
  const reader = createAnchorReader(place, tools());
  expect(await stage.world.finish(() => reader.anchored())).toEqual(anchor);
}

/** As `deliver` and `approve` do, it sends one call, and knows no least tip. */
export async function singleCall(stage: Stage): Promise<void> {
  stage.open();
  const { rpcUrls, chainId } = placeOf(stage);
  const call = record(stage.recorder, [{ txId: "a", value: 7n }]);
  const payer = { rpcUrls, chainId, privateKey: PAYER.privateKey };
  const { hash } = await stage.world.finish(() => sendCall(payer, call, tools()));
  expect(stage.destination.paidFor.map((one) => one.hash)).toEqual([hash]);
  expect(effectsOn(stage)).toEqual([keyOf("a")]);
}

/** Reads each record once and in order, and the time of the first. */
export async function audit(stage: Stage): Promise<void> {
  stage.playPast({ arePaid: false });
  const endMs = Date.now();
  stage.open();
  const events = contractEventsAt(
    { rpcUrl: stage.destination.rpcUrls[0]!, fromBlock: 0n },
    tools(),
  );
  const { records, origin } = await stage.world.finish(async () => {
    const { block } = await events.look({});
    const all = await Array.fromAsync(events.read(stage.recorder, block, {}));
    const found = all.filter(({ kind }) => kind === "recorded");
    return {
      records: found,
      origin: found[0] && (await events.originOf(stage.recorder, found[0], {})),
    };
  });
  const results = stage.deposits.map((log) => resultOf(stage.route, log));
  expect(records.map(({ key, value }) => ({ key, value }))).toEqual(
    results.map(({ txId, value }) => ({ key: keyOf(txId), value })),
  );
  expect(origin.timeMs).toBeLessThan(endMs);
}

/** What `doctor` asks of the chain for a submitter or a node. */
export async function senderDoctor(stage: Stage): Promise<void> {
  stage.playPast({ arePaid: false });
  stage.open();
  const dependencies = tools();
  const { clock } = dependencies;
  const examine = async ({ address }: typeof PAYER) => {
    const world = {
      chain: clientOf(stage, dependencies),
      endpoints: stage.destination.rpcUrls.map((url) => clientOf(stage, dependencies, [url])),
      finality: finalityOf(stage),
      pollMs: 1_000,
      batchMax: 10,
      feeCapWei: FEE_CAP_WEI,
      clock,
    };
    const { checks } = await lookAtChain(world, { ok: true, value: address });
    const all = [...checks, ...(await checkChainLogs(placeOf(stage), clock))];
    return all.map(({ level, name, detail }) => `${level} ${name}: ${detail}`);
  };
  const funded = await stage.world.finish(() => examine(PAYER));
  await stage.awaitFreshLimit();
  const poor = await stage.world.finish(() => examine(PAUPER));
  expectDiagnosis(stage, "balance", { funded, poor }, stage.destination.stalledHosts);
}
