/** TLS settings and credentials for connecting to a server. Certificates and keys are PEM. */
export interface ServerSecurity {
  /** The authority that must have signed the server's certificate, if it is not a public one. */
  readonly rootCertificate?: Uint8Array;
  /** This process's client certificate chain. */
  readonly certificateChain?: Uint8Array;
  readonly privateKey?: Uint8Array;
  readonly user?: { readonly name: string; readonly password: string };
  /**
   * Reads the credentials again, so that they can be rotated without a restart. It never throws, and
   * returns the same object until one of them changes. Absent if they are fixed.
   */
  readonly reread?: () => ServerSecurity;
}

/** The credentials for a new connection or login. */
export function currentSecurity(security: ServerSecurity): ServerSecurity {
  return security.reread?.() ?? security;
}
