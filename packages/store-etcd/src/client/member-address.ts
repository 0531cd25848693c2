import { parseHttpUrl, type ServerSecurity, StoreError, splitCredentials } from "@quorate/ports";

/** One member, taken apart: what is dialled and what may be shown are the same, and hold no secret. */
export interface MemberAddress {
  /** `https://host:port`, always with its port: gRPC has defaults of its own. */
  readonly url: string;
  readonly user: ServerSecurity["user"] | null;
}

const PORTS: Readonly<Record<string, string>> = { "http:": "80", "https:": "443" };

/**
 * Reads a member's address in any usual spelling. Where certificates are set TLS is spoken, whatever the address says.
 * @throws StoreError REFUSED, without the address
 */
export function memberAddress(text: string, security: ServerSecurity): MemberAddress {
  const parsed = parseHttpUrl(text);
  if (!parsed.ok)
    throw new StoreError("REFUSED", `an address in etcd.hosts ${parsed.error}`, {
      retryable: false,
    });
  const { url, credentials } = splitCredentials(parsed.value);
  const port = url.port === "" ? PORTS[url.protocol] : url.port;
  const hasCertificates =
    security.rootCertificate !== undefined || security.certificateChain !== undefined;
  const protocol = hasCertificates ? "https:" : url.protocol;
  return { url: `${protocol}//${url.hostname}:${port}`, user: credentials };
}
