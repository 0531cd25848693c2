import { cpSync, existsSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { loadSettings, nodeSchema } from "@quorate/platform/settings";
import { systemClock } from "@quorate/platform/telemetry";
import { expect, test } from "vitest";
import { updateConfig } from "../../cluster/create/cluster-directory.ts";
import { checkTrusteeKey } from "../../doctor/keys/trustee-key.ts";
import { done, failure, quorate, readJson, serve, useScratch } from "../../testing/fixtures.ts";
import { startSigner } from "../../testing/web3signer.ts";

const at = useScratch("test");
const ADDRESS = ["--address", "/dns4/frida.example/tcp/4001"];
const RPC = ["--rpc", "http://127.0.0.1:8545"];
const OTHER = `0x${"12".repeat(20)}`;

const create = (name, ...more) => quorate("trustee", "create", name, "--out", at(name), ...more);

async function newCluster() {
  await done(..."cluster create --trustees 4 -t 3 --order trustees --out".split(" "), at("old"));
  const like = at("old/trustee-1/node.json");
  return { joining: [...ADDRESS, ...RPC, "--like", like], chainId: readJson(like).chain.chainId };
}

const checkKeyOf = (name) => {
  const { value } = loadSettings({ schema: nodeSchema, file: at(name, "node.json"), env: {} });
  return checkTrusteeKey(value, systemClock());
};

test("a joining trustee gets no EVM key file, and a private copy of the signer's token", async () => {
  const { joining, chainId } = await newCluster();
  const { url, address, flags, state } = await startSigner(chainId);
  state.authorization = "Bearer secret-token";
  writeFileSync(at("token"), `${state.authorization}\n`, { mode: 0o600 });
  const made = await create("frida", ...joining, ...flags, "--signer-authorization", at("token"));
  expect([made.code, made.stderr]).toEqual([0, expect.not.stringContaining("secret-token")]);
  expect(readdirSync(at("frida"))).not.toContain("evm.key");
  expect(readJson(at("frida/card.json"))).toMatchObject({
    format: "quorate-card/2",
    evmAddress: address,
  });
  const authorizationFile = "signer.authorization";
  expect(readJson(at("frida/node.json")).evmSigner).toEqual({
    kind: "remote",
    url,
    address,
    authorizationFile,
  });
  expect(statSync(at("frida", authorizationFile)).mode & 0o777).toBe(0o600);
  expect(await checkKeyOf("frida")).toMatchObject({ name: "EVM signer", level: "ok" });

  const again = ["trustee", "create", "frida", ...ADDRESS, ...RPC, "--like", at("frida/node.json")];
  expect(await quorate(...again, "--out", at("new"))).toEqual(
    failure(2, "the old EVM key is in a remote signer"),
  );
  expect(existsSync(at("new"))).toBe(false);
});

test("a trustee names its signer in an existing configuration, and only for its own account", async () => {
  const { flags, address } = await startSigner(1);
  await create("anna", ...flags);
  await done("cluster", "create", at("anna/card.json"), "-t", "1", "--out", at("ours"));
  cpSync(at("ours/anna"), at("anna"), { recursive: true });
  await updateConfig(at("anna/node.json"), "chain", { rpcUrls: [RPC[1]] });
  expect((await checkKeyOf("anna")).advice).toContain("trustee set-signer");

  const words = ["trustee", "set-signer", "--config", at("anna/node.json"), ...flags];
  const before = readFileSync(at("anna/node.json"), "utf8");
  const other = await startSigner(1);
  expect(await quorate(...words, ...other.flags)).toEqual(failure(2, "would be invalid"));
  expect(await quorate(...words, "--signer", other.url)).toEqual(failure(1, "does not serve"));
  expect(readFileSync(at("anna/node.json"), "utf8")).toBe(before);
  await done(...words);
  expect(await checkKeyOf("anna")).toMatchObject({ level: "ok", detail: `signs for ${address}` });
});

test("a signer that is down, lacks the key or signs wrongly is named, and nothing is written", async () => {
  const { joining, chainId } = await newCluster();
  const down = await serve((request) => request.destroy());
  for (const [change, more, code, words] of [
    [{}, ["--signer", down], 1, /Start the signer/],
    [{}, ["--signer-address", OTHER], 1, /does not serve 0x1212.*loaded its key/],
    [{ authorization: "Bearer x" }, [], 1, /HTTP 401.*credentials/],
    [{ hasRest: false }, [], 1, /HTTP 404 for POST \/api\/v1\/eth1\/sign/],
    [{ wrong: "rest" }, [], 1, /not to be trusted: its signature is not by 0x/],
    [{ wrong: "eth_signTypedData" }, [], 1, /not to be trusted: its signature is not by 0x/],
    [{ wrong: "eth_signTransaction" }, [], 1, /another sender/],
    [{ chainId: 5 }, [], 1, new RegExp(`another chain id.*--chain-id ${chainId}`)],
    [{}, ["--signer-authorization", at("missing")], 2, /missing does not exist/],
    [{}, ["--signer-ca", at("missing")], 2, /https:/],
  ]) {
    const { flags, state } = await startSigner(chainId);
    Object.assign(state, change);
    const ended = await create("frida", ...joining, ...flags, ...more);
    expect(ended).toEqual({ code, stdout: "", stderr: expect.stringMatching(words) });
    expect(existsSync(at("frida"))).toBe(false);
  }
});

test("half of the signer's flags make no key file by mistake", async () => {
  expect(await create("anna", "--signer-address", OTHER)).toEqual(
    failure(2, "--signer is missing"),
  );
  expect(await create("anna", "--signer", "http://127.0.0.1:1")).toEqual(
    failure(2, "--signer-address is missing"),
  );
  expect(existsSync(at("anna"))).toBe(false);
});
