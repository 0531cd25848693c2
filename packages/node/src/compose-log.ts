import { recoverSigner, sendCall } from "@quorate/chain-evm";
import { type PeerId, parsePeerId } from "@quorate/core";
import { createVoteSigner } from "@quorate/crypto-sodium";
import type { NodeStore } from "@quorate/engine";
import { type LogDependencies, TrusteesLog } from "@quorate/ordering";
import type { Chain, ChainSigner, CharterProposals, Gossip, PeerLink } from "@quorate/ports";
import { type NodeSettings, readFirstCharter, SettingFileError } from "@quorate/settings";

type Parts = Pick<LogDependencies, "clock" | "logger" | "metrics" | "signer" | "verify"> & {
  readonly chain: Chain;
  readonly payer: ChainSigner;
  readonly gossip: Gossip & { readonly link: PeerLink };
};

/** The trustees' own log, and the tally that it puts in etcd's place. @throws SettingFileError */
export function composeLog(
  settings: NodeSettings,
  parts: Parts,
): { log: TrusteesLog; store: NodeStore & CharterProposals } {
  const [{ directory, delivers, turnMs }, { chain, gossip }] = [settings.consensus, parts];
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
  const { answer, asked } = log.exchange;
  return { log, store: Object.assign(log.store, { answer, asked }) };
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
