import {
  type Bytes32,
  batchIdOf,
  type Charter,
  orderSignatures,
  type ResultItem,
  type Signature,
  type SignedCharter,
  type SigningDomain,
  signingDigest,
} from "@quorate/core";
import type { Delivery } from "@quorate/core/ports";
import { nodeAt, type TestCluster } from "./builders.ts";

/**
 * Signatures over a document as the contract wants them.
 * @param by who signs, by index in the cluster
 */
export function signaturesOver(
  document: Bytes32,
  domain: SigningDomain,
  { cluster, by }: { readonly cluster: TestCluster; readonly by: readonly number[] },
): readonly Signature[] {
  const digest = signingDigest(document, domain);
  return orderSignatures(
    new Map(
      by.map((index) => {
        const { certifier } = nodeAt(cluster, index);
        return [certifier.address, certifier.sign(digest)];
      }),
    ),
  );
}

/** A batch of results that trustees have signed. @param by default: as many as must, from the first on */
export function deliveryOf(
  cluster: TestCluster,
  items: readonly ResultItem[],
  domain: SigningDomain,
  by: readonly number[] = [...cluster.nodes.keys()].slice(0, cluster.set.threshold),
): Delivery {
  const { set } = cluster;
  const batch = { kind: "results", charter: set.fingerprint, items } as const;
  const signatures = signaturesOver(batchIdOf(batch, set.clusterId), domain, { cluster, by });
  return { certificate: { batch, signatures }, charter: set };
}

/** The next charter with signatures by trustees of the one before. @param by default: all */
export function signedCharter(
  cluster: TestCluster,
  charter: Charter,
  domain: SigningDomain,
  by: readonly number[] = [...cluster.nodes.keys()],
): SignedCharter {
  return { charter, signatures: signaturesOver(charter.fingerprint, domain, { cluster, by }) };
}
