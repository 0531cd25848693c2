import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { connect } from "node:tls";
import type { ServerSecurity } from "@quorate/ports";
import { type NodeSettings, securityOf } from "@quorate/settings";
import { check, type DoctorCheck, probe } from "./check.ts";

/** Time enough to hand a new certificate to every trustee. */
const RENEWAL_MS = 90 * 86_400_000;
const TIMEOUT_MS = 3_000;

/** Whether the doctor warns of its end, and `secure-etcd` renews it. */
export const isDue = ({ validToDate }: X509Certificate, nowMs: number): boolean =>
  validToDate.getTime() - nowMs < RENEWAL_MS;

/** Which certificate ends first: this process's own, or that of a member of etcd. No check without certificates. */
export async function checkCertificates(
  etcd: NodeSettings["etcd"],
  nowMs: number,
): Promise<readonly DoctorCheck[]> {
  const security = securityOf(etcd);
  const { certificateChain: own, rootCertificate } = security;
  if (own === undefined && rootCertificate === undefined) return [];
  const looks = await Promise.all([
    probe(async () => ({ of: "this process", certificate: new X509Certificate(own ?? "") })),
    ...etcd.hosts.map((url) =>
      probe((signal) => shownAt(new URL(url), security, signal), TIMEOUT_MS),
    ),
  ]);
  // The check "etcd" reports a member that can't be asked.
  const [first] = looks
    .flatMap((look) => (look.ok ? [look.value] : []))
    .toSorted((a, b) => Number(a.certificate.validToDate) - Number(b.certificate.validToDate));
  if (first === undefined) return [];
  const end = first.certificate.validToDate;
  const detail = `that of ${first.of} ends first, on ${end.toISOString().slice(0, 10)}`;
  if (!isDue(first.certificate, nowMs)) return [check("etcd certificates", "ok", detail)];
  const advice = "renew it: quorate cluster secure-etcd DIR --certificates, or your own authority";
  return [check("etcd certificates", end.getTime() < nowMs ? "fail" : "warn", detail, advice)];
}

async function shownAt(url: URL, security: ServerSecurity, signal: AbortSignal) {
  const { rootCertificate, certificateChain, privateKey } = security;
  const [ca, cert, key] = [rootCertificate, certificateChain, privateKey].map(
    (pem) => pem && Buffer.from(pem),
  );
  const host = url.hostname.replace(/^\[|\]$/g, "");
  const socket = connect({ host, port: Number(url.port || 443), ca, cert, key });
  try {
    await once(socket, "secureConnect", { signal });
    return { of: url.host, certificate: new X509Certificate(socket.getPeerCertificate().raw) };
  } finally {
    socket.destroy();
  }
}
