import { type Charter, checkCertificate } from "@quorate/core";
import type { CertifiedBatch, Chain, Delivery, UnreadableBatch } from "@quorate/core/ports";
import type { Uses } from "../../shared/uses.ts";

export interface DeliveryDependencies extends Uses<"logger" | "recover"> {
  readonly chain: Pick<Chain, "domain">;
}

/**
 * Verifies a stored certificate, and returns it with its charter. Null if the contract would refuse
 * it. Without this check, anyone who can write to PostgreSQL could make the sender pay for a
 * reverting transaction.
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
