import type { Anchoring } from "@quorate/bft-mode/ordering";
import { createAnchorSender, createAnchorsAtBlocks, readKeyFile } from "@quorate/evm";
import { type NodeSettings, weiOfGwei } from "@quorate/platform/settings";
import type { OrderParts } from "./composed-order.ts";

/**
 * Builds the parts with which a BFT-mode node anchors the ledger, which means recording its
 * checkpoints in the contract.
 * @throws KeyError
 */
export function composeAnchoring(settings: NodeSettings, parts: OrderParts): Anchoring {
  const { anchorKeyFile, anchorMs = 3_600_000 } = settings.ledger;
  const privateKey = anchorKeyFile && readKeyFile(anchorKeyFile, "anchor key file");
  const feeCapWei = weiOfGwei(settings.sender.feeCapGwei);
  return {
    chain: parts.chain,
    idlePace: parts.idlePace,
    certifier: parts.trusteeSigner,
    finality: settings.chain.finality,
    readAnchorAt: createAnchorsAtBlocks(settings.chain, parts),
    send: privateKey
      ? createAnchorSender({ ...settings.chain, privateKey, feeCapWei }, parts)
      : null,
    anchorMs,
  };
}
