export { createCertificateSigner, recoverSigner } from "./signer/certificate-signer.ts";
export {
  type DeployedRecorder,
  deployRecorder,
  recorderAddressOf,
  WELL_KNOWN_FACTORY,
} from "./deploy.ts";
export type { EndpointTrouble } from "./client/endpoint-pool.ts";
export {
  createEvmChain,
  type EvmChainDependencies,
  type EvmChainOptions,
} from "./client/evm-chain.ts";
export type { FeePolicy } from "./client/fees.ts";
export { KeyError } from "./signer/key-error.ts";
export { loadKeyFile, readSecretFile } from "./signer/key-file.ts";
export { createLocalSigner } from "./signer/local-signer.ts";
export { type ChainLook, lookAtChain } from "./client/look-at-chain.ts";
export { type OpenedSigner, openSigner, type SignerSource } from "./signer/open-signer.ts";
export {
  type OneCall,
  type PayerDependencies,
  type PayerOptions,
  sendCall,
} from "./payer.ts";
export { type ReadRecordedEventsOptions, readRecordedEvents } from "./recorder/read-events.ts";
export {
  recorderAbi,
  recorderBuild,
  recorderBytecode,
  recorderRuntimeBytecode,
} from "./recorder/recorder.generated.ts";
export {
  createRemoteSigner,
  type RemoteSigner,
  type RemoteSignerOptions,
} from "./signer/remote-signer.ts";
