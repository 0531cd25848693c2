import { join } from "node:path";
import { openSenderStore } from "@quorate/bft-mode/sender-store";
import type { Recover } from "@quorate/core";
import type {
  Chain,
  ChainSigner,
  Clock,
  Courier,
  Logger,
  MetricsFactory,
} from "@quorate/core/ports";
import type { IdlePace } from "@quorate/core/runtime";
import { type CourierPorts, NodeCourier } from "@quorate/engine";
import { openKey } from "@quorate/evm";
import {
  type NodeSettings,
  nodeSenderOf,
  payerKeySourceOf,
  weiOfGwei,
} from "@quorate/platform/settings";

export interface CourierParts {
  readonly clock: Clock;
  readonly idlePace: IdlePace;
  readonly logger: Logger;
  readonly metrics: MetricsFactory;
  readonly chain: Chain;
  readonly recover: Recover;
  /** The trustee's EVM key. It pays for deliveries unless the settings name another key. */
  readonly trusteeKey: ChainSigner;
}

/**
 * Builds the courier, which collects signatures and sends results, using this trustee's paying key
 * and its `sender.db`.
 * @throws KeyError
 */
export function composeCourier(
  settings: NodeSettings,
  parts: CourierParts,
): (ports: CourierPorts) => Courier {
  const { clock, trusteeKey } = parts;
  const file = join(settings.consensus.directory, "sender.db");
  const payerKey = payerKeySourceOf(settings);
  const payer = payerKey && openKey(payerKey, parts);
  const options = {
    ...nodeSenderOf(settings),
    feeCapWei: weiOfGwei(settings.sender.feeCapGwei),
    clusterId: settings.clusterId,
    finality: settings.chain.finality,
    delivers: settings.consensus.delivers,
    resetAdvice: `stop the node, move ${file} and its -wal file aside, and start it again`,
  };
  return (ports) =>
    new NodeCourier(options, {
      ...parts,
      ...ports,
      signer: payer?.signer ?? trusteeKey,
      probeSigner: payer?.probe,
      openStore: () => openSenderStore(file, clock),
    });
}
