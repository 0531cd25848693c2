import { execFileSync } from "node:child_process";
import { createPrivateKey } from "node:crypto";
import { once } from "node:events";
import { chownSync, copyFileSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { connect, createServer, type Socket } from "node:net";
import { tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import { buffer, text } from "node:stream/consumers";
import {
  createSecureContext,
  getCACertificates,
  setDefaultCACertificates,
  TLSSocket,
  connect as tlsConnect,
} from "node:tls";
import type { ServerSecurity } from "@quorate/core/ports";
import { postgresClientEnvironment } from "@quorate/dev/servers";
import { tcpStandIn } from "@quorate/testkit";
import { afterAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { outputOf, withLibpqEnvironment } from "../backup/client-programs.ts";
import { dumpPostgres } from "../backup/dump.ts";
import { loadPostgres } from "../backup/load.ts";
import { usePostgres } from "../testing/database.ts";
import { withConnection } from "./one-connection.ts";

const env = await postgresClientEnvironment();
const server = await usePostgres();
const { schema } = await server.world();
const { port, password } = new URL(server.url);

const directory = await mkdtemp(join(tmpdir(), "quorate-protections-"));
afterAll(() => rm(directory, { recursive: true }));
const at = (name: string): string => join(directory, name);
const read = (name: string): Buffer => readFileSync(at(name));
// Quorate's own authority can't sign revocation lists.
const openssl = (words: string) =>
  execFileSync("openssl", words.split(" "), { cwd: directory, stdio: "pipe" });
const NEW_KEY = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";
openssl(`req -x509 ${NEW_KEY} -subj /CN=authority -keyout ca.key -out ca.pem`);
writeFileSync(at("names"), "subjectAltName=IP:127.0.0.1,DNS:localhost,DNS:db.invalid");
for (const name of ["server", "other"]) {
  openssl(`req -new ${NEW_KEY} -subj /CN=${name} -keyout ${name}.key -out request`);
  openssl(
    `x509 -req -in request -CA ca.pem -CAkey ca.key -CAcreateserial -extfile names -out ${name}.pem`,
  );
}
writeFileSync(at("index"), "");
writeFileSync(at("ca.cnf"), "[ca]\ndefault_ca=own\n[own]\ndatabase=index\ndefault_md=sha256\n");
const CA = "ca -config ca.cnf -cert ca.pem -keyfile ca.key";
openssl(`${CA} -gencrl -crldays 1 -out empty.crl`);
openssl(`${CA} -revoke server.pem`);
openssl(`${CA} -gencrl -crldays 1 -out revoked.crl`);
mkdirSync(at("lists"));
copyFileSync(at("revoked.crl"), at("lists/0123abcd.r0"));

const ca = { rootCertificate: read("ca.pem") };
const own = { ...ca, certificateChain: read("other.pem"), privateKey: read("other.key") };

/** Restarts the server with TLS. The roles `clear` and `trusted` log in by weaker methods. */
async function turnOnTls(authorityFile: string): Promise<void> {
  const { databaseDir } = server.postgres;
  const { uid, gid } = statSync(databaseDir);
  for (const name of ["server.pem", "server.key", "ca.pem"]) {
    writeFileSync(join(databaseDir, name), read(name), { mode: 0o600 });
    chownSync(join(databaseDir, name), uid, gid);
  }
  const rules = ["host all clear 127.0.0.1/32 password", "host all trusted 127.0.0.1/32 trust"];
  rules.push("hostssl all plain 127.0.0.1/32 reject", "host all all 127.0.0.1/32 scram-sha-256");
  writeFileSync(join(databaseDir, "pg_hba.conf"), `${rules.join("\n")}\n`);
  for (const setting of ["ssl=on", "ssl_cert_file='server.pem'", `ssl_ca_file='${authorityFile}'`])
    await server.admin.query(`ALTER SYSTEM SET ${setting}`);
  await server.postgres.restart();
}
for (const role of ["clear", "trusted", "plain"])
  await server.admin.query(`CREATE ROLE ${role} LOGIN PASSWORD '${password}'`);

const TLS = `SELECT concat_ws(' ', COALESCE(version, 'plain'), client_dn) AS tls
  FROM pg_stat_ssl WHERE pid = pg_backend_pid()`;

/** A session's TLS version and client certificate. psql's session must have the same. */
function tlsOf(url: string, security: ServerSecurity = {}): Promise<string> {
  const where = { url, security, schema, env };
  return withConnection(where, async (session) => {
    const [{ tls } = {}] = await session.query("asking", TLS);
    const psql = await withLibpqEnvironment(session, where, (libpq) =>
      text(outputOf("psql", ["-XAtc", TLS], { env: libpq })),
    );
    expect(psql.trim()).toBe(tls);
    return String(tls);
  });
}
const urlOf = (query: string, user = "quorate", host = `127.0.0.1:${port}`): string =>
  `postgres://${user}:${password}@${host}/postgres?${query}`;

describe("a server without TLS", () => {
  test.each([
    "sslmode=prefer",
    "channel_binding=prefer&gssencmode=prefer&requirepeer=nobody",
    "ssl_min_protocol_version=TLSv1.3&sslcrldir=/absent&sslsni=0&sslpassword=x",
    "require_auth=scram-sha-256",
  ])("is used with %s", async (query) => {
    expect(await tlsOf(urlOf(query))).toBe("plain");
  });

  test.each([
    ["requiressl=1", "no TLS"],
    ["channel_binding=require", "no TLS"],
    ["sslmode=disable&channel_binding=require", "no password was sent"],
    ["sslmode=disable&sslcertmode=require", "requires a client certificate"],
    ["gssencmode=require", "requires GSSAPI encryption"],
  ])("is refused with %s", async (query, sentence) => {
    await expect(tlsOf(urlOf(query))).rejects.toThrow(sentence);
  });

  test("requirepeer is compared with the owner of a Unix socket", async () => {
    const forwarder = createServer((near) => {
      const far = connect(Number(port), "127.0.0.1").on("error", () => undefined);
      near
        .on("error", () => undefined)
        .pipe(far)
        .pipe(near);
    });
    await once(forwarder.listen(at(".s.PGSQL.5432")), "listening");
    onTestFinished(() => void forwarder.close());
    const url = (peer: string) => urlOf(`host=${directory}&port=5432&requirepeer=${peer}`);
    expect(await tlsOf(url(userInfo().username))).toBe("plain");
    await expect(tlsOf(url("someone"))).rejects.toThrow(
      "requirepeer in postgres.url names someone",
    );
  });
});

describe("a server with TLS", () => {
  test("that asks for no client certificate violates sslcertmode=require", async () => {
    await turnOnTls("");
    const refused = tlsOf(urlOf("sslcertmode=require"), own);
    await expect(refused).rejects.toThrow("requires a client certificate");
    await turnOnTls("ca.pem");
  });

  test.each([
    ["", "quorate", {}, "plain"],
    ["sslmode=prefer", "quorate", {}, "TLSv1.3"],
    ["sslmode=prefer", "plain", {}, "plain"],
    ["requiressl=1", "quorate", {}, "TLSv1.3"],
    ["channel_binding=require", "quorate", {}, "TLSv1.3"],
    ["sslmode=require&channel_binding=prefer", "clear", {}, "TLSv1.3"],
    ["require_auth=password,md5", "clear", {}, "plain"],
    ["require_auth=!password", "trusted", {}, "plain"],
    ["sslmode=require&ssl_max_protocol_version=TLSv1.2", "quorate", {}, "TLSv1.2"],
    ["sslcertmode=require", "quorate", own, "TLSv1.3 /CN=other"],
    ["sslcertmode=disable", "quorate", own, "TLSv1.3"],
    [`sslcrl=DIR/empty.crl`, "quorate", ca, "TLSv1.3"],
    [`sslcrl=DIR/absent.crl`, "quorate", ca, "TLSv1.3"],
  ])("is used with '%s' by %s", async (query, user, security, tls) => {
    expect(await tlsOf(urlOf(query.replace("DIR", directory), user), security)).toBe(tls);
  });

  test.each([
    ["channel_binding=require", "clear", "no password was sent"],
    ["channel_binding=requird", "clear", "no password was sent"],
    ["channel_binding=require", "trusted", "asks for no password"],
    ["require_auth=scram-sha-256", "clear", "require_auth in postgres.url forbids"],
    ["require_auth=!none", "trusted", "require_auth in postgres.url forbids"],
    ["require_auth=gss", "quorate", "require_auth in postgres.url forbids"],
    ["sslcertmode=require", "quorate", "requires a client certificate"],
    ["sslcrl=DIR/revoked.crl", "quorate", "certificate revoked"],
    ["sslcrldir=DIR/lists", "quorate", "certificate revoked"],
    ["sslcrl=DIR/ca.pem", "quorate", "holds no revocation list"],
    ["ssl_max_protocol_version=TLSv1.1", "quorate", "no TLS version"],
  ])("is refused with %s by %s", async (query, user, sentence) => {
    const refused = tlsOf(urlOf(query.replace("DIR", directory), user), ca);
    await expect(refused).rejects.toThrow(sentence);
    await expect(refused).rejects.toMatchObject({ retryable: false });
  });

  test("libpq's variable stands in for a parameter", async () => {
    vi.stubEnv("PGCHANNELBINDING", "require");
    onTestFinished(() => void vi.unstubAllEnvs());
    await expect(tlsOf(urlOf("", "clear"))).rejects.toThrow("no password was sent");
  });

  test("hostaddr is dialled, and the host's name is verified", async () => {
    const url = (host: string) => urlOf("hostaddr=127.0.0.1", "quorate", `${host}:${port}`);
    expect(await tlsOf(url("db.invalid"), ca)).toBe("TLSv1.3");
    await expect(tlsOf(url("another.invalid"), ca)).rejects.toThrow("for another host name");
  });

  test("hostaddr stands in for a missing host", async () => {
    expect(await tlsOf(urlOf(`hostaddr=127.0.0.1&port=${port}`, "quorate", ""))).toBe("plain");
  });

  test("psql reaches the server although the temporary directory has a long name", async () => {
    const long = at("x".repeat(100));
    mkdirSync(long);
    vi.stubEnv("TMPDIR", long);
    onTestFinished(() => void vi.unstubAllEnvs());
    expect(await tlsOf(urlOf("channel_binding=require"))).toBe("TLSv1.3");
  });

  test("sslpassword opens the client's key", async () => {
    const how = {
      type: "pkcs8",
      format: "pem",
      cipher: "aes-128-cbc",
      passphrase: "open",
    } as const;
    const locked = {
      ...own,
      privateKey: Buffer.from(createPrivateKey(own.privateKey).export(how)),
    };
    expect(await tlsOf(urlOf("sslpassword=open"), locked)).toBe("TLSv1.3 /CN=other");
    await expect(tlsOf(urlOf(""), locked)).rejects.toThrow("as sslpassword in postgres.url");
  });

  test("a backup is made and restored with protections that an older libpq lacks", async () => {
    const url = urlOf("channel_binding=require&require_auth=scram-sha-256&sslcertmode=require");
    const where = { url, security: own, schema, env };
    const archive = at("dump");
    const facts = await dumpPostgres(where, async (dump) => {
      writeFileSync(archive, await buffer(dump));
      return {};
    });
    const load = { ...where, archive, facts, reason: "test", keepAs: "kept" };
    expect(await loadPostgres(load)).toBe("kept");
  });

  test("a program's login is checked anew, when the server has changed its method", async () => {
    const where = { url: urlOf("require_auth=scram-sha-256"), schema, env };
    const hba = join(server.postgres.databaseDir, "pg_hba.conf");
    const before = readFileSync(hba);
    onTestFinished(() => (writeFileSync(hba, before), server.postgres.restart()));
    const psql = withConnection(where, (session) =>
      withLibpqEnvironment(session, where, async (libpq) => {
        writeFileSync(hba, "host all all 127.0.0.1/32 password\n");
        await server.postgres.restart();
        return await text(outputOf("psql", ["-XAtc", TLS], { env: libpq }));
      }),
    );
    await expect(psql).rejects.toThrow(/psql failed: .*require_auth in postgres.url forbids/);
  });

  test("behind a proxy with another certificate, binding fails, and is dropped only if preferred", async () => {
    const proxy = await standIn((client, dial) => {
      const far = dial();
      far.write(SSL_REQUEST);
      far.once("data", () => {
        const secure = tlsConnect({ socket: far, rejectUnauthorized: false });
        client.pipe(secure.on("error", () => undefined)).pipe(client);
      });
    });
    const url = (mode: string) => `${proxy.url}?sslmode=require&channel_binding=${mode}`;
    await expect(tlsOf(url("require"))).rejects.toThrow("channel binding check failed");
    expect(await tlsOf(url("prefer"))).toBe("TLSv1.3");
  });
});

const SSL_REQUEST = Buffer.from([0, 0, 0, 8, 4, 210, 22, 47]);

/** A server that speaks TLS 1.2 with a certificate that is not the real server's. */
async function standIn(serve: (client: TLSSocket, dial: () => Socket) => void) {
  const identity = { cert: own.certificateChain, key: own.privateKey };
  const secureContext = createSecureContext({ ...identity, maxVersion: "TLSv1.2" });
  const listener = await tcpStandIn(server.url, (socket, dial) => {
    socket.once("data", () => {
      socket.write("S");
      const client = new TLSSocket(socket, { isServer: true, secureContext });
      serve(
        client.on("error", () => undefined),
        dial,
      );
    });
  });
  onTestFinished(listener.close);
  return listener;
}

describe("a server that misbehaves", () => {
  const request = (code: number, rest = ""): string =>
    `R\0\0\0${String.fromCharCode(8 + rest.length)}\0\0\0${String.fromCharCode(code)}${rest}`;
  const [OK, CLEAR, MD5] = [request(0), request(3), request(5, "salt")];
  const BOUND = request(10, "SCRAM-SHA-256-PLUS\0\0");
  const READY = "Z\0\0\0\x05I";

  /** Answers a start-up message with these bytes. @returns the client's error, and what it sent */
  async function logIn(query: string, answer: string) {
    const heard = Promise.withResolvers<{ sent: string; name: unknown }>();
    const { url } = await standIn((client) =>
      client.once("data", () => {
        const seen = { sent: "", name: client.servername };
        client.on("data", (chunk: Buffer) => (seen.sent += chunk.toString("latin1")));
        client.on("close", () => heard.resolve(seen)).write(answer, "latin1");
      }),
    );
    const named = `${url.replace("127.0.0.1", "localhost")}?sslmode=require&${query}`;
    const error = await tlsOf(named).catch(String);
    return { error, ...(await heard.promise) };
  }

  test.each([
    ["asks for the password", CLEAR],
    ["asks for an MD5 hash", MD5],
    ["offers SCRAM without binding", request(10, "SCRAM-SHA-256\0\0")],
    ["accepts at once", OK + READY],
    ["is ready without a login", READY],
    ["accepts in the middle of SCRAM", BOUND + OK + READY],
    ["asks for the password in the middle of SCRAM", BOUND + CLEAR],
    ["forges its proof", BOUND + request(12, "v=AAAA") + OK + READY + CLEAR],
  ])("gets no password and no statement if it %s", async (_what, answer) => {
    const { error, sent } = await logIn("channel_binding=require", answer);
    expect(error).toMatch(/channel_binding|impostor|SASL/);
    expect(sent).toMatch(
      /^(?:|p.{4}SCRAM-SHA-256-PLUS\0.{4}p=tls-server-end-point,,n=\*,r=.{24})$/s,
    );
  });

  test.each([
    ["the password", CLEAR],
    ["an MD5 hash", MD5],
    ["SCRAM", request(10, "SCRAM-SHA-256\0\0")],
  ])("gets no answer if it asks for %s after the login", async (_what, late) => {
    // The error ends the client's first statement, and so the connection.
    const failure = "E\0\0\0\x08Mx\0\0";
    const { sent } = await logIn("require_auth=none", OK + READY + late + failure);
    expect(sent).not.toMatch(/p\0\0\0/);
  });

  test("learns the host's name, unless sslsni=0", async () => {
    expect(await logIn("require_auth=none", CLEAR)).toMatchObject({ name: "localhost" });
    expect(await logIn("require_auth=none&sslsni=0", CLEAR)).toMatchObject({ name: false });
  });

  test("is refused below the minimum version of TLS", async () => {
    const { url } = await standIn(() => undefined);
    const refused = tlsOf(`${url}?sslmode=require&ssl_min_protocol_version=TLSv1.3`);
    await expect(refused).rejects.toThrow("no TLS version");
  });

  test("verify-ca checks the host's name, unless an authority is configured", async () => {
    const trusted = getCACertificates();
    setDefaultCACertificates([ca.rootCertificate.toString()]);
    onTestFinished(() => setDefaultCACertificates(trusted));
    const url = (host: string) =>
      urlOf("sslmode=verify-ca&hostaddr=127.0.0.1", "quorate", `${host}:${port}`);
    expect(await tlsOf(url("db.invalid"))).toBe("TLSv1.3");
    await expect(tlsOf(url("another.invalid"))).rejects.toMatchObject({
      message: expect.stringMatching(/for another host name.*set postgres\.caFile/),
      diagnosis: "postgres-ca-file",
    });
    expect(await tlsOf(url("another.invalid"), ca)).toBe("TLSv1.3");
  });
});
