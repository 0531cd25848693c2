import { join } from "node:path";
import { openKey } from "@quorate/chain-evm";
import type { Recover } from "@quorate/core";
import { NodeCourier, type TrustedCharters, type TrusteeNode } from "@quorate/engine";
import type { TrusteesLog } from "@quorate/ordering";
import type { Chain, ChainSigner, Clock, Logger, MetricsFactory } from "@quorate/ports";
import {
  type NodeSettings,
  nodeSenderOf,
  payerKeySourceOf,
  readFirstCharter,
} from "@quorate/settings";
import { nodeFeeCapWei } from "@quorate/settings/internal";
import { openSenderStore } from "./sender-store/sqlite-sender-store.ts";

export interface CourierParts {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: MetricsFactory;
  readonly chain: Chain;
  readonly recover: Recover;
  readonly charters: TrustedCharters;
  readonly node: TrusteeNode;
  /** The trustee's EVM key. It pays unless the settings name another. */
  readonly trusteeKey: ChainSigner;
}

/** Gives the trustees' log the engine's certifier and sender. @throws KeyError */
export function attachCourier(log: TrusteesLog, settings: NodeSettings, parts: CourierParts): void {
  const { clock, node, trusteeKey } = parts;
  const file = join(settings.consensus.directory, "sender.db");
  const payerKey = payerKeySourceOf(settings);
  const payer = payerKey && openKey(payerKey, parts);
  const options = {
    ...nodeSenderOf(settings),
    feeCapWei: nodeFeeCapWei(settings, readFirstCharter(settings)),
    clusterId: settings.clusterId,
    finality: settings.chain.finality,
    delivers: settings.consensus.delivers,
    resetAdvice: `stop the node, move ${file} and its -wal file aside, and start it again`,
  };
  const withoutWaiting = { signal: AbortSignal.abort() };
  log.deliverer.attach(
    (outcomes, requests) =>
      new NodeCourier(options, {
        ...parts,
        outcomes,
        requests,
        signer: payer?.signer ?? trusteeKey,
        probeSigner: payer?.probe,
        openStore: () => openSenderStore(file, clock),
        isPresent: (peerId) => log.store.isOnline(peerId),
        watchResult: (txId) => void node.lookAtContract(txId, withoutWaiting),
        onHead: () => node.noteHead(),
      }),
  );
}
