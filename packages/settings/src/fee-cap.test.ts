import { writeFileSync } from "node:fs";
import { unwrap } from "@quorate/core";
import { scratchFile } from "@quorate/testkit";
import { expect, test } from "vitest";
import { NO_FEE_CAP_WEI, nodeFeeCapWei } from "./fee-cap.ts";
import { loadSettings } from "./load-settings.ts";
import { nodeSchema } from "./schemas.ts";

const GWEI = 10n ** 9n;
const NODE = [
  "clusterId=main",
  "nodeId=trustee-1",
  `charter=0x${"11".repeat(32)}`,
  "keyFile=node.key",
  "order=trustees",
  "network.listen=/ip4/127.0.0.1/tcp/1",
  "chain.chainId=1",
  "chain.rpcUrls=http://127.0.0.1:1",
  `chain.contractAddress=0x${"11".repeat(20)}`,
];

test.for([
  [1, [], NO_FEE_CAP_WEI],
  [1, ["sender.batchMax=5"], NO_FEE_CAP_WEI],
  [1, ["sender.feeCapGwei=500"], 500n * GWEI],
  [2, [], 500n * GWEI],
  [2, ["sender.feeCapGwei=700"], 700n * GWEI],
])("with a first charter of rules version %i and the settings %j", ([version, set, capWei]) => {
  const request = { schema: nodeSchema, file: null, env: {}, set: [...NODE, ...set] };
  expect(nodeFeeCapWei(unwrap(loadSettings(request)), { rules: { version } })).toBe(capWei);
});

test("a cap that a program sets on loaded settings holds", () => {
  const request = { schema: nodeSchema, file: null, env: {}, set: [...NODE, "sender.batchMax=5"] };
  const loaded = unwrap(loadSettings(request));
  const settings = { ...loaded, sender: { ...loaded.sender, feeCapGwei: 30 } };
  expect(nodeFeeCapWei(settings, { rules: { version: 1 } })).toBe(30n * GWEI);
});

test.for([
  [[], 500, NO_FEE_CAP_WEI],
  [[], 30, 30n * GWEI],
  [["sender.feeCapGwei=500"], 500, 500n * GWEI],
])(
  "a sender that is loaded with %j, and written back with %i gwei, keeps its meaning",
  ([set, feeCapGwei, capWei]) => {
    const request = { schema: nodeSchema, file: null, env: {}, set: NODE };
    const loaded = unwrap(loadSettings({ ...request, set: [...NODE, ...set] }));
    const file = scratchFile("node.json");
    writeFileSync(file, JSON.stringify({ sender: { ...loaded.sender, feeCapGwei } }));
    const again = unwrap(loadSettings({ ...request, file }));
    expect(nodeFeeCapWei(again, { rules: { version: 1 } })).toBe(capWei);
  },
);

test("each group of a node's settings accepts what it has loaded", () => {
  const loaded = unwrap(loadSettings({ schema: nodeSchema, file: null, env: {}, set: NODE }));
  const refused = Object.entries(loaded).flatMap(([group, value]) =>
    (nodeSchema.shape[group].safeParse(value).error?.issues ?? []).map(({ path }) =>
      [group, ...path].join("."),
    ),
  );
  // No release could write these back: a finality is loaded as an object, and no hosts as an empty list.
  expect(refused).toEqual(["etcd.hosts", "chain.finality"]);
});
