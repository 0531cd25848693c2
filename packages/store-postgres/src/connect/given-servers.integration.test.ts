import { chown, copyFile, mkdtemp, readFile, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer, text } from "node:stream/consumers";

import {
  type Certificate,
  openAuthority,
  type PostgresServer,
  postgresClientEnvironment,
  startPostgres,
  type Authority,
} from "@quorate/devkit";
import type { ServerSecurity } from "@quorate/ports";
import { Client, type Pool } from "pg";
import { afterAll, beforeAll, describe, expect, test } from "vitest";

import { outputOf, withLibpqEnvironment } from "../backup/client-programs.ts";
import { dumpPostgres } from "../backup/dump.ts";
import { migrate } from "../migrate.ts";
import { corePath } from "../testing/core-path.ts";
import { silentLogger, startTestServer, type TestServer } from "../testing/database.ts";
import { startLendingPooler } from "../testing/pooler.ts";
import { problemOf } from "./check-server.ts";
import { withConnection } from "./one-connection.ts";

const logger = silentLogger;
const env = await postgresClientEnvironment();

let server: TestServer<PostgresServer>;
let admin: Pool;
let schema: string;
let runs = 0;

beforeAll(async () => {
  server = await startTestServer(startPostgres);
  let pool: Pool;
  ({ schema, pool } = await server.world());
  await pool.end();
  admin = server.pool("public");
});
afterAll(async () => {
  await admin.end();
  await server.stop();
});

/** The server's URL with something else in it. */
function urlWith(change: (url: URL) => void): string {
  const url = new URL(server.url);
  change(url);
  return url.href;
}

/** The stores work, and pg_dump reaches the same server. */
async function works(url: string, security: ServerSecurity = {}): Promise<void> {
  const pool = server.pool(schema, { url, security });
  try {
    expect(await corePath(pool, ++runs)).toMatchObject({ assigned: "assigned" });
  } finally {
    await pool.end();
  }
  await dumpPostgres({ url, security, schema, env }, async (dump) => ({
    dump: await buffer(dump),
  }));
}

/** How it is refused; the sentence must not hold the password. */
async function refusal(url: string, security: ServerSecurity = {}) {
  const error = await migrate({ url, security, schema: "refused", logger }).then(
    () => expect.fail("it was not refused"),
    (thrown: unknown) => thrown as Error & { readonly retryable: boolean },
  );
  expect(error.message).not.toContain(new URL(server.url).password);
  return error;
}

describe("a URL", () => {
  test("that names several servers leads to the first one that can be written to", async () => {
    const { host } = new URL(server.url);
    await works(server.url.replace(host, `127.0.0.1:9,${host}`));
    await works(`${server.url.replace(host, `${host},127.0.0.1:9`)}?target_session_attrs=primary`);
  });

  test("may leave user and password to the settings, and names the session", async () => {
    const { username: name, password } = new URL(server.url);
    const bare = urlWith((url) => {
      url.username = "nobody";
      url.password = "";
      url.search = "application_name=ours";
    });
    await works(bare, { user: { name, password } });
    const pool = server.pool(schema, { url: bare, security: { user: { name, password } } });
    const { rows } = await pool.query("SELECT current_setting('application_name') AS name");
    expect(rows).toEqual([{ name: "ours" }]);
    await pool.end();
  });

  test("that can't work is refused with what to change", async () => {
    const wrong = `${server.url}?sslrootcert=/ca.pem`;
    expect((await refusal(wrong)).message).toContain("set postgres.caFile instead");
  });
});

describe("a server that can't do the work is refused in one sentence", () => {
  test("a database that is not in UTF-8", async () => {
    await admin.query("CREATE DATABASE latin ENCODING 'LATIN1' LOCALE 'C' TEMPLATE template0");
    const error = await refusal(urlWith((url) => (url.pathname = "/latin")));
    expect(error).toMatchObject({ retryable: false });
    expect(error.message).toContain("encoding is LATIN1: create one with ENCODING 'UTF8'");
  });

  test("a release that is too old", () => {
    const facts = { encoding: "UTF8", standby: false, triggers: "origin" };
    expect(problemOf({ ...facts, version: 110_022 })).toMatch(
      /^PostgreSQL 11 is too old: version 12/,
    );
    expect(problemOf({ ...facts, version: 120_000 })).toBeNull();
  });

  test("a role whose triggers are off, for they guard the schema", async () => {
    await admin.query("ALTER ROLE CURRENT_USER SET session_replication_role = replica");
    const error = await refusal(server.url).finally(() =>
      admin.query("ALTER ROLE CURRENT_USER RESET ALL"),
    );
    expect(error.message).toContain("session_replication_role is replica");
  });

  test("a role that may not create the schema; one that is there already will do", async () => {
    await admin.query("CREATE ROLE guest LOGIN PASSWORD 'guest'");
    const guest = urlWith((url) => {
      url.username = "guest";
      url.password = "guest";
    });
    const error = await refusal(guest);
    expect(error).toMatchObject({ retryable: false });
    expect(error.message).toContain("CREATE SCHEMA refused AUTHORIZATION guest");
    await admin.query("CREATE SCHEMA given AUTHORIZATION guest");
    expect(await migrate({ url: guest, schema: "given", logger })).toBe(true);
  });

  test("a pooler that lends connections by the transaction", async () => {
    const pooler = await startLendingPooler(server.url);
    const error = await refusal(pooler.url);
    await pooler.close();
    expect(error).toMatchObject({ retryable: false });
    expect(error.message).toContain("use one in session mode (pool_mode=session)");
  });

  test("a standby, until it is promoted", async () => {
    const standby = await startTestServer(startPostgres);
    await writeFile(join(standby.postgres.databaseDir, "standby.signal"), "");
    await standby.postgres.restart();
    const error = await refusal(standby.url);
    expect(error).toMatchObject({ retryable: true });
    expect(error.message).toContain("it is a standby");
    const { host } = new URL(server.url);
    // Beside a primary it does no harm.
    await works(server.url.replace(host, `${new URL(standby.url).host},${host}`));
    const client = new Client(standby.url);
    await client.connect();
    await client.query("SELECT pg_promote()");
    await client.end();
    expect(await migrate({ url: standby.url, schema: "promoted", logger })).toBe(true);
    await standby.stop();
  });
});

