import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { connect } from "node:tls";
import { hostOf } from "@quorate/core";
import { type ServerSecurity, tlsProblemOf } from "@quorate/ports";
import { type NodeSettings, securityOf } from "@quorate/settings";
import { check, type DoctorCheck, notChecked, probe } from "./check.ts";

/** Time enough to hand a new certificate to every trustee. */
const RENEWAL_MS = 90 * 86_400_000;
const TIMEOUT_MS = 3_000;
const VERDICT_MS = 1_000;
const NAME = "etcd certificates";

/** Whether the doctor warns of its end, and `secure-etcd` renews it. */
export const isDue = ({ validToDate }: X509Certificate, nowMs: number): boolean =>
  validToDate.getTime() - nowMs < RENEWAL_MS;

/** Why a handshake with etcd fails, or else which certificate ends first. No check without certificates. */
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
  const members = looks.slice(1);
  const refusals = members.flatMap((look, i) => {
    const cause = look.ok ? null : causeOf(look.problem);
    return cause === null ? [] : `${hostOf(etcd.hosts[i] ?? "")}: ${cause}`;
  });
  const isReached = members.some(({ ok }) => ok);
  const [first] = looks
    .flatMap((look) => (look.ok ? [look.value] : []))
    .toSorted((a, b) => Number(a.certificate.validToDate) - Number(b.certificate.validToDate));
  const hasEnded = first !== undefined && first.certificate.validToDate.getTime() < nowMs;
  if (refusals.length > 0 && !hasEnded)
    return [check(NAME, isReached ? "warn" : "fail", refusals.join("; "))];
  if (first === undefined || !(isReached || isDue(first.certificate, nowMs)))
    return [notChecked(NAME, "etcd can't be asked")];
  const end = first.certificate.validToDate;
  const detail = `that of ${first.of} ends first, on ${end.toISOString().slice(0, 10)}`;
  if (!isDue(first.certificate, nowMs)) return [check(NAME, "ok", detail)];
  const advice = "renew it: quorate cluster secure-etcd DIR --certificates, or your own authority";
  return [check(NAME, hasEnded ? "fail" : "warn", detail, advice)];
}

/** Null where TLS is not to blame: the check "etcd" reports such a member. */
function causeOf(problem: string): string | null {
  const tls = tlsProblemOf(problem, "etcd");
  return tls?.isCertain === true ? tls.sentence : null;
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
    const certificate = new X509Certificate(socket.getPeerCertificate().raw);
    // In TLS 1.3 the server judges our certificate after that: it sends an alert, a session or nothing.
    const waited = AbortSignal.timeout(VERDICT_MS);
    await once(socket.resume(), "session", { signal: waited }).catch((error: unknown) => {
      if (!waited.aborted) throw error;
    });
    return { of: url.host, certificate };
  } finally {
    socket.destroy();
  }
}
