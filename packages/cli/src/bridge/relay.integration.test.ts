import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { DEPOSIT_EVENT, deployBridge, mockRecorderBytecode } from "@quorate/bridge/chain";
import { askRpc, startAnvil, waitUntil } from "@quorate/dev/servers";
import { scratchFile } from "@quorate/testkit";
import { afterAll, expect, test } from "vitest";
import { failure, lineOf, quorate } from "../testing/fixtures.ts";
// Loaded here, so that the first test does not spend its time on them.
import "../doctor-command.ts";
import "./relay.ts";

const anvil = await startAnvil({ chainId: 31_337 });
afterAll(() => anvil.stop());
const { rpcUrl, accounts } = anvil;
const rpc = async (method, ...params) => (await askRpc(rpcUrl, method, params)).result;
const creation = { from: accounts[0].address, data: mockRecorderBytecode };
const created = await rpc("eth_sendTransaction", creation);
const receipt = () => rpc("eth_getTransactionReceipt", created);
await waitUntil(async () => (await receipt()) !== null, { what: "a block", timeoutMs: 20_000 });
const bridge = await deployBridge({
  source: { rpcUrl, ...accounts[1] },
  destination: { rpcUrl, ...accounts[2] },
  recorder: (await receipt()).contractAddress,
  clusterId: "dev",
  fundsWei: 10n,
});
const { transactionHash } = await bridge.deposit(accounts[9].address, 1n);

function saveConfig() {
  const payerKeyFile = scratchFile("relay.key");
  writeFileSync(payerKeyFile, accounts[3].privateKey, { mode: 0o600 });
  const chain = { rpcUrls: [rpcUrl], chainId: 31_337, finality: 0 };
  const source = { ...chain, address: bridge.route.source, event: DEPOSIT_EVENT, startBlock: 0 };
  const destination = { ...chain, consumer: bridge.route.consumer, function: "pay" };
  const file = scratchFile("relay.json");
  writeFileSync(file, JSON.stringify({ source, destination, payerKeyFile }));
  return file;
}

test("relay says why a transaction is not paid, and exits with 1", async () => {
  const relay = (...words) => quorate("relay", "--config", saveConfig(), ...words);
  expect(await relay(transactionHash)).toMatchObject({
    code: 1,
    stdout: expect.stringMatching(/^log 0: unrecorded: /),
  });
  const upperCase = `0x${transactionHash.slice(2).toUpperCase()}`;
  expect(JSON.parse((await relay(upperCase, "--json")).stdout)).toMatchObject({
    transactionHash,
    logs: [{ ordinal: 0, stage: "unrecorded", presentedIn: null }],
  });
  expect(await relay(`0x${"5e".repeat(32)}`)).toEqual(failure(1, "It is of another chain"));
  expect(await relay(transactionHash, "--set", "destination.chainId=5")).toEqual(
    failure(1, "but chain 5 was expected"),
  );
});

test("doctor names each part of a relay that fails", async () => {
  const failing = async (...sets) => {
    const flags = sets.flatMap((pair) => ["--set", pair]);
    const { stdout } = await quorate("doctor", "--json", "--config", saveConfig(), ...flags);
    const { checks } = JSON.parse(stdout);
    expect(checks[0].detail).toMatch(/^relay /);
    return checks.filter(({ level }) => level === "fail").map(lineOf);
  };
  expect(await failing()).toEqual([]);
  expect(await failing(`source.address=${bridge.route.consumer}`)).toEqual([
    expect.stringContaining("is for another route"),
  ]);
  await rpc("anvil_setBalance", accounts[3].address, "0x0");
  expect(await failing()).toEqual([expect.stringContaining("has 0 native")]);
});

test("doctor repeats why a running relay delays payments", async () => {
  const delay = { name: "costly payments", detail: "set sender.usualGasMax to 350000" };
  const ready = JSON.stringify({ ready: true, checks: [{ ...delay, ok: false }] });
  await using server = createServer((_, response) => response.end(ready));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const port = `api.port=${server.address().port}`;
  const { stdout } = await quorate("doctor", "--json", "--config", saveConfig(), "--set", port);
  expect(JSON.parse(stdout).checks).toContainEqual({ ...delay, level: "warn", advice: null });
});