describe("TLS", () => {
  let directory: string;
  let authority: Authority;
  let ca: ServerSecurity;

  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), "quorate-postgres-tls-"));
    authority = await openAuthority(directory);
    ca = { rootCertificate: await readFile(authority.caFile) };
    return () => rm(directory, { recursive: true });
  });

  /** Has the server show this certificate to whoever comes next. */
  async function show({ certFile, keyFile }: Certificate): Promise<void> {
    const { databaseDir } = server.postgres;
    const { uid, gid } = await stat(databaseDir);
    for (const [from, name] of [
      [certFile, "server.crt"],
      [keyFile, "server.key"],
      [authority.caFile, "root.crt"],
    ] as const) {
      await copyFile(from, join(databaseDir, name));
      await chown(join(databaseDir, name), uid, gid);
    }
    await admin.query("ALTER SYSTEM SET ssl_ca_file = 'root.crt'");
    await admin.query("ALTER SYSTEM SET ssl = on");
    await server.postgres.restart();
  }

  const issue = (name: string, names: readonly string[], expired = false) =>
    authority.issue(name, { hosts: names, days: expired ? -1 : 1 });

  test("a server without it says so", async () => {
    const error = await refusal(`${server.url}?sslmode=verify-full`);
    expect(error).toMatchObject({ retryable: false });
    expect(error.message).toContain("it speaks plain text and no TLS");
  });

  test("by an own authority works; without it the error says what to set", async () => {
    await show(await issue("good", ["127.0.0.1"]));
    await works(server.url, ca);
    await works(`${server.url}?sslmode=require`);
    const error = await refusal(`${server.url}?sslmode=verify-full`);
    expect(error).toMatchObject({ retryable: false });
    expect(error.message).toContain("set postgres.caFile");
  });

  test("PostgreSQL's own programs verify as much of the server as the pool does", async () => {
    /** The server changes its certificate after the pool has accepted it. */
    const psqlAfter = async (certificate: Certificate, url: string, security: ServerSecurity) => {
      await show(await issue("good", ["127.0.0.1"]));
      const where = { url, security, schema, env };
      const query = "SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()";
      return await withConnection(where, (connection) =>
        withLibpqEnvironment(connection, where, async (libpq) => {
          await show(certificate);
          return await text(outputOf("psql", ["-XAtc", query], { env: libpq }));
        }),
      );
    };
    const misnamed = await issue("misnamed", ["elsewhere.example"]);
    const expired = await issue("expired", ["127.0.0.1"], true);
    const caOnly = `${server.url}?sslmode=verify-ca`;
    await expect(psqlAfter(misnamed, server.url, ca)).rejects.toThrow("does not match host name");
    expect(await psqlAfter(misnamed, caOnly, ca)).toBe("t\n");
    await expect(psqlAfter(expired, caOnly, ca)).rejects.toThrow("certificate verify failed");
    expect(await psqlAfter(expired, `${server.url}?sslmode=require`, {})).toBe("t\n");
    await show(await issue("good", ["127.0.0.1"]));
  });

  test("with a client's certificate", async () => {
    const hba = join(server.postgres.databaseDir, "pg_hba.conf");
    const before = await readFile(hba, "utf8");
    await writeFile(hba, "hostssl all all 127.0.0.1/32 scram-sha-256 clientcert=verify-ca\n");
    await admin.query("SELECT pg_reload_conf()");
    const own = await issue("client", []);
    const certificateChain = await readFile(own.certFile);
    const privateKey = await readFile(own.keyFile);
    try {
      await works(server.url, { ...ca, certificateChain, privateKey });
      expect((await refusal(server.url, ca)).message).toContain("set postgres.certFile");
      expect((await refusal(server.url)).message).toContain("add sslmode=require");
    } finally {
      await writeFile(hba, before);
      await server.postgres.restart();
    }
  });

  test.each([
    ["for another host", ["elsewhere.example"], false, "for another host name"],
    ["that has expired", ["127.0.0.1"], true, "its certificate has expired"],
  ] as const)("a certificate %s is named as such", async (_what, names, expired, sentence) => {
    await show(await issue("wrong", names, expired));
    const error = await refusal(server.url, ca);
    expect(error).toMatchObject({ retryable: false });
    expect(error.message).toContain(sentence);
  });
});
