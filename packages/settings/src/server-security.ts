import { createSecureContext } from "node:tls";
import type { ServerSecurity } from "@quorate/ports";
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
      // A damaged file is another fault, which the client reports.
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

/** TLS libraries report such a file without its name. */
function refuseIfCut(pem: string, name: string): void {
  const isCut = pem.includes("-----BEGIN") && !/-----END [\w ]+-----/.test(pem);
  if (pem === "" || isCut) throw new SettingFileError(`${name} is empty or cut: copy it again`);
}
