import { expect, test } from "vitest";
import { loadSettings } from "./load-settings.ts";
import { observerSchema } from "./observer/schema.ts";
import { findExposures } from "./plain-text.ts";
import { relaySchema } from "./relay/schema.ts";
import { nodeSchema, submitterSchema } from "./schemas.ts";
import { ADDRESS, fileOf, KEYLESS, NODE } from "./testing/fixtures.ts";

const NEAR = ["http://127.0.0.1:1"];
const SOURCE = { rpcUrls: NEAR, chainId: 1, address: ADDRESS, event: "A()", startBlock: 5 };
const DESTINATION = { chainId: 2, consumer: ADDRESS };
const PROGRAMS = {
  node: [nodeSchema, NODE],
  submitter: [submitterSchema, { ...KEYLESS, keyFile: "submitter.key" }],
  observer: [observerSchema, { source: SOURCE, destination: DESTINATION }],
  relay: [
    relaySchema,
    { source: SOURCE, destination: { ...DESTINATION, rpcUrls: NEAR }, payerKeyFile: "relay.key" },
  ],
};
const LOGIN = "etcd.userName=ann etcd.passwordFile=password";
const SIGNER = `evmSigner.kind=remote evmSigner.address=${ADDRESS} evmSigner.url=http://far`;

/** The settings that are named. Nothing is dialled. */
function exposed(program: string, pairs: string, env = {}, hasHeaders = false): string[] {
  const [schema, config] = PROGRAMS[program];
  const loaded = loadSettings({ schema, file: fileOf(config), env: {}, set: pairs.split(" ") });
  expect(loaded.error).toBeUndefined();
  return findExposures(loaded.value, env, () => hasHeaders)
    .filter(({ host }) => host === "far")
    .map(({ message }) => message.split(":")[0]);
}

test.each([
  ["node", "submitter.url", "submitter.url=http://far submitter.tokenFile=token"],
  ["node", "ledger.sources", "ledger.sources=http://far submitter.tokenFile=token"],
  ["node", "chain.rpcUrls", "chain.rpcUrls=http://far/key"],
  ["node", "etcd.hosts", `etcd.hosts=http://far:2379 ${LOGIN}`],
  ["node", "evmSigner.url", `${SIGNER} evmSigner.authorizationFile=key`],
  ["submitter", "chain.rpcUrls", "chain.rpcUrls=http://ann:key@far"],
  ["submitter", "etcd.hosts", "etcd.hosts=http://ann:password@far:2379"],
  ["observer", "node.url", "node.url=http://far"],
  ["observer", "source.rpcUrls", "source.rpcUrls=http://far?key=1"],
  ["relay", "destination.rpcUrls", "destination.rpcUrls=http://far/key"],
])("the %s's %s needs TLS or a listed host: %s", (program, setting, pairs) => {
  expect(exposed(program, pairs)).toEqual([setting]);
  expect(exposed(program, pairs, { QUORATE_PLAIN_HOSTS: "far" })).toEqual([]);
  expect(exposed(program, pairs.replace("http:", "https:"))).toEqual([]);
});

test.each(["submitter.url=http://far", "etcd.hosts=http://far:2379", SIGNER])(
  "plain text without a credential is allowed: %s",
  (pairs) => expect(exposed("node", pairs)).toEqual([]),
);

test("an endpoint without a key in its URL is exposed by its headers", () => {
  expect(exposed("node", "chain.rpcUrls=http://far")).toEqual([]);
  expect(exposed("node", "chain.rpcUrls=http://far", {}, true)).toEqual(["chain.rpcUrls"]);
});

test("a trace collector is exposed by the headers of OpenTelemetry's variables", () => {
  const pairs = "tracing.otlpUrl=http://far:4318";
  const env = { OTEL_EXPORTER_OTLP_HEADERS: "x-api-key=1" };
  expect(exposed("node", pairs)).toEqual([]);
  expect(exposed("node", pairs, env)).toEqual(["tracing.otlpUrl"]);
});
