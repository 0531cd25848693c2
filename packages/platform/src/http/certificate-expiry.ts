import type { X509Certificate } from "node:crypto";

/** The period in which `cluster deploy` renews a certificate. */
const WARNING_MS = 90 * 86_400_000;

/** Whether to warn that a server's certificate expires, or has expired. */
export function expiresSoon(certificate: X509Certificate, nowMs: number): boolean {
  const endMs = certificate.validToDate.getTime();
  // A public CA's certificate may last only 90 days, and would always cause a warning.
  const lifetimeMs = endMs - certificate.validFromDate.getTime();
  return endMs - nowMs < Math.min(WARNING_MS, lifetimeMs / 4);
}
