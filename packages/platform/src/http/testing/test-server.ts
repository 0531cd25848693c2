import { once } from "node:events";
import { connect } from "node:net";
import { memoryLogger } from "@quorate/testkit";
import { onTestFinished } from "vitest";
import { createOpsServer, type OpsServerOptions } from "../ops-server.ts";

/** A server that is stopped when the running test ends. `open` starts it, and sends it raw text. */
export function testServer(
  options: Partial<OpsServerOptions> & Pick<OpsServerOptions, "tokens" | "metrics">,
) {
  const logger = memoryLogger();
  const own = { host: "127.0.0.1", port: 0, version: "0.1.0", checks: () => [] };
  const server = createOpsServer({ ...own, logger, ...options });
  onTestFinished(() => server.stop());
  const port = (): number => server.address()?.port ?? 0;
  const open = async (text: string) => {
    await server.start();
    const socket = connect(port(), "127.0.0.1");
    socket.write(text);
    await once(socket, "connect");
    return socket;
  };
  return { ...server, logger, port, open };
}

/** The head of an HTTP request. */
export const head = (line: string, ...more: readonly string[]): string =>
  [`${line} HTTP/1.1`, "host: x", ...more, "", ""].join("\r\n");
