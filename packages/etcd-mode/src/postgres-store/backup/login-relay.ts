import { once } from "node:events";
import { createServer, type Socket } from "node:net";
import type { Client } from "pg";

/** The major version in a start-up message. Other first messages, such as a cancellation, differ. */
const PROTOCOL_MAJOR = 3;
const VERSION_OFFSET = 4;

/**
 * Serves a Unix socket on which PostgreSQL's programs get a session that is already logged in. An
 * older libpq silently ignores the security parameters that it does not know, so the login is not
 * left to it.
 * @param path must be in a directory that only this user can access
 * @param newClient returns a client that has yet to connect
 */
export async function startLoginRelay(
  path: string,
  newClient: () => Client,
): Promise<AsyncDisposable> {
  const programs = new Set<Socket>();
  const server = createServer((program) => {
    programs.add(program);
    program.on("error", () => undefined);
    program.once("data", (startUp: Buffer) => {
      const isLogin = startUp.length > 8 && startUp.readUInt16BE(VERSION_OFFSET) === PROTOCOL_MAJOR;
      if (!isLogin) return void program.destroy();
      relay(program, newClient).catch((error: unknown) => {
        const reason = error instanceof Error ? error.message : String(error);
        program.end(message("E", `SFATAL\0C08001\0M${reason}\0\0`));
      });
    });
  });
  await once(server.listen(path), "listening");
  return {
    [Symbol.asyncDispose]: async () => {
      for (const program of programs) program.destroy();
      await server[Symbol.asyncDispose]();
    },
  };
}

async function relay(program: Socket, newClient: () => Client): Promise<void> {
  const client = newClient();
  client.on("error", () => undefined);
  program.on("close", () => client.connection.stream.destroy());
  await client.connect();
  // The programs need the settings that a server reports at a login.
  const { rows } = await client.query<{ name: string; value: string }>(
    `SELECT name, pg_catalog.current_setting(name) AS value FROM pg_catalog.unnest(ARRAY[
      'server_version', 'server_encoding', 'client_encoding', 'standard_conforming_strings',
      'integer_datetimes', 'is_superuser', 'session_authorization']) AS name`,
  );
  const { stream } = client.connection;
  stream.removeAllListeners("data");
  const settings = rows.map(({ name, value }) => message("S", `${name}\0${value}\0`));
  program.write(Buffer.concat([message("R", "\0\0\0\0"), ...settings, message("Z", "I")]));
  stream.on("close", () => program.end());
  program.pipe(stream).pipe(program);
}

/** Encodes a message of PostgreSQL's protocol. */
function message(type: string, body: string): Buffer {
  const bytes = Buffer.from(`${type}\0\0\0\0${body}`);
  bytes.writeInt32BE(bytes.length - 1, 1);
  return bytes;
}
