import { existsSync } from "node:fs";
import { type NodeId, type PeerId, peerIdOf } from "@quorate/core";
import {
  type BanEntry,
  type Clock,
  type ClusterConfig,
  type Presence,
  SILENT,
  type TallyStore,
} from "@quorate/core/ports";
import { bansInForce } from "@quorate/engine";
import { createEvmChain } from "@quorate/evm";
import { createVoteSigner, verifyEd25519 as verify } from "@quorate/platform/crypto";
import { readRefusal, readStaleMark } from "@quorate/platform/journals";
import { type NodeSettings, readSeed } from "@quorate/platform/settings";
import { type DoctorCheck, notChecked, type Probe, probe, verdicts } from "./check.ts";
import { checkContract } from "./contract.ts";
import { askDialable } from "./dialable.ts";
import { lookAtEtcd } from "./etcd-look.ts";
import { checkKeptFiles } from "./kept-files.ts";
import { checkForeignKeys } from "./keys/foreign-keys.ts";
import {
  checkSecretFile,
  checkSubmitterToken,
  checkTokens,
  readSeedFile,
} from "./keys/key-file.ts";
import { checkPayerKey, checkTrusteeKey } from "./keys/trustee-key.ts";
import { lookAtLog, readStoredLog } from "./log-look.ts";
import { askProcess, checkAnnounced, checkPeers, lookAtPorts, reach } from "./network.ts";
import { checkChainLogs } from "./rpc/chain-logs.ts";
import { checkSqliteVersion } from "./versions/known-faults.ts";

/**
 * Checks everything that a node needs.
 * @param tally null in BFT mode
 */
export async function lookAtNode(
  settings: NodeSettings,
  tally: TallyStore | null,
  clock: Clock,
): Promise<readonly DoctorCheck[]> {
  const { api, network } = settings;
  const keyFile = await checkSecretFile("key file", settings.keyFile, readSeed);
  const seed = await readSeedFile(settings.keyFile);
  const peerId = seed.ok ? peerIdOf(createVoteSigner(seed.value).publicKey) : null;
  const look = tally && (await lookAtEtcd(settings, tally, clock, peerId));
  const { ports, runsHere } = await lookAtPorts(api, network.listen);
  const local = [
    keyFile,
    await checkTrusteeKey(settings, clock),
    ...(await checkPayerKey(settings, clock)),
    ...checkForeignKeys(settings),
    ...(await checkKeptFiles(settings, runsHere)),
    checkTokens(api.tokensFile, "vote"),
    ...(await checkSubmitterToken(settings.submitter, settings.ledger.sources)),
    ports,
    ...checkAnnounced(network),
    ...(runsHere ? await askDialable(settings) : []),
    await checkProcess(runsHere, look?.own, settings),
  ];
  if (tally === null || look === null)
    return [
      ...local,
      ...checkSqliteVersion(),
      ...(await checkLog(settings, peerId, clock)),
      ...(runsHere ? await askProcess(api) : []),
    ];
  return [
    ...local,
    ...look.etcd,
    look.cluster,
    ...(await checkChain(settings, look.config, clock)),
    await checkMembership(settings.nodeId, peerId, look.config, (signal) =>
      tally.readBans({ signal }),
    ),
    look.clock,
    look.others.ok
      ? checkPeers(await Promise.all(look.others.value.map(reach)))
      : notChecked("peers", look.others.problem),
    look.versions,
    ...(runsHere ? await askProcess(api) : []),
  ];
}

async function checkLog(
  settings: NodeSettings,
  peerId: PeerId | null,
  clock: Clock,
): Promise<readonly DoctorCheck[]> {
  const log = await probe(() => readStoredLog(settings));
  if (!log.ok) return [notChecked("log", log.problem)];
  const config = { ok: true, value: log.value.config } as const;
  return [
    await checkMembership(settings.nodeId, peerId, config, async () => log.value),
    ...(await lookAtLog(settings, log.value, peerId, clock)),
  ];
}

