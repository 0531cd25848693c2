import { createSecureContext } from "node:tls";
import { isDeepStrictEqual } from "node:util";
import type { Logger, ServerSecurity } from "@quorate/core/ports";
import { readSecret, readSettingFile, SettingFileError } from "./setting-file.ts";

type AccessSetting = "caFile" | "certFile" | "keyFile" | "userName" | "passwordFile";

/** What etcd's and PostgreSQL's settings have in common. */
export type ServerAccess = { readonly [Name in AccessSetting]?: string | undefined };

/**
 * Reads the files that the settings of etcd or PostgreSQL name.
 * @throws SettingFileError naming the file and what to do
 */
export function securityOf(server: ServerAccess): ServerSecurity {
  const { caFile, certFile, keyFile, userName, passwordFile } = server;
  const certificate = (path: string, what: string): Uint8Array => {
    const { text } = readSettingFile(path, what);
    refuseIfCut(text, `${what} ${path}`);
    if (text.includes("-----BEGIN CERTIFICATE-----")) return Buffer.from(text);
    throw new SettingFileError(`${what} ${path} holds no certificate in PEM`);
  };
  const pair = (certPath: string, keyPath: string): ServerSecurity => {
    const cert = Buffer.from(certificate(certPath, "certificate file"));
    const key = Buffer.from(readSecret(keyPath, "certificate's key file"));
    refuseIfCut(key.toString(), `certificate's key file ${keyPath}`);
    try {
      createSecureContext({ cert, key });
    } catch (cause) {
      // Only a key that does not match its certificate is reported here. The TLS client reports a
      // damaged file.
      if (String(cause).includes("key values mismatch"))
        throw new SettingFileError(`${keyPath} is not the key of ${certPath}`, { cause });
    }
    return { certificateChain: cert, privateKey: key };
  };
  return {
    ...(caFile === undefined ? {} : { rootCertificate: certificate(caFile, "CA file") }),
    ...(certFile === undefined || keyFile === undefined ? {} : pair(certFile, keyFile)),
    ...(userName === undefined || passwordFile === undefined
      ? {}
      : { user: { name: userName, password: readSecret(passwordFile, "password file") } }),
  };
}

/**
 * Like `securityOf`, but supports rotating credentials without a restart: `reread` reads the files
 * again. While a secret manager replaces a file, it can be missing or empty, and a certificate can
 * be newer than its key. The last usable content applies meanwhile.
 * @throws SettingFileError if a file can't be used now
 */
export function rotatingSecurityOf(server: ServerAccess, logger: Logger): ServerSecurity {
  const { caFile, certFile, keyFile, userName, passwordFile } = server;
  // Each credential is rotated separately, so that a broken one does not block the others.
  const credentials = [
    new Credential(caFile, { caFile }, logger),
    new Credential(certFile, { certFile, keyFile }, logger),
    new Credential(passwordFile, { userName, passwordFile }, logger),
  ];
  const combine = (): ServerSecurity => Object.assign({}, ...credentials.map(({ value }) => value));
  let current = combine();
  const reread = (): ServerSecurity => {
    const changes = credentials.map((credential) => credential.reread());
    if (changes.includes("changed")) current = combine();
    return current;
  };
  return { ...current, reread };
}

/**
 * One rotatable credential: the CA certificate, the client's certificate with its key, or the
 * password.
 */
class Credential {
  value: ServerSecurity;
  readonly #file: string | undefined;
  readonly #access: ServerAccess;
  readonly #logger: Logger;
  /** Why the last read failed. It is logged once, and not for each connection. */
  #problem: string | null = null;

  constructor(file: string | undefined, access: ServerAccess, logger: Logger) {
    this.value = securityOf(access);
    this.#file = file;
    this.#access = access;
    this.#logger = logger;
  }

  reread(): "changed" | "kept" {
    try {
      const value = securityOf(this.#access);
      const isChanged = !isDeepStrictEqual(value, this.value);
      if (isChanged && value.user?.password === "")
        throw new SettingFileError(`password file ${this.#file} is empty`);
      this.#problem = null;
      if (!isChanged) return "kept";
      this.value = value;
      this.#logger.info("using a rotated credential", { file: this.#file });
      return "changed";
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      if (reason !== this.#problem)
        this.#logger.warn("a credential file can't be used, so its previous content applies", {
          reason,
        });
      this.#problem = reason;
      return "kept";
    }
  }
}

/**
 * Refuses a PEM file that is empty or ends inside its first block, because the errors of TLS
 * libraries would not name the file.
 */
function refuseIfCut(pem: string, name: string): void {
  const isCut = pem.includes("-----BEGIN") && !/-----END [\w ]+-----/.test(pem);
  if (pem === "" || isCut)
    throw new SettingFileError(`${name} is empty or truncated: copy it again`);
}
