import { once } from "node:events";
import { createServer } from "node:http";
import { expect, test } from "vitest";
import { askDialable } from "./dialable.ts";

const network = { listen: ["/ip4/0.0.0.0/tcp/4001"], announce: ["/dns4/anna.example/tcp/4001"] };
const relayed = (node, value) => `trustee_relayed{node="${node}"} ${value}`;

test.each([
  [/^ok dialable: another trustee has dialled this node$/, ["gossip_dialable 1", relayed("bo", 0)]],
  [/^ok dialable: unknown/, ["gossip_dialable Nan"]],
  [/^ok dialable: unknown/, []],
  [
    /^warn dialable: .* at \/dns4\/anna.example\/tcp\/4001, .*\nwarn relayed: .*: bo, di-2$/,
    ["gossip_dialable 0", relayed("bo", 1), relayed("cy", 0), relayed("di-2", 1)],
  ],
])("doctor says %s", async (said, metrics) => {
  await using server = createServer((_request, response) => response.end(metrics.join("\n")));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const api = { host: "127.0.0.1", port: server.address().port };
  const checks = await askDialable({ api, network });
  expect(checks.map((one) => `${one.level} ${one.name}: ${one.detail}`).join("\n")).toMatch(said);
});