async function checkChain(
  settings: NodeSettings,
  config: Probe<ClusterConfig>,
  clock: Clock,
): Promise<readonly DoctorCheck[]> {
  const { clusterId } = settings;
  const chain = createEvmChain({ ...settings.chain, clusterId }, { clock, logger: SILENT });
  try {
    const contract = await checkContract(settings, config, chain);
    if (contract.level !== "ok") return [contract];
    return [contract, ...(await checkChainLogs(settings.chain, clock))];
  } finally {
    await chain.stop();
  }
}

/**
 * Checks that the node is running. A stopped node is a failure only if it has run before, which its
 * journal shows.
 * @param own etcd's presence entry for this key, which outlives a killed node until its lease
 * expires
 */
async function checkProcess(
  runsHere: boolean,
  own: Presence | undefined,
  { journalFile, outcomesFile }: NodeSettings,
): Promise<DoctorCheck> {
  const { ok, warn, fail } = verdicts("process");
  if (runsHere) return ok("the node runs here");
  if ((readRefusal(outcomesFile) ?? readStaleMark(outcomesFile)) !== null)
    return fail(
      "the node is not running here",
      "do not start it before you have dealt with JournalStale",
    );
  const start = "see its log, then start it: quorate node --config FILE";
  const hasRun = existsSync(journalFile);
  if (own === undefined)
    return hasRun
      ? fail("the node is not running, or does not answer", start)
      : warn("the node has not run here yet", "start it once no check fails");
  const where = own.addresses.join(" ") || "an unknown address";
  const twin =
    "two processes with one key and two journals can sign two values, which gets the trustee banned permanently";
  if (hasRun && !(await reach(own)).reachable)
    return fail(
      `the node does not answer, but etcd still lists it at ${where}`,
      `${start}. Wait until etcd drops it: ${twin}`,
    );
  return warn(
    `a node with this key runs already, at ${where}, and does not answer on these ports`,
    `do not start a second one: ${twin}`,
  );
}

/** Whether this node's key and name are in the charter, and not banned. */
async function checkMembership(
  nodeId: NodeId,
  peerId: PeerId | null,
  config: Probe<ClusterConfig>,
  readBans: (signal: AbortSignal) => Promise<{ readonly bans: ReadonlyMap<PeerId, BanEntry> }>,
): Promise<DoctorCheck> {
  const { ok, warn, fail, skip } = verdicts("membership");
  if (peerId === null) return skip("the key can't be read");
  if (!config.ok) return skip("the trustee set is not known");
  const bans = await probe(readBans);
  if (!bans.ok) return skip(bans.problem);
  const ban = bansInForce(bans.value.bans, config.value, verify).get(peerId);
  if (ban !== undefined)
    return fail(
      `${peerId} is banned: ${ban.reason}`,
      "see: quorate bans; a ban for a minority vote can be lifted with quorate ban lift, but a ban with proof needs a new key",
    );
  const { set } = config.value;
  const [trustee, named] = [set.byPeerId.get(peerId), set.byNodeId.get(nodeId)];
  if (trustee?.nodeId === nodeId) return ok(`${nodeId} is a trustee of epoch ${set.epoch}`);
  if (trustee !== undefined)
    return fail(
      `this key is ${trustee.nodeId}'s in the charter, but the setting nodeId is ${nodeId}`,
      "another trustee's key file or nodeId is configured: never run two nodes with one key",
    );
  if (named !== undefined)
    return fail(
      `the charter has another key for ${nodeId}: ${named.peerId}, not ${peerId}`,
      "check keyFile; to change a trustee's key see docs/operate/trustee.md#replace-the-keys",
    );
  return warn(
    `${nodeId} is not a trustee: it has no connections and no vote`,
    "hand its card.json to a trustee, who proposes it: quorate trustee add card.json",
  );
}
