import { type PostgresAddress, parsePostgresUrl, type ServerSecurity } from "@quorate/ports";
import { currentSecurity } from "@quorate/ports/internal";
import type { ClientConfig } from "pg";
import { refused } from "../store-error.ts";

/** The address and credentials of a PostgreSQL server. */
export interface PostgresServer {
  /**
   * A URL such as `postgres://user:password@host:port/database`. It may have several hosts and
   * libpq's parameters.
   */
  readonly url: string;
  /** TLS settings and credentials. A user and password given here override those in the URL. */
  readonly security?: ServerSecurity | undefined;
  /**
   * If true, the server is used even if `default_transaction_read_only` is on. By default such a
   * server counts as unavailable.
   */
  readonly overrideReadOnly?: boolean | undefined;
}

/** An undefined host means PGHOST or this machine, and an undefined port means PGPORT or 5432. */
export interface Host {
  readonly host: string | undefined;
  readonly port: number | undefined;
}

/**
 * pg's connection settings with the current credentials, and the hosts in the order in which they
 * are tried.
 * @throws StoreError REFUSED, with a message that contains no secrets
 */
export function connectionPlan(server: PostgresServer) {
  const security = currentSecurity(server.security ?? {});
  const parsed = parsePostgresUrl(server.url);
  if (!parsed.ok) throw refused(`the PostgreSQL URL ${parsed.error}`);
  const address = parsed.value;
  const named = address.hosts.map(({ host, port }): Host => ({ host, port: port ?? undefined }));
  const config: ClientConfig = {
    user: security.user?.name ?? address.user ?? undefined,
    // Without a password, pg falls back to PGPASSWORD and PGPASSFILE.
    password: security.user?.password ?? address.password ?? undefined,
    database: address.database ?? undefined,
    options: address.options ?? undefined,
    ssl: tlsOptions(address, security),
    ...(address.applicationName === null ? {} : { application_name: address.applicationName }),
    ...(address.directTls ? { sslnegotiation: "direct" } : {}),
  };
  return { hosts: named.length > 0 ? named : [{ host: undefined, port: undefined }], config };
}

/** pg's TLS options. Undefined defers to PGSSLMODE, and means no TLS if that is unset. */
function tlsOptions(
  { tls, directTls }: PostgresAddress,
  { rootCertificate, certificateChain, privateKey }: ServerSecurity,
): ClientConfig["ssl"] {
  const hasCertificates = rootCertificate !== undefined || certificateChain !== undefined;
  if (tls === "off" && hasCertificates)
    throw refused(
      "the PostgreSQL URL says sslmode=disable, but certificates are configured: remove one of the two",
    );
  if (tls === "off") return false;
  if (tls === null && !hasCertificates && !directTls) return undefined;
  return {
    ...(rootCertificate === undefined ? {} : { ca: Buffer.from(rootCertificate) }),
    ...(certificateChain === undefined ? {} : { cert: Buffer.from(certificateChain) }),
    ...(privateKey === undefined ? {} : { key: Buffer.from(privateKey) }),
    // As in libpq, sslmode=require only encrypts. It verifies the certificate only if a CA is
    // configured.
    ...(tls === "encrypted" && rootCertificate === undefined ? { rejectUnauthorized: false } : {}),
    ...(tls === "ca" ? { checkServerIdentity: () => undefined } : {}),
  };
}
