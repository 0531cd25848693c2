export { payoutAbi, vaultAbi } from "./bridge/setup/bridge.generated.ts";
export { type Bridge, DEPOSIT_EVENT, deployBridge } from "./bridge/setup/deploy-bridge.ts";
export { createEvmChain } from "./records/evm-chain.ts";
export { type ChainLook, lookAtChain } from "./records/look-at-chain.ts";
export {
  attemptIdOf,
  FIRST_ATTEMPT,
  logHashOf,
  logKeyOf,
  numberLogs,
  type ObservedLog,
  type Route,
} from "./bridge/consumer/ids.ts";
export { deployRecorder, recorderAddressOf, WELL_KNOWN_FACTORY } from "./deploy.ts";
export { sendCall } from "./calls/payer.ts";
export {
  createAnchorReader,
  createAnchorsAtBlocks,
  createAnchorSender,
} from "./anchors.ts";
export { precharterRecorderAt } from "./recorder/precharter-recorder.ts";
export { contractEventsAt, readRecordedEvents } from "./records/read-events.ts";
export { recorderAbi } from "./recorder/recorder.generated.ts";
export { recorder256Abi } from "./recorder/recorder256.generated.ts";
export { createCertificateSigner, recoverSigner } from "./signer/certificate-signer.ts";
export { loadKeyFile, readKeyFile } from "./signer/key-file.ts";
export { createLocalSigner } from "./signer/local-signer.ts";
export { openKey, openSigner } from "./signer/open-signer.ts";
export { openTrusteeKey, type TrusteeKey } from "./signer/trustee-key.ts";
export { createRecordFinder } from "./records/record-finder.ts";
