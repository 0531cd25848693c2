import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { tcpStandIn } from "@quorate/testkit";
import { Client } from "pg";
import { onTestFinished } from "vitest";

const TYPE_AND_LENGTH_BYTES = 5;
const LENGTH_AND_VERSION_BYTES = 8;
const READY_IDLE = "Z\0\0\0\x05I";
/** Authentication is fine, an invented process id, ready. */
const WELCOME = Buffer.from(
  `R\0\0\0\x08\0\0\0\0K\0\0\0\x0c\0\x01\0\x01\0\x01\0\x01${READY_IDLE}`,
  "latin1",
);
/** All that pgbouncer lets a client set at its start; any other setting is refused. */
const START_UP_PARAMETERS = [
  "user",
  "database",
  "application_name",
  "client_encoding",
  "datestyle",
  "timezone",
  "standard_conforming_strings",
];

/** A pooler that gives each client a connection of its own, as pgbouncer does with pool_mode=session. */
export function startSessionPooler(url: string): Promise<string> {
  return listen(url, async (client, startUp) => {
    const [, name = ""] = /\0application_name\0([^\0]*)/.exec(startUp.toString()) ?? [];
    const server = await connectionTo(url, name);
    client.on("close", () => server.destroy()).write(WELCOME);
    client.pipe(server).pipe(client);
  });
}

/** A pooler that lends its one connection for the time of a transaction, as pgbouncer does with pool_mode=transaction. */
export async function startLendingPooler(url: string): Promise<string> {
  const server = await connectionTo(url);
  onTestFinished(() => void server.destroy());
  const waiting: { readonly from: Socket; readonly request: Buffer }[] = [];
  let borrower: Socket | null = null;
  const lend = (): void => {
    const at = waiting.findIndex(({ from }) => borrower === null || from === borrower);
    const [next] = at < 0 ? [] : waiting.splice(at, 1);
    if (next === undefined) return;
    borrower = next.from;
    server.write(next.request);
  };
  server.on("data", (reply: Buffer) => {
    borrower?.write(reply);
    if (!reply.toString("latin1").endsWith(READY_IDLE)) return;
    borrower = null;
    lend();
  });
  return await listen(url, (client) => {
    client.write(WELCOME);
    client.on("data", (request: Buffer) => {
      // Its goodbye is not the server's.
      if (request.length === TYPE_AND_LENGTH_BYTES && request.toString("latin1", 0, 1) === "X")
        return void client.end();
      waiting.push({ from: client, request });
      if (borrower === null || borrower === client) lend();
    });
  });
}

/** A connection that is logged in, as bytes. */
async function connectionTo(url: string, name = ""): Promise<Duplex> {
  const client = new Client({ connectionString: url, application_name: name });
  client.on("error", () => undefined);
  await client.connect();
  const { stream } = client.connection;
  stream.removeAllListeners("data");
  return stream;
}

/** Serves the clients that are let in, until the test ends. @returns its URL */
async function listen(
  url: string,
  serve: (client: Socket, startUp: Buffer) => unknown,
): Promise<string> {
  const pooler = await tcpStandIn(url, (client) =>
    client.once("data", (startUp: Buffer) => {
      const refused = refusedOf(startUp);
      if (refused === undefined) serve(client, startUp);
      else client.end(refusal(`unsupported startup parameter: ${refused}`));
    }),
  );
  onTestFinished(pooler.close);
  return pooler.url;
}

/** The first setting of a start-up packet that is not let through. */
function refusedOf(startUp: Buffer): string | undefined {
  const words = startUp.toString("latin1", LENGTH_AND_VERSION_BYTES).split("\0");
  return words.find(
    (name, at) => at % 2 === 0 && name !== "" && !START_UP_PARAMETERS.includes(name.toLowerCase()),
  );
}

function refusal(message: string): Buffer {
  const fields = Buffer.from(`SFATAL\0C08P01\0M${message}\0\0`, "latin1");
  const length = Buffer.alloc(4);
  length.writeInt32BE(length.length + fields.length);
  return Buffer.concat([Buffer.from("E"), length, fields]);
}
