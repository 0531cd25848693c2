import { X509Certificate } from "node:crypto";
import type { Check, ServerSecurity } from "@quorate/core/ports";
import { expiresSoon } from "@quorate/platform/http";

/**
 * One failing check while the API's certificate expires soon or has expired, and otherwise none. It
 * is advisory, because the submitter keeps delivering.
 */
export function certificateChecks(tls: ServerSecurity | undefined, nowMs: number): Check[] {
  const { certificateChain } = tls?.reread?.() ?? tls ?? {};
  if (certificateChain === undefined) return [];
  const certificate = new X509Certificate(certificateChain);
  if (!expiresSoon(certificate, nowMs)) return [];
  const day = certificate.validToDate.toISOString().slice(0, 10);
  const detail = `api.certFile is valid until ${day}, and no node can reach the submitter after that. Renew it: docs/operate/etcd.md#the-submitters-certificate`;
  return [{ name: "certificate", ok: false, advisory: true, detail }];
}
