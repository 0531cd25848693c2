import { httpGet } from "@quorate/platform/http";
import { type NodeSettings, securityOf } from "@quorate/platform/settings";

/** Sends a GET to an etcd member's client port, with the process's certificates. */
export function getFromMember(url: URL, etcd: NodeSettings["etcd"], signal: AbortSignal) {
  const { rootCertificate, certificateChain, privateKey } = securityOf(etcd);
  const [ca, cert, key] = [rootCertificate, certificateChain, privateKey].map(
    (pem) => pem && Buffer.from(pem),
  );
  return httpGet(url, { ca, cert, key, signal, agent: false });
}
