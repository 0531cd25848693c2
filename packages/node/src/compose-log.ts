import { createRecordFinder, recoverSigner } from "@quorate/chain-evm";
import { type PeerId, parsePeerId } from "@quorate/core";
import { createVoteSigner } from "@quorate/crypto-sodium";
import { logMetrics, recoverOnce } from "@quorate/engine";
import { TrusteesLog } from "@quorate/ordering";
import { type NodeSettings, readFirstCharter, SettingFileError } from "@quorate/settings";
import { composeAnchoring } from "./compose-anchors.ts";
import { attachCourier } from "./compose-courier.ts";
import type { ComposedOrder, OrderParts } from "./composed-order.ts";

/** The trustees order the votes, deliver results and keep the ledger. @throws SettingFileError */
export function composeLog(settings: NodeSettings, parts: OrderParts): ComposedOrder {
  const { directory, turnMs } = settings.consensus;
  const { chain, gossip } = parts;
  const place = { directory, first: readFirstCharter(settings), peers: peersOf(settings) };
  // The log and the courier check the same signatures.
  const recover = recoverOnce(recoverSigner);
  const keys = { self: gossip.localPeerId, recover, signerOf: createVoteSigner };
  const delivery = { domain: chain.domain, send: null, turnMs };
  const findRecords = createRecordFinder(
    { ...settings.chain, clusterId: settings.clusterId },
    parts,
  );
  const reports = { findRecords, anchoring: composeAnchoring(settings, parts) };
  const log = new TrusteesLog({ ...parts, ...place, ...keys, ...delivery, ...reports });
  const { store, deliverer } = log;
  logMetrics(parts.metrics, () => {
    const status = log.status();
    return status && { ...status, oldestClaimMs: deliverer.oldestClaimMs };
  });
  return {
    logStatus: () => log.status(),
    ports: { ...parts.portsOf(store), order: log },
    requestAborts: (txIds, options) => deliverer.certifyAborts(txIds, options),
    certify: (txId, options) => deliverer.certificateOf(txId, options),
    attach: (node, charters) =>
      attachCourier(log, settings, { ...parts, node, charters, recover, trusteeKey: parts.payer }),
    findRecords,
    ledgerOf: () => ({
      files: store.state.ledger,
      store,
      onDamage: (error) => log.ledger.health.break(error.message),
    }),
    folders: { blocks: directory },
    close: () => store.close(),
  };
}

function peersOf({ consensus }: NodeSettings): ReadonlyMap<PeerId, readonly string[]> {
  const peers = new Map<PeerId, string[]>();
  for (const address of consensus.peers) {
    const peer = parsePeerId(address.split("/").at(-1));
    if (!peer.ok) throw new SettingFileError(`consensus.peers: ${address}: ${peer.error.message}`);
    peers.set(peer.value, [...(peers.get(peer.value) ?? []), address]);
  }
  return peers;
}
