import type { Clock, Logger, TrusteeSigner } from "@quorate/ports";
import { createCertificateSigner } from "./certificate-signer.ts";
import { createLocalSigner } from "./local-signer.ts";
import {
  type OpenedSigner,
  readLocalKey,
  readRemoteOptions,
  type SignerSource,
} from "./open-signer.ts";
import { createRemoteCertificateSigner } from "./remote-certificate-signer.ts";
import { createRemoteSigner } from "./remote-signer.ts";

/** A trustee's EVM key. `signer` signs transactions, and `certifier` what the contract checks. */
export interface TrusteeKey extends Omit<OpenedSigner, "probe"> {
  readonly certifier: TrusteeSigner;
}

/** Reads files only. @throws KeyError */
export function openTrusteeKey(
  source: SignerSource,
  dependencies: { readonly clock: Clock; readonly logger: Logger },
): TrusteeKey {
  if (source.kind === "remote") {
    const options = readRemoteOptions(source);
    const signer = createRemoteSigner(options, dependencies);
    const certifier = createRemoteCertificateSigner(options, dependencies);
    return { signer, certifier, check: (abort) => certifier.probe(abort) };
  }
  const privateKey = readLocalKey(source, "EVM key file");
  return {
    certifier: createCertificateSigner({ privateKey }),
    // On demand: making it costs a tenth of a node's start, and with etcd a node never pays.
    get signer() {
      return createLocalSigner({ privateKey });
    },
    check: async () => {},
  };
}
