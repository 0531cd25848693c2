import { charterToJson, unwrap } from "@quorate/core";
import { JSON_SAVINGS, testCluster } from "@quorate/testkit";
import { expect, test } from "vitest";
import { formatClusterFile, parseClusterFile } from "./cluster-file.ts";
import { decodeText } from "./read-file.ts";

const { set } = testCluster({ trustees: 3, threshold: 2 });
const SECRET = "5e".repeat(32);

const sample = () => ({
  format: "quorate-cluster/2",
  issuedAt: "2027-01-02T03:04:05.000Z",
  charter: charterToJson({ charter: set, signatures: [] }),
  chain: {
    contractAddress: `0x${"ab".repeat(20)}`,
    factoryAddress: `0x${"cd".repeat(20)}`,
    finality: "safe",
    quiet: null,
    pollMs: 250,
    idlePollMs: null,
    leastTipGwei: 0.5,
    feeCapGwei: null,
  },
  servers: {
    etcdHosts: ["https://etcd-1:2379"],
    etcdAuthorities: [["AQID"]],
    submitterUrl: null,
    ledgerSources: [],
    submitterAuthorities: [["BAUG"]],
  },
  members: [
    {
      nodeId: "anna",
      publicKey: "ef".repeat(32),
      evmAddress: `0x${"ba".repeat(20)}`,
      address: "/dns4/node.example/tcp/4001",
      asOf: "2027-01-01T00:00:00.000Z",
      box: { sealed: ["BwgJ"], digest: `0x${"dc".repeat(32)}` },
    },
  ],
});

test.each(Object.entries(JSON_SAVINGS))(
  "a file keeps its content when saved with %s",
  (_, save) => {
    const text = `${JSON.stringify(sample(), null, 2)}\n`;
    const saved = unwrap(decodeText(Buffer.from(save(text))));
    expect(formatClusterFile(unwrap(parseClusterFile(saved, "it")))).toBe(text);
  },
);

test.each([
  ['it lacks the key "charter"', (json) => delete json.charter],
  ['it lacks the key "issuedAt"', (json) => delete json.issuedAt],
  ['it.chain lacks the key "finality"', (json) => delete json.chain.finality],
  ['it.members.0 lacks the key "box"', (json) => delete json.members[0].box],
  ['it.chain has the unknown key "pollms"', (json) => (json.chain = { pollms: 1 })],
  ["it.servers has the unknown key (not shown)", (json) => (json.servers[SECRET] = 1)],
  ["it.chain.pollMs is not a number", (json) => (json.chain.pollMs = "250")],
  ["it.members.0.box.sealed is not base64", (json) => (json.members[0].box.sealed = ["Bw"])],
  [
    "it.members.0.publicKey is not 64 hexadecimal digits",
    (json) => (json.members[0].publicKey = "x"),
  ],
  [
    "it.members.0.evmAddress: EVM address must be 0x and 40 hexadecimal digits",
    (json) => (json.members[0].evmAddress = `0x${SECRET}`),
  ],
  [
    "it.issuedAt is not a time like 2030-01-31T12:00:00.000Z",
    (json) => (json.issuedAt = "2027-01-02T03:04:05"),
  ],
])("a refusal names the place and the cause, and no value: %s", (error, change) => {
  const json = sample();
  change(json);
  expect(parseClusterFile(JSON.stringify(json), "it")).toEqual({ ok: false, error });
});
