// The submitter's certificate and its CA, as files in the cluster's directory.

import type { X509Certificate } from "node:crypto";
import { existsSync } from "node:fs";
import { isIP } from "node:net";
import { join } from "node:path";
import { httpOrigin, withoutBrackets } from "@quorate/ports";
import { certificatesIn } from "../../doctor/tls/certificates.ts";
import { readSavedText } from "../../shell/signed-files.ts";
import { readConfig } from "./cluster-directory.ts";

/**
 * The folder of the submitter's CA. It is not etcd's CA, so that no certificate of an etcd member
 * can pass for the submitter's, or the reverse.
 */
export const SUBMITTER_AUTHORITY = "submitter-authority";
/** The certificate files beside the submitter's configuration, by the setting that names each. */
export const API_FILES = { certFile: "api.pem", keyFile: "api.key" } as const;
/** The CA's certificate beside the submitter's configuration. It stays while the CA is offline. */
export const API_CA_FILE = "api-ca.pem";
/** The CA's certificate beside a node's configuration. */
export const SUBMITTER_CA_FILE = "submitter-ca.pem";

export const submitterPath = (directory: string, name: string): string =>
  join(directory, "submitter", name);

export const readPem = (file: string): string => readSavedText("the file", file);

/** Which certificate the submitter has: none, one of `cluster deploy`, or the operator's own. */
export function certificateKindOf(directory: string): "none" | "issued" | "own" {
  const { certFile } = Object(readConfig(submitterPath(directory, "submitter.json"))["api"]);
  if (certFile === undefined) return "none";
  if (certFile !== API_FILES.certFile) return "own";
  // A missing or damaged file is issued again.
  const issuer = readCertificate(directory)?.issuer;
  return issuer === undefined || issuer.includes(SUBMITTER_AUTHORITY) ? "issued" : "own";
}

/** Undefined if the file is missing or damaged. */
export function readCertificate(directory: string): X509Certificate | undefined {
  const file = submitterPath(directory, API_FILES.certFile);
  return existsSync(file) ? certificatesIn(Buffer.from(readPem(file)))[0] : undefined;
}

/** The names and addresses in the certificate. */
export function readHosts(directory: string): readonly string[] {
  const entries = readCertificate(directory)?.subjectAltName?.split(", ") ?? [];
  const hosts = entries.map((entry) => entry.replace(/^(DNS|IP Address):/, ""));
  // OpenSSL writes an IPv6 address in full, and a URL shortens it.
  return hosts.map((host) => withoutBrackets(new URL(httpOrigin(host, 80)).hostname));
}

/** Whether the certificate is valid for each of these names and addresses. */
export function namesAll(directory: string, hosts: readonly string[]): boolean {
  const certificate = readCertificate(directory);
  const find = (host: string): string | undefined =>
    isIP(host) ? certificate?.checkIP(host) : certificate?.checkHost(host);
  return hosts.every((host) => find(host) !== undefined);
}
