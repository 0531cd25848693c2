import { recoverSigner, sendCall } from "@quorate/chain-evm";
import { type PeerId, parsePeerId } from "@quorate/core";
import { createVoteSigner } from "@quorate/crypto-sodium";
import { type LogDependencies, TrusteesLog } from "@quorate/ordering";
import { type NodeSettings, readFirstCharter, SettingFileError } from "@quorate/settings";
import type { ComposedOrder, OrderParts } from "./composed-order.ts";

/** The trustees order the votes, deliver results and keep the ledger. @throws SettingFileError */
export function composeLog(settings: NodeSettings, parts: OrderParts): ComposedOrder {
  const { directory, delivers, turnMs } = settings.consensus;
  const { chain, gossip } = parts;
  const payer = { ...settings.chain, signer: parts.payer };
  const send: LogDependencies["send"] = (certificate, charter, options) => {
    const data = chain.encodeDelivery({ certificate, charter });
    return sendCall(payer, { to: chain.contractAddress, data }, parts, options).catch((cause) => {
      if (!/funds|balance/i.test(String(cause))) throw cause;
      const own = charter.byPeerId.get(gossip.localPeerId)?.evmAddress;
      throw new Error(`this trustee can't pay: fund its account ${own}`, { cause });
    });
  };
  const place = { directory, first: readFirstCharter(settings), peers: peersOf(settings) };
  const keys = { self: gossip.localPeerId, recover: recoverSigner, signerOf: createVoteSigner };
  const delivery = { domain: chain.domain, send: delivers ? send : null, turnMs };
  const log = new TrusteesLog({ ...parts, ...place, ...keys, ...delivery });
  const { store, deliverer } = log;
  return {
    ports: { ...parts.portsOf(store), order: log },
    requestAborts: (txIds, options) => deliverer.certifyAborts(txIds, options),
    certify: (txId, options) => deliverer.certificateOf(txId, options),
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
