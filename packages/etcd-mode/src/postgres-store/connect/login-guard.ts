import type { Duplex } from "node:stream";
import { TLSSocket } from "node:tls";
import type { LoginMethod, Protections } from "./protections.ts";

/** The requests for credentials, by the name of pg's event. */
export const CREDENTIAL_REQUESTS: ReadonlyMap<string, LoginMethod> = new Map([
  ["authenticationCleartextPassword", "password"],
  ["authenticationMD5Password", "md5"],
  ["authenticationSASL", "scram-sha-256"],
]);
/** pg takes `readyForQuery` for a successful login, even if no `authenticationOk` came before. */
const ACCEPTANCES: readonly string[] = ["authenticationOk", "readyForQuery"];
const SCRAM_WITH_BINDING = "SCRAM-SHA-256-PLUS";

/**
 * Checks each message of a login against `channel_binding`, `require_auth` and `sslcertmode`. It
 * must see a message before pg does, because pg answers any request for the password.
 */
export class LoginGuard {
  readonly #protections: Protections;
  #method: LoginMethod = "none";
  /** Whether SCRAM has begun, and the server has yet to prove that it knows the password. */
  #awaitsProof = false;

  constructor(protections: Protections) {
    this.#protections = protections;
  }

  /** Takes the server's next message. @returns the violation, or null if the login may go on */
  admit(event: string, message: unknown, stream: Duplex): string | null {
    // pg verifies the proof, and fails the login if it is wrong.
    if (event === "authenticationSASLFinal") this.#awaitsProof = false;
    const requested = CREDENTIAL_REQUESTS.get(event);
    if (requested === undefined && !ACCEPTANCES.includes(event)) return null;
    const { channelBinding, loginMethods, clientCertificate } = this.#protections;
    const needsBinding = channelBinding === "require";
    if (this.#awaitsProof && (needsBinding || loginMethods !== null))
      return "it broke off the SCRAM login without proving that it knows the password, so it may be an impostor";
    this.#method = requested ?? this.#method;
    this.#awaitsProof = requested === "scram-sha-256";

    const method = this.#method;
    const offer = method === "none" ? "asks for no password" : `asks for a login by ${method}`;
    if (loginMethods?.includes(method) === false)
      return `it ${offer}, which require_auth in postgres.url forbids: check the host, and its pg_hba.conf`;
    if (clientCertificate === "require" && !hasSentCertificate(stream))
      return "sslcertmode in postgres.url requires a client certificate, but none was asked for or sent: check the server's ssl_ca_file, and postgres.certFile";
    if (!needsBinding) return null;
    const { mechanisms = [] }: { mechanisms?: readonly string[] } = Object(message);
    const isBound =
      requested === undefined ? method !== "none" : mechanisms.includes(SCRAM_WITH_BINDING);
    if (isBound) return null;
    return `channel_binding in postgres.url requires a SCRAM login that is bound to TLS, but it ${offer} and offers no binding, so no password was sent: check the host, and that it has TLS and scram-sha-256 in pg_hba.conf`;
  }
}

function hasSentCertificate(stream: Duplex): boolean {
  if (!(stream instanceof TLSSocket)) return false;
  // A client learns the server's signature algorithms only from a request for its certificate.
  return stream.getSharedSigalgs().length > 0 && stream.getX509Certificate() !== undefined;
}
