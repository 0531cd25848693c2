import { createPrivateKey, KeyObject, webcrypto, X509Certificate } from "node:crypto";
import { existsSync, readFileSync, type Stats, statSync } from "node:fs";
import { rename, rm } from "node:fs/promises";
import { isIP } from "node:net";
import { basename, dirname, join, resolve } from "node:path";
import { openForWriting, makeDirectory } from "@quorate/platform/files";

export interface Certificate {
  readonly certFile: string;
  readonly keyFile: string;
}

export interface CertificateRequest {
  /**
   * The host names or IP addresses that the certificate is valid for. If empty, it is a client
   * certificate, which no server can use.
   */
  readonly hosts: readonly string[];
  /** How many days the certificate is valid from now. Default 730. */
  readonly days?: number;
}

/** A private certificate authority. It reads its private key only when issuing a certificate. */
export interface Authority {
  readonly caFile: string;
  /**
   * Writes `PATH.pem` and a new `PATH.key`. The certificate has no common name, since etcd would take that for a user.
   * @param path absolute, or relative to the authority's directory
   */
  issue(path: string, request: CertificateRequest): Promise<Certificate>;
}

const ALGORITHM = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
const AUTHORITY_DAYS = 7_300;
const DAY_MS = 86_400_000;
/** The suffix of a certificate whose key may not be written yet. */
const UNFINISHED = ".new";

/**
 * Opens the authority in a directory's `ca.pem` and `ca.key`, and creates it if neither exists.
 * @param readText reads those files. Callers can override it to accept other text encodings
 */
export async function openAuthority(
  directory: string,
  readText: (file: string) => string = (file) => readFileSync(file, "utf8"),
): Promise<Authority> {
  // Import lazily, because few commands need the X.509 library. It requires this polyfill to be
  // loaded first.
  await import("reflect-metadata");
  const x509 = await import("@peculiar/x509");
  const caFile = join(directory, "ca.pem");
  const keyFile = join(directory, "ca.key");
  if (!existsSync(caFile)) {
    const wasInterrupted = existsSync(`${caFile}${UNFINISHED}`);
    if (existsSync(keyFile) && !wasInterrupted)
      throw new Error(
        `${caFile} is missing: put it back, or remove ${keyFile} to create a new certificate authority`,
      );
    const keys = await newKeys();
    const made = await x509.X509CertificateGenerator.createSelfSigned({
      name: [{ O: ["Quorate authority"] }, { OU: [basename(directory)] }],
      keys,
      ...validFor(AUTHORITY_DAYS),
      extensions: [
        new x509.BasicConstraintsExtension(true, 0, true),
        new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign, true),
        await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
      ],
    });
    await writePair(join(directory, "ca"), made.toString("pem"), keys);
  }
  const certificate = parsePem(caFile, readText(caFile), (pem) => new X509Certificate(pem));
  const issuer = new x509.X509Certificate(certificate.toString());
  const readKey = (): webcrypto.CryptoKey => {
    const key = parsePem(keyFile, readText(keyFile), createPrivateKey);
    if (!certificate.checkPrivateKey(key))
      throw new Error(`${keyFile} is not the key of ${caFile}: put the right file back`);
    return key.toCryptoKey(ALGORITHM, false, ["sign"]);
  };
  return {
    caFile,
    issue: async (path, { hosts, days = 730 }) => {
      const target = resolve(directory, path);
      const keys = await newKeys();
      const { clientAuth, serverAuth } = x509.ExtendedKeyUsage;
      const names = hosts.map((value) => ({ type: isIP(value) ? "ip" : "dns", value }) as const);
      const made = await x509.X509CertificateGenerator.create({
        subject: [{ O: ["Quorate"] }, { OU: [basename(dirname(target))] }],
        issuer: issuer.subjectName,
        publicKey: keys.publicKey,
        signingKey: readKey(),
        ...validFor(days),
        extensions: [
          new x509.BasicConstraintsExtension(false, undefined, true),
          new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
          await x509.AuthorityKeyIdentifierExtension.create(issuer.publicKey),
          ...(names.length === 0
            ? [new x509.ExtendedKeyUsageExtension([clientAuth])]
            : [
                new x509.ExtendedKeyUsageExtension([clientAuth, serverAuth]),
                new x509.SubjectAlternativeNameExtension(names),
              ]),
        ],
      });
      return await writePair(target, made.toString("pem"), keys);
    },
  };
}

const newKeys = (): Promise<webcrypto.CryptoKeyPair> =>
  webcrypto.subtle.generateKey(ALGORITHM, true, ["sign", "verify"]);

/** Parses PEM, and adds the file's name to a failure, since OpenSSL's errors omit it. */
function parsePem<T>(file: string, pem: string, parse: (pem: string) => T): T {
  try {
    return parse(pem);
  } catch (cause) {
    throw new Error(`${file} is damaged, encrypted or not in PEM: put the original back`, {
      cause,
    });
  }
}

/** The validity period starts two days ago, to allow for machines whose clocks are behind. */
const validFor = (days: number) => ({
  notBefore: new Date(Date.now() - 2 * DAY_MS),
  notAfter: new Date(Date.now() + days * DAY_MS),
  signingAlgorithm: ALGORITHM,
});

async function writePair(
  path: string,
  pem: string,
  { privateKey }: webcrypto.CryptoKeyPair,
): Promise<Certificate> {
  const [certFile, keyFile] = [`${path}.pem`, `${path}.key`];
  makeDirectory(dirname(path));
  const [oldCert, oldKey] = [certFile, keyFile].map((file) =>
    statSync(file, { throwIfNoEntry: false }),
  );
  // Delete the old certificate first, so that a crash can't leave it beside the new key.
  await rm(certFile, { force: true });
  const key = KeyObject.from(privateKey).export({ type: "pkcs8", format: "pem" });
  await writeAs(`${certFile}${UNFINISHED}`, `${pem}\n`, 0o644, oldCert ?? oldKey);
  await writeAs(keyFile, key, 0o600, oldKey ?? oldCert);
  await rename(`${certFile}${UNFINISHED}`, certFile);
  return { certFile, keyFile };
}

/**
 * Writes a file with exactly this mode, whatever the umask and its previous mode.
 * @param former the file that it replaces. Its owner stays when root renews a service's files
 */
async function writeAs(
  file: string,
  content: string | Uint8Array,
  mode: number,
  former: Stats | undefined,
): Promise<void> {
  await using handle = await openForWriting(file, "w", mode);
  await handle.chmod(mode);
  if (former !== undefined && process.getuid?.() === 0) await handle.chown(former.uid, former.gid);
  await handle.writeFile(content);
  await handle.sync();
}
