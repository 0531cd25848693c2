import { type Charter, checkCertificate } from "@quorate/core";
import type { CertifiedBatch, Chain, Delivery, UnreadableBatch } from "@quorate/ports";
import type { Uses } from "../../shared/uses.ts";

export interface DeliveryDependencies extends Uses<"logger" | "recover"> {
  readonly chain: Pick<Chain, "domain">;
}

/**
 * A stored certificate with the charter that it names; null when the contract would refuse it. What is stored is a claim: who
 * can write to PostgreSQL could else have us pay for that.
 */
export function deliveryOf(
  { id, certificate }: CertifiedBatch | UnreadableBatch,
  counting: readonly Charter[],
  { chain, recover, logger }: DeliveryDependencies,
): Delivery | null {
  const charter = counting.find(({ fingerprint }) => fingerprint === certificate?.batch.charter);
  if (certificate === null || charter === undefined) return null;
  const checked = checkCertificate(certificate, charter, chain.domain, recover);
  if (checked.ok) return { certificate, charter };
  logger.error("a stored certificate is not signed by enough trustees; it is not sent", {
    batch: id,
    reason: checked.error,
  });
  return null;
}
