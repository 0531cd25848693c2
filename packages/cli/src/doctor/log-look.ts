import { statSync } from "node:fs";
import { join } from "node:path";
import { quorumSizeOf } from "@quorate/bft-mode/consensus";
import { LogFiles } from "@quorate/bft-mode/ordering";
import { type Charter, type PeerId, valueBitsOf } from "@quorate/core";
import {
  type BanEntry,
  type Clock,
  type ClusterConfig,
  type Presence,
  SILENT,
} from "@quorate/core/ports";
import { createEvmChain, openKey, readKeyFile } from "@quorate/evm";
import {
  evmKeySourceOf,
  type NodeSettings,
  nodeSenderOf,
  payerKeySourceOf,
  readFirstCharter,
  weiOfGwei,
} from "@quorate/platform/settings";
import { isDevelopmentChain } from "../shell/chains.ts";
import { lookAtChain } from "./chain-look.ts";
import { type DoctorCheck, probe, verdicts } from "./check.ts";
import { checkClock } from "./clock.ts";
import { checkContract } from "./contract.ts";
import { checkVersions, readClocks } from "./etcd-look.ts";
import { checkSecretFile } from "./keys/key-file.ts";
import { reach } from "./network.ts";
import { checkChainLogs } from "./rpc/chain-logs.ts";
import { RPC_TIMEOUT_MS } from "./submitter-look.ts";

/** The cluster's state according to a node's own files, in BFT mode. */
export interface StoredLog {
  readonly height: number;
  readonly config: ClusterConfig;
  readonly bans: ReadonlyMap<PeerId, BanEntry>;
  /** Each trustee's last announcement. */
  readonly known: readonly Presence[];
}

/**
 * Reads the cluster's state from the node's files. Before the node's first start, that is only the
 * first charter.
 * @throws if a file is unreadable
 */
export async function readStoredLog(settings: NodeSettings): Promise<StoredLog> {
  const { directory } = settings.consensus;
  // Opening a missing file would create it.
  const hasFiles = ["log.db", "state.db"].every(
    (name) => statSync(join(directory, name), { throwIfNoEntry: false })?.size,
  );
  if (!hasFiles) {
    const set = readFirstCharter(settings);
    const signed = [{ charter: set, signatures: [] }];
    const config = { set, signed, sets: new Map([[set.epoch, set]]), epochVersion: 1n };
    return { height: 0, config, bans: new Map(), known: [] };
  }
  const log = new LogFiles(directory);
  try {
    return {
      height: Number(await log.revision()),
      config: await log.readConfig(),
      bans: (await log.readBans()).bans,
      known: log.blocks.notes<Presence>("address"),
    };
  } finally {
    log.close();
  }
}

/**
 * Checks a BFT-mode node's chain, its paying account and the other trustees. The node need not be
 * running.
 */
export async function lookAtLog(
  settings: NodeSettings,
  { height, config, known }: StoredLog,
  self: PeerId | null,
  clock: Clock,
): Promise<readonly DoctorCheck[]> {
  const { set } = config;
  const others = known.filter(({ peerId }) => peerId !== self && set.byPeerId.has(peerId));
  const [chain, peers, clocks] = await Promise.all([
    checkDelivery(settings, config, clock),
    checkTrustees(set, self, settings.consensus.peers, others),
    readClocks(others, clock),
  ]);
  return [
    verdicts("log").ok(`block ${height}, charter ${set.epoch}, rules version ${set.rules.version}`),
    ...(await checkAnchorKey(settings, set)),
    ...chain,
    peers,
    checkClock(clocks.flatMap((reading) => (reading.ok ? [reading.value] : []))),
    checkVersions(others),
  ];
}

async function checkAnchorKey(
  { ledger }: NodeSettings,
  { rules }: Charter,
): Promise<DoctorCheck[]> {
  if (ledger.anchorKeyFile === undefined) return [];
  const file = await checkSecretFile("anchor key file", ledger.anchorKeyFile, readKeyFile);
  if (file.level !== "ok" || rules.version >= 2) return [file];
  return [
    verdicts(file.name).warn(
      "rules version 1 has no anchors",
      "raise it: see archive/upgrades.md#raise-the-rules-version",
    ),
  ];
}

/**
 * Checks which other trustees are reachable. This only warns, because they may start later, or dial
 * this node themselves. Only a running node knows its actual connections.
 */
async function checkTrustees(
  { trustees }: Charter,
  self: PeerId | null,
  configured: readonly string[],
  known: readonly Presence[],
): Promise<DoctorCheck> {
  const { ok, warn } = verdicts("peers");
  const dials = trustees
    .filter(({ peerId }) => peerId !== self)
    .map(({ nodeId, peerId }) => {
      const announced = known.find((one) => one.peerId === peerId)?.addresses ?? [];
      const given = configured.filter((address) => address.endsWith(`/p2p/${peerId}`));
      return reach({ nodeId, addresses: [...new Set([...given, ...announced])] });
    });
  const away = (await Promise.all(dials)).filter(({ reachable }) => !reachable);
  const detail = `${dials.length - away.length} of ${dials.length} other trustees reached, and a block needs ${quorumSizeOf(trustees.length)} of all ${trustees.length}`;
  if (away.length === 0) return ok(detail);
  const names = away.map(({ name, addresses }) => `${name} (${addresses[0] ?? "no address"})`);
  return warn(
    `${detail}; not reached: ${names.join(", ")}`,
    "start their nodes, or check consensus.peers and the firewalls",
  );
}

async function checkDelivery(
  settings: NodeSettings,
  config: ClusterConfig,
  clock: Clock,
): Promise<readonly DoctorCheck[]> {
  const dependencies = { clock, logger: SILENT };
  const timeoutMs = Math.min(settings.chain.timeoutMs, RPC_TIMEOUT_MS);
  const feePolicy = { minPriorityFeeWei: weiOfGwei(settings.chain.leastTipGwei ?? 0) };
  const place = { ...settings.chain, clusterId: settings.clusterId, timeoutMs, feePolicy };
  const chain = createEvmChain(place, dependencies);
  const endpoints = place.rpcUrls.map((url) =>
    createEvmChain({ ...place, rpcUrls: [url] }, dependencies),
  );
  const { batchMax } = nodeSenderOf(settings);
  const feeCapWei = weiOfGwei(settings.sender.feeCapGwei);
  const sender = { batchMax, feeCapWei, valueBits: valueBitsOf(config.set) };
  const source = payerKeySourceOf(settings) ?? evmKeySourceOf(settings);
  try {
    const payer = await probe(async () => openKey(source, dependencies).signer.address);
    const isDevelopment = await isDevelopmentChain(place.chainId, place.rpcUrls);
    const [contract, { checks }] = await Promise.all([
      checkContract(settings, { ok: true, value: config }, chain),
      lookAtChain({ ...place, ...sender, isDevelopment, chain, endpoints, clock }, payer),
    ]);
    const forNode = (one: DoctorCheck): DoctorCheck[] => {
      if (one.name !== "balance" && one.name !== "fees") return [one];
      if (!settings.consensus.delivers) return [];
      const account = one.name === "balance" && payer.ok ? `${payer.value}: ` : "";
      // Only a warning: a node that can't pay still votes, and the next trustee delivers the
      // result.
      return [{ ...one, level: one.level === "ok" ? "ok" : "warn", detail: account + one.detail }];
    };
    const logs = contract.level === "ok" ? await checkChainLogs(settings.chain, clock) : [];
    return [contract, ...checks.flatMap(forNode), ...logs];
  } finally {
    await Promise.allSettled([chain, ...endpoints].map((one) => one.stop()));
  }
}
