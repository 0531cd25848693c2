import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { fetchApi } from "@quorate/api";
import type { LocalApp } from "@quorate/localcluster";
import { alone } from "../../lib/attack/alone.ts";
import type { Stage } from "../../lib/attack/stage.ts";

export const scenario = alone({
  name: "alone-proxy",
  summary:
    "a plain web proxy stands before every API, so all callers come from loopback: no stranger, other trustee or operator votes through a node, and no stranger or trustee freezes the submitter",
  without: [
    {
      rule: "loopback needs a token too",
      module: "telemetry/src/http/api-access.ts",
      text: "const token = bearerOf(request);",
      instead: `
        const token = bearerOf(request);
        if (token === null && request.ip === "127.0.0.1") return "loopback";
      `,
    },
  ],
  act: async (stage) => {
    const { submitter, directory } = stage.cluster;
    const reader = await readFile(`${directory}/trustee-5/submitter.token`, "utf8");
    const held = {
      "a stranger": undefined,
      "another trustee": stage.node("trustee-5").token,
      "a node's token for the submitter": reader.trim(),
    };
    const attack = async (app: LocalApp, path: string, body: object, more = {}): Promise<void> => {
      const url = await proxyFor(stage, app);
      const own = await fetchApi({ url, token: app.token }, "/v1/status");
      stage.expect(own.ok, `${app.name} refuses its own token through the proxy`);
      for (const [who, token] of Object.entries({ ...held, ...more })) {
        const { status } = await fetchApi({ url, token }, path, { body });
        if (status !== 401 && status !== 403)
          stage.harms.push(`${app.name} answers ${status} to ${path} by ${who}`);
      }
    };
    const vote = { txId: stage.target, value: "1000000" };
    for (const node of stage.honest)
      await attack(node, "/v1/votes", vote, { "the submitter's operator": submitter.token });
    if (stage.harms.length > 0) await stage.reached(stage.target, "confirmed");
    await attack(submitter, "/v1/sender/freeze", { operator: "mallory", reason: "for fun" });
    await stage.nothingRecorded(stage.target, "a vote through the proxy");
  },
});

/** Like nginx with a bare `proxy_pass`: it sets Host to the target's, and adds no header. @returns its URL */
async function proxyFor({ context }: Stage, { url }: LocalApp): Promise<string> {
  const proxy = createServer((incoming, outgoing) => {
    const headers = { ...incoming.headers, host: new URL(url).host };
    const upstream = request(`${url}${incoming.url}`, { method: incoming.method, headers });
    upstream.on("response", (answer) => answer.pipe(outgoing.writeHead(answer.statusCode ?? 502)));
    incoming.pipe(upstream).on("error", () => outgoing.destroy());
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  context.atEnd(async () => proxy.close().closeAllConnections());
  return `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
}
