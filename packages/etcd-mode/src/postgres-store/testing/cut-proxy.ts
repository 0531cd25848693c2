import { tcpStandIn } from "@quorate/testkit";

/** The whole message, with its length before it; BEGIN speaks of READ COMMITTED too. */
const COMMIT_MESSAGE = "Q\0\0\0\x0bCOMMIT\0";

/** A TCP proxy in front of PostgreSQL that can lose a message on its way there or back. */
export async function startCutProxy(url: string) {
  let armed: { readonly lose: "request" | "reply"; readonly text: string } | null = null;
  const proxy = await tcpStandIn(url, (client, dial) => {
    const server = dial();
    let lost: "request" | "reply" | null = null;
    client.on("data", (chunk) => {
      if (armed !== null && chunk.includes(armed.text)) [lost, armed] = [armed.lose, null];
      if (lost === "request") client.destroy();
      else server.write(chunk);
    });
    // The server has answered, so it has committed.
    server.on("data", (chunk) => (lost === "reply" ? client.destroy() : client.write(chunk)));
  });
  /** Breaks the connection at the next message that holds the text, or at the reply to it. */
  const cutNext = (lose: "request" | "reply", text = COMMIT_MESSAGE): void => {
    armed = { lose, text };
  };
  return { ...proxy, cutNext };
}
